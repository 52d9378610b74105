# A single-row statement releases its table locks while it waits, unless a cursor needs them (src/commit/writeset/restart.c).
# The apply worker could otherwise remove the file that the cursor reads, and would wait for it without any way out.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
$c->await_leader;
my ($near, $far) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$near->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos', 'INSERT INTO t VALUES (1)',
  'GRANT SELECT, INSERT ON t TO app';
my $app = $near->session(user => 'app');
is($app->query(<<'END'), '', 'the role needs only temporary objects');
CREATE FUNCTION pg_temp.run(command text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE command; RETURN 0; END';
CREATE FUNCTION pg_temp.open(options text, query text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    RETURN pg_temp.run(format('DECLARE %I CURSOR %s FOR %s', gen_random_uuid(), options, query));
END $$;
SET enable_seqscan = off
END

unlike($app->query(q{SET statement_timeout = '3s'}) . $app->query(q{INSERT INTO t VALUES (2, pg_temp.open('', 'SELECT * FROM t WHERE id = 1'))}),
	qr/WARNING|ERROR/, 'a cursor that has an index open');
$app->query('RESET ALL');

$app->ask(q{INSERT INTO t VALUES (3, pg_temp.open('WITH HOLD', 'SELECT pg_sleep(20), v FROM t WHERE id + 0 = 1'))});
$near->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'}, 1);
ok($near->sql(q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass}), 'a cursor that is read at the commit has its lock');
$far->sql_after_barrier('TRUNCATE t');
is($near->try(q{SELECT paxos_kv_put('a', '1')})->{err}, '', 'and the node goes on applying the log');
$app->answer;

# A cursor of an earlier transaction needs no lock.
my $holder = $near->session(user => 'app');
$holder->query('DECLARE earlier CURSOR WITH HOLD FOR SELECT * FROM t');
my $proposer = $near->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
$holder->ask('INSERT INTO t VALUES (4)');
$near->poll_sql(q{SELECT count(*) FROM paxos.activity JOIN pg_stat_activity USING (pid) WHERE usename = 'app'}, 1);
is($near->sql(q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass}), 0, 'a held cursor keeps no lock');
kill 'CONT', $proposer;
$holder->answer;

done_testing;
