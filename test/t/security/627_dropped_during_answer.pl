# A hidden column stays hidden if it is dropped while paxos_txn() formats its result (src/formats/tables/readable.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "log_min_messages = error\n");
my ($n) = $c->nodes;
$n->sql(<<'SQL');
CREATE ROLE app LOGIN;
CREATE SCHEMA bank;
GRANT USAGE ON SCHEMA bank TO app;
CREATE TABLE bank.card (id int PRIMARY KEY, n int, pin text) USING paxos;
INSERT INTO bank.card VALUES (1, 0, 'hidden value');
GRANT SELECT (id, n), UPDATE (n) ON bank.card TO app;
CREATE TABLE warns (id int PRIMARY KEY, v json) USING paxos;
INSERT INTO warns VALUES (1, '"\u0000"');
GRANT SELECT ON warns TO app;
SQL
my $request = q{'00000000-0000-4000-8000-000000000001'};
my $operations = join ',', ('{"op": "get", "table": "warns", "key": {"id": 1}}') x 200,
  '{"op": "update", "table": "bank.card", "key": {"id": 1}, "set": {"n": 1}}';
my $session = $n->session(user => 'app');
unlike($session->query("SET client_min_messages = error; SELECT paxos_txn('[]', '[$operations]', '[]', $request); RESET client_min_messages"),
	qr/hidden value|ERROR/, 'the column is hidden');

# A new session reads the catalogs on the way, and so notices the DDL.
$session->close;
$session = $n->session(user => 'app');

# Each warning quotes the long statement, and nobody reads them yet.
my $comment = 'x' x 60_000;
$session->query("CREATE FUNCTION pg_temp.replay(OUT r jsonb) LANGUAGE plpgsql AS \$\$BEGIN SELECT /* $comment */ paxos_txn('[]', '[$operations]', '[]', $request) INTO r; END\$\$");
$session->ask("\\set SHOW_CONTEXT always\nSELECT 'last: ' || (pg_temp.replay() -> 'results' ->> -1)");
$n->poll_sql("SELECT wait_event = 'ClientWrite' FROM pg_stat_activity WHERE pid = $session->{pid}");
$n->sql('ALTER TABLE bank.card DROP pin');
my ($result) = $session->answer =~ /^last: (.*)/m;
like($result, qr/"applied": true/, 'the request is replayed');
unlike($result, qr/hidden value/, 'without the dropped column');
$session->close;

done_testing;
