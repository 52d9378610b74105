# Version 1.1 ran its scripts with the target schema in the search path, so its views may call an operator of
# another role.  The update replaces them, wherever that role has moved the operator since.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or plan skip_all => 'there is no build of version 1.1';
my $c = PaxosCluster->new(nodes => 1, extension => 0, builds => [$released]);
my $n = $c->node(1);
my %app = (user => 'app');

$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE SCHEMA elsewhere AUTHORIZATION app');
$n->sql(<<'END', %app);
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
$n->sql(<<'END', %app);
ALTER OPERATOR * (bigint, interval) SET SCHEMA elsewhere;
ALTER FUNCTION to_timestamp(numeric) RENAME TO renamed;
END

my $captured = <<'END';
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

done_testing();
