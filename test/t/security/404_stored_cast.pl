# A foreign key to paxos.session with a user's cast, as version 1.1 has accepted it.  After the restart with this
# version, the cast no longer runs as a superuser, and the rows still go with their session.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or plan skip_all => 'PAXOS_RELEASED_BINDIR is not set';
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
done_testing;
