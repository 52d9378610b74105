# A statement that takes several transactions, or is sent later, is not outdated by what other roles do meanwhile.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'autovacuum = off');
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE EXTENSION hstore', 'GRANT CREATE ON SCHEMA public TO PUBLIC',
  'CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; CREATE ROLE one LOGIN; CREATE ROLE two; CREATE ROLE team',
  'GRANT team TO app WITH ADMIN OPTION',
  'CREATE SCHEMA s; GRANT USAGE ON SCHEMA s TO app; GRANT CREATE ON SCHEMA s TO team';
$n1->sql('GRANT team TO other', %app);    # since version 16, a role revokes only its own grants
$n1->sql(q{CREATE TYPE single AS (y int); CREATE TABLE s.t (y int PRIMARY KEY, h hstore); INSERT INTO s.t VALUES (1, 'y=>2')}, %app);

my $one = $n2->session(user => 'one');
$one->query('SELECT paxos_barrier(); SET paxos.read_consistency = local; SET paxos.row_locks = local');
$n2->held_back(
	sub {
		$n1->sql('SET paxos.row_locks = local; ALTER ROLE one RENAME TO former; ALTER ROLE two RENAME TO one');
		$one->ask('CREATE TABLE filled AS SELECT 1 AS a');
		$n2->poll_sql(qq{SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $one->{pid}});
	});
is($one->answer, '', "CREATE TABLE AS while its owner's name passes to another role");
is($_->sql(q{SELECT relowner::regrole FROM pg_class WHERE relname = 'filled'}), 'former', 'keeps that owner') for $n1, $n2;

my $app = $n2->session(%app);
$app->query('BEGIN; REVOKE team FROM other');
$n1->fails(q{SET lock_timeout = '200ms'; ALTER ROLE team SUPERUSER}, '55P03', qr/lock timeout/, 'a group does not become a superuser while its admin changes it');
$app->query('COMMIT');
is($n1->sql(q{SELECT paxos_barrier() > 0 AND pg_has_role('other', 'team', 'MEMBER')}), 'f', 'so the REVOKE takes effect');

my $holder = $n1->session(%app);
$holder->query('BEGIN; LOCK s.t IN SHARE MODE');
$app->ask('CREATE INDEX CONCURRENTLY captured ON s.t (((ROW(y)::single #= h).y))');
$n1->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = 'paxos_ext index build' AND wait_event_type = 'Lock'});
$n1->sql('CREATE FUNCTION mine(s single, h hstore) RETURNS single IMMUTABLE RETURN s; CREATE OPERATOR #= (LEFTARG = single, RIGHTARG = hstore, FUNCTION = mine)',
	user => 'other');
$holder->query('COMMIT');
like($app->answer, qr/ERROR: .*mine/s, "a concurrent build does not use another role's new overload unchecked");
is($n1->sql(q{SELECT to_regclass('s.captured')}), '', 'there is no such index');

$c->await_equal;
$n3->stop;
$c->await_leader;
$holder->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$app->ask('CREATE INDEX CONCURRENTLY late ON s.t (y)');
$n1->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_progress_create_index WHERE phase LIKE 'waiting for old%'});
$n1->sql('REVOKE team FROM app; ALTER ROLE app RENAME TO renamed');
$holder->query('COMMIT');
is($app->answer, '', 'the owner loses CREATE and its name during a concurrent build');
$n3->start;
is($n3->try(q{SET statement_timeout = '15s'; SELECT paxos_barrier() > 0; SELECT relowner::regrole FROM pg_class WHERE relname = 'late'})->{out},
	"t\nrenamed", 'a node that was down builds the index');

done_testing();
