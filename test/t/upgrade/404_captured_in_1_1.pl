# What version 1.1 has bound to an ordinary role's code no longer runs as a superuser.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# A foreign key to paxos.session with a user's cast, as version 1.1 has accepted it.  After the restart with this
# version, the cast no longer runs as a superuser, and the rows still go with their session.
run_case 'stored cast', sub {
	my $released = $ENV{PAXOS_RELEASED_BINDIR} or return skip_case('PAXOS_RELEASED_BINDIR is not set');
	my $c = PaxosCluster->new(nodes => 2, builds => [ $released, $released ]);
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE alice; GRANT ALL ON SCHEMA public TO alice') for $c->nodes;
	$n1->sql('GRANT REFERENCES ON paxos.session TO alice');
	$n1->sql(q{SET ROLE alice; SET paxos.ddl = 'all'; CREATE TYPE e AS ENUM ('7', '8')});
	$c->await_equal;
	$_->sql(q{SET ROLE alice;
		CREATE FUNCTION e_to_int(e) RETURNS bigint LANGUAGE plpgsql IMMUTABLE AS $$BEGIN
			RAISE LOG 'cast runs as %', current_user; RETURN $1::text::bigint; END$$;
		CREATE CAST (e AS bigint) WITH FUNCTION e_to_int(e) AS IMPLICIT}) for $c->nodes;
	$n1->sql('SET ROLE alice; CREATE TABLE t (id int PRIMARY KEY, s e REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
	$n1->sql(q{SELECT paxos_session_open('1h', session => 7), paxos_session_open('1h', session => 8)});
	$n1->sql(q{INSERT INTO t VALUES (7, '7'), (8, '8')});
	like($n1->log_since(0), qr/cast runs as postgres/, 'version 1.1 runs the cast as a superuser');

	$c->restart_all_with(undef);
	my $offset = $n1->log_size;
	$n1->fails(q{SET ROLE alice; INSERT INTO t VALUES (1, '7')}, '0A000', qr/type e cannot refer to table paxos.session/,
		'new rows are rejected');
	$n1->sql('SELECT paxos_session_close(7)');
	$_->poll_sql('SELECT string_agg(id::text, $$ $$) FROM paxos.session', 8) for $c->nodes;
	is($c->same_everywhere('SELECT string_agg(id::text, $$ $$) FROM t', 'rows'), 8, 'old rows go with their session');

	$n1->sql('SELECT paxos_resync()');
	PaxosCluster::poll('the snapshot is loaded', sub { $n1->log_since($offset) =~ /loaded a snapshot/ });
	is($n1->sql(q{SELECT convalidated FROM pg_constraint WHERE conname = 't_s_fkey'}), 't', 'a snapshot brings the key');
	like($n1->log_since($offset), qr/cast runs as alice/, 'the cast has run as its owner');
	unlike($n1->log_since($offset), qr/cast runs as postgres/, 'and never as a superuser');

	$n1->sql('SET ROLE alice; ALTER TABLE t ALTER s TYPE bigint USING CASE WHEN id = 8 THEN 8 END');
	ok($n1->try('SET ROLE alice; INSERT INTO t VALUES (1, 8)')->{ok}, 'a change of the type repairs the table');
};

# Version 1.1 ran its scripts with the target schema in the search path, so its views may call an operator of
# another role.  The update replaces them, wherever that role has moved the operator since.
run_case 'captured views', sub {
	my $released = $ENV{PAXOS_RELEASED_BINDIR} or return skip_case('there is no build of version 1.1');
	my $c = PaxosCluster->new(nodes => 1, extension => 0, builds => [$released]);
	my $n = $c->node(1);
	my %app = (user => 'app');

	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE SCHEMA elsewhere AUTHORIZATION app');
	$n->sql(<<~'END', %app);
	CREATE FUNCTION times(int, interval) RETURNS interval LANGUAGE plpgsql AS 'BEGIN RAISE ''ran as %'', current_user; END';
	CREATE FUNCTION times(bigint, interval) RETURNS interval LANGUAGE plpgsql AS 'BEGIN RAISE ''ran as %'', current_user; END';
	CREATE OPERATOR * (LEFTARG = int, RIGHTARG = interval, FUNCTION = times);
	CREATE OPERATOR * (LEFTARG = bigint, RIGHTARG = interval, FUNCTION = times);
	CREATE FUNCTION to_timestamp(numeric) RETURNS timestamptz LANGUAGE sql AS 'SELECT now()';
	END
	$n->create_extension;
	$c->form;
	$n->sql(q{CREATE TABLE t (id int PRIMARY KEY) USING paxos});
	$n->sql(q{SELECT paxos_record_changes('t', '1 h')});
	$n->sql(<<~'END', %app);
	ALTER OPERATOR * (bigint, interval) SET SCHEMA elsewhere;
	ALTER FUNCTION to_timestamp(numeric) RENAME TO renamed;
	END

	my $captured = <<~'END';
	SELECT string_agg(DISTINCT r.ev_class::regclass::text, ' ')
	FROM pg_rewrite r
	JOIN pg_depend d ON (d.classid, d.objid) = (r.tableoid, r.oid)
	JOIN pg_shdepend o ON (o.classid, o.objid, o.deptype) = (d.refclassid, d.refobjid, 'o')
	WHERE o.refobjid = 'app'::regrole::oid
	END
	my $views = 'paxos.changes_kept paxos.sessions paxos.subscriptions';
	is($n->sql($captured), $views, 'version 1.1 has used the objects of an ordinary role');

	$n->stop;
	$n->run_build(undef);
	$n->start;
	$c->await_leader;
	my $warnings = $n->log_since(0);
	is(join(' ', sort $warnings =~ /WARNING:.*view (\S+) used/g), $views, 'the update names the views');
	is($n->sql($captured), '', 'afterwards none depends on those objects');

	my $read = $n->try('SELECT keep FROM paxos.changes_kept');
	is($read->{out} . $read->{err}, '01:00:00', "a superuser who reads one runs no other role's code");
	$n->fails('TABLE paxos.sessions', '42501', qr/table session/, "paxos.sessions still checks its reader's privileges", %app);
};

done_testing();
