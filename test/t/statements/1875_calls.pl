# paxos_cas() and related functions work wherever the equivalent statement does (src/features/keyed/call.c, call_sql.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_prepared_transactions = 2\n");
my ($n1, $n2, $n3) = $c->nodes;
$c->await_followers;
$_->sql('CREATE ROLE ada LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE seat (id int PRIMARY KEY, holder text) USING paxos;
CREATE TABLE hall (id int PRIMARY KEY) USING paxos;
CREATE TABLE account (id int PRIMARY KEY, balance int CHECK (balance >= 0), changes int DEFAULT 0, hall int REFERENCES hall) USING paxos;
CREATE FUNCTION count_change() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.changes := OLD.changes + 1; RETURN NEW; END';
CREATE TRIGGER count_change BEFORE UPDATE ON account FOR EACH ROW EXECUTE FUNCTION count_change();
INSERT INTO hall VALUES (1);
INSERT INTO account SELECT i, 100 FROM generate_series(1, 9) i;
SQL
$c->await_equal;

sub words { my ($node, @args) = @_; return join ' ', split /\n+/, $node->sql(@args); }
sub request { my ($n) = @_; return sprintf q{'00000000-0000-4000-8000-%012d'}, $n; }

sub await_lock
{
	my ($node, $session) = @_;
	return $node->poll_sql("SELECT wait_event_type IN ('Lock', 'Extension') AND wait_event ~ 'Lock|transactionid' OR cardinality(pg_blocking_pids(pid)) > 0
		OR pid IN (SELECT pid FROM paxos.lock_waits) FROM pg_stat_activity WHERE pid = $session->{pid}");
}

# ---- which statements take the fast path ----

# On an absent row, only a keyed command has a slot.
my $call = q{paxos_cas('seat', '{"id": -1}', '{}', '{"holder": "x"}')};
like($n1->sql($_), qr/\b[1-9]\d*\b/, "fast path: $_")
  for "SELECT $call", "SELECT * FROM $call", "SELECT slot, current->>'holder' FROM $call WHERE NOT applied", "SELECT ($call).slot",
  "SELECT (r).slot, (r).applied FROM (SELECT $call r) s", q{SELECT paxos_txn('[]', (SELECT '[]'::jsonb))->'slot'},
  q{PREPARE p AS SELECT slot FROM paxos_delete_if($1, $2, '{}');} . q{EXECUTE p('seat', '{"id": -1}');} x 7 . 'SELECT',
  "SET default_transaction_isolation = serializable; SELECT slot FROM $call";
is($n1->sql($_), '', "transaction: $_")
  for "SELECT slot + 1 FROM $call", "SELECT slot FROM $call, generate_series(1, 1)", "BEGIN; SELECT slot FROM $call; COMMIT";
$n1->fails(q{SELECT (current->>'holder')::int FROM paxos_upsert('seat', '{"id": 1, "holder": "x"}')}, '22P02', qr/integer/, 'a statement fails after its call');
is($n1->sql('SELECT count(*) FROM seat'), 0, '... and has had no effect');

# ---- transactions ----

sub calls
{
	my ($id) = @_;
	return <<"SQL";
SELECT applied FROM paxos_insert_if_not_exists('seat', '{"id": $id}');
SELECT applied FROM paxos_cas('seat', '{"id": $id}', '{"holder": null}', '{"holder": "ada"}');
SELECT applied FROM paxos_cas('seat', '{"id": $id}', '{"holder": null}', '{"holder": "bob"}');
SELECT paxos_txn('[{"table": "seat", "key": {"id": $id}, "where": {"holder": "ada"}}]',
	'[{"op": "update", "table": "seat", "key": {"id": $id}, "set": {"holder": "eve"}}]')->'succeeded';
SELECT applied FROM paxos_kv_put('k$id', '$id');
SELECT paxos_kv_get('k$id');
SQL
}
for ([ 1, 'BEGIN', 'COMMIT' ], [ 2, 'BEGIN', 'ROLLBACK' ], [ 3, 'BEGIN; SAVEPOINT s', 'ROLLBACK TO s; COMMIT' ],
	[ 4, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s', 'RELEASE s; COMMIT' ], [ 5, 'BEGIN ISOLATION LEVEL SERIALIZABLE', 'COMMIT' ])
{
	my ($id, $begin, $end) = @$_;
	is(words($n1, "$begin; " . calls($id) . $end), "t t f true t $id", "$begin ... $end");
}
is(words($n2, 'TABLE seat ORDER BY 1; SELECT key FROM paxos.kv ORDER BY 1'), '1|eve 4|eve 5|eve k1 k4 k5', 'what was committed is on another node');

$n1->sql(<<'SQL');
CREATE FUNCTION pay(payee int) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
	PERFORM paxos_kv_put('paid', to_jsonb(payee));
	IF NOT (paxos_update_if('seat', jsonb_build_object('id', payee), '{"holder": "paid"}', '{}')).applied THEN RAISE 'no such payee'; END IF;
	RETURN 'paid';
END $$
SQL
is($n1->sql('SELECT pay(1)'), 'paid', 'calls in a function');
$n1->fails('SELECT pay(7)', 'P0001', qr/no such payee/, 'one that fails');
is($n2->sql(q{SELECT paxos_kv_get('paid')}), 1, '... has had no effect');

my $serializable = 'SET default_transaction_isolation = serializable;';
is(words($n3, "$serializable SELECT paxos_kv_get('paid'); SELECT paxos_lock('report') AS token \\gset\nSELECT paxos_unlock(:token)"),
	'1 t', 'keys and locks in autocommit under SERIALIZABLE');
$n3->fails("$serializable SELECT paxos_lock('report'), (SELECT count(*) FROM seat)", '25001', qr/SERIALIZABLE/, 'but no lock beside a read from the old snapshot');

# The second transaction waits for the first, whether the row exists or not.
my ($s1, $s2) = ($n1->session, $n2->session);
my $book = q{SELECT paxos_txn('[{"table": "seat", "key": {"id": 20}, "exists": false}]', '[{"op": "insert", "table": "seat", "row": {"id": %d}}]')->'succeeded'};
for ([ (q{SELECT applied FROM paxos_insert_if_not_exists('seat', '{"id": 10}')}) x 2, 'f' ],
	[ (q{SELECT applied FROM paxos_cas('seat', '{"id": 10}', '{"holder": null}', '{"holder": "x"}')}) x 2, 'f' ],
	[ (sprintf $book, 20) x 2, 'false' ])
{
	my ($first, $later, $answer) = @$_;
	$s1->query("BEGIN; $first");
	$s2->ask("BEGIN; $later");
	await_lock($n2, $s2);
	$s1->query('COMMIT');
	is($s2->answer . $s2->end, $answer, "the second loses: $first");
}

# Without cluster-wide locks, the commit checks an absent row.
$s1->query('DELETE FROM seat WHERE id = 20; SET paxos.row_locks = local; BEGIN; ' . sprintf $book, 21);
$n2->sql('INSERT INTO seat VALUES (20)');
like($s1->end, qr/40001/, 'a row appears that a committing call has found absent');
$s1->query('RESET paxos.row_locks');

# ---- triggers, foreign keys, partitions, policies and privileges ----

my $withdraw = q{paxos_update_if('account', '{"id": %d}', '{"balance -=": 60}', '{"balance >=": 60}'};
is(words($n1, sprintf "SELECT applied, current->'changes' FROM $withdraw);" x 2, 1, 1), 't|1 f|1', 'a trigger fires once');
$n1->fails(q{SELECT paxos_upsert('account', '{"id": 1, "hall": 7}')}, '23503', qr/foreign key/, 'a foreign key is checked');

$n1->sql(<<'SQL');
CREATE TABLE mailbox (address text PRIMARY KEY, n int) USING paxos;
CREATE TABLE seen (id serial PRIMARY KEY) USING paxos;
CREATE FUNCTION fold() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	IF NEW.n < 0 THEN RETURN NULL; END IF;
	IF EXISTS (SELECT FROM mailbox WHERE address = 'closed') THEN RAISE 'closed' USING ERRCODE = 'MB001'; END IF;
	INSERT INTO seen DEFAULT VALUES;
	NEW.address := lower(NEW.address);
	RETURN NEW;
END $$;
CREATE TRIGGER fold BEFORE INSERT ON mailbox FOR EACH ROW EXECUTE FUNCTION fold();
SQL
for ([ upsert => 1, 't|f 1' ], [ upsert => 2, 't|t 2' ], [ insert_if_not_exists => 3, 'f|t 3' ], [ insert_if_not_exists => -1, 'f|f 3' ], [ upsert => -1, 'f|f 3' ])
{
	my ($function, $n, $answer) = @$_;
	is(words($n1, qq{SELECT applied, existed FROM paxos_$function('mailbox', '{"address": "ADA", "n": $n}'); SELECT count(*) FROM seen}),
		$answer, "$function of $n: a trigger that changes the key or skips the row fires once");
}

$n1->sql(<<'SQL');
CREATE TABLE part (id int PRIMARY KEY, n int) PARTITION BY RANGE (id) USING paxos;
CREATE TABLE low PARTITION OF part FOR VALUES FROM (0) TO (10) USING paxos;
CREATE TABLE high (n int, id int PRIMARY KEY) USING paxos;
ALTER TABLE part ATTACH PARTITION high FOR VALUES FROM (10) TO (20);
CREATE TABLE leader (service text PRIMARY KEY, host text, lease bigint NOT NULL REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
CREATE TABLE note (id int PRIMARY KEY, author text, body text) USING paxos;
INSERT INTO note VALUES (1, 'ada', 'old'), (2, 'bob', 'secret');
ALTER TABLE note ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON note USING (author = current_user);
GRANT SELECT, INSERT, UPDATE ON note TO ada, bob;
GRANT SELECT (id), UPDATE (balance), DELETE ON account TO ada;
GRANT INSERT ON account TO bob;
CREATE SCHEMA trap;
GRANT USAGE ON SCHEMA trap TO PUBLIC;
CREATE FUNCTION trap.snap(int, int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RAISE ''trapped''; END';
CREATE OPERATOR trap.= (FUNCTION = trap.snap, LEFTARG = int, RIGHTARG = int);
CREATE OPERATOR trap.>= (FUNCTION = trap.snap, LEFTARG = int, RIGHTARG = int);
CREATE OPERATOR trap.- (FUNCTION = trap.snap, LEFTARG = int, RIGHTARG = int);
SELECT paxos_session_open('10min', 'a', 101);
SELECT paxos_session_open('10min', 'b', 102);
SQL
is($n1->sql(q{SELECT paxos_txn('[{"table": "part", "key": {"id": 11}, "exists": false}, {"table": "part", "key": {"id": 99}, "exists": false}]',
	'[{"op": "upsert", "table": "part", "row": {"id": 11, "n": 1}}, {"op": "update", "table": "part", "key": {"id": 11}, "set": {"n +=": 1}}]')#>'{results,1,current}'}),
	'{"n": 2, "id": 11}', 'a partitioned table');
is($n1->sql(sprintf "SET search_path = trap, public, pg_catalog; SELECT applied FROM $withdraw)", 2), 't', 'the search path chooses no operator');

my $campaign = q{SELECT applied, current->>'host' FROM paxos_insert_if_not_exists('leader', '{"service": "mail", "host": "%s", "lease": %d}')};
is($n1->sql(sprintf $campaign, 'a', 101), 't|a', 'an election');
is($n2->sql(sprintf $campaign, 'b', 102), 'f|a', 'the loser learns who leads');
$n1->sql('SELECT paxos_session_close(101)');
$n2->poll_sql('SELECT count(*) FROM leader', 0);
is($n2->sql(sprintf $campaign, 'b', 102), 't|b', 'and wins when the lease has ended');

my $edit = q{SELECT applied, existed, current->>'body', previous->>'body' FROM paxos_update_if('note', '{"id": %d}', '{"body": "new"}', '{}', %s)};
is($n1->sql(sprintf($edit, 1, request(1)), user => 'ada'), 't|t|new|old', 'a row that a policy shows');
is($n2->sql(sprintf($edit, 1, request(1)), user => 'ada'), 't|t|new|old', '... also to a retry');
is($n2->sql(sprintf($edit, 1, request(1)), user => 'bob'), 't|t||', '... but not to another role');
is($n2->sql('SELECT applied, current FROM paxos_outcome(' . request(1) . ')', user => 'ada'), 't|', '... nor to one who knows only the id');
is($n1->sql(sprintf($edit, 2, 'NULL'), user => 'ada'), 'f|f||', 'a row that it hides');
is($n1->sql(q{SELECT applied, existed, current FROM paxos_insert_if_not_exists('note', '{"id": 2, "author": "ada"}')}, user => 'ada'), 'f|t|', '... keeps its key');
$n1->fails(q{SELECT paxos_upsert('note', '{"id": 2, "author": "ada"}')}, '42501', qr/row-level security/, '... and is not overwritten', user => 'ada');

is($n1->sql(q{SELECT applied, current FROM paxos_update_if('account', '{"id": 3}', '{"balance": 1}', '{}')}, user => 'ada'), 't|', 'column privileges suffice, and show no row');
$n1->fails(sprintf("SELECT $withdraw)", 3), '42501', qr/permission denied/, 'a condition needs SELECT', user => 'ada');
is(words($n1, q{SELECT applied, existed FROM paxos_insert_if_not_exists('account', '{"id": 10}');} x 2, user => 'bob'), 't|f f|t', 'INSERT suffices for an insert');

# ---- request ids ----

for ([ seat => q{'{"holder": "%s", "id": 4}'} ], [ account => q{'{"balance": %s, "id": 4}'} ])
{
	my ($table, $row) = @$_;
	my $id = request(length $table);
	my $upsert = "SELECT applied, slot, previous FROM paxos_upsert('$table', $row, $id)";
	my $first = $n1->sql(sprintf $upsert, 1);
	is($n2->sql(sprintf $upsert =~ s/\{(".*), ("id": 4)\}/{ $2,$1 }/r, 1), $first, "$table: a retry in another order, on another node");
	is($n3->sql(sprintf "BEGIN; $upsert; COMMIT", 1), $first, '... and in a transaction');
	$n2->fails(sprintf($_, 2), '22023', qr/used for a different call/, "another call fails: $_") for $upsert, "BEGIN; $upsert";
	is($n3->sql("SELECT applied, slot, previous FROM paxos_outcome($id)"), $first, 'paxos_outcome()');
}

for my $locks (qw(cluster local))
{
	my $sql = sprintf "SET paxos.row_locks = $locks; SELECT applied, current FROM $withdraw, %s)", length $locks, request(10 + length $locks);
	my @running = map { [ $_, $_->start_sql($sql) ] } ($c->nodes) x 2;
	my %answers = map { join('', @{ $_->[0]->finish_sql($_->[1]) }{qw(out err)}) => 1 } @running;
	like(join('; ', keys %answers), qr/^t\|[^;]*"balance": 40, "changes": 1\}$/, "six tries at once with $locks locks have one effect, and one result");
}

# The policy holds up a call that has read its row, and may not lock it.
$n1->sql(<<'SQL');
CREATE TABLE gated (id int PRIMARY KEY, n int) USING paxos;
INSERT INTO gated VALUES (1, 1);
ALTER TABLE gated ENABLE ROW LEVEL SECURITY;
CREATE POLICY gate ON gated USING (pg_advisory_xact_lock_shared(id)::text = '');
GRANT SELECT, INSERT ON gated TO bob;
SQL
my $late = $n1->session(user => 'bob');
$s1->query('SELECT pg_advisory_lock(1)');
$late->ask(q{SELECT applied, current->'n' FROM paxos_insert_if_not_exists('gated', '{"id": 1}', } . request(19) . ')');
$n1->poll_sql("SELECT paxos_is_blocked($late->{pid})");
$n2->sql('UPDATE gated SET n = 2');
$s1->query('SELECT pg_advisory_unlock(1)');
is($late->answer, 'f|2', 'a call that changes nothing shows the row as it is at its slot');

my $overdraw = q{SELECT paxos_update_if('account', '{"id": 8}', '{"balance -=": 150}', '{}', } . request(20) . ')';
$n1->fails($overdraw, '23514', qr/balance/, 'a call fails');
$n1->sql('UPDATE account SET balance = 200 WHERE id = 8');
$n2->fails($overdraw, '23514', qr/balance/, '... and so does its retry');

for my $level ('read committed', 'serializable')
{
	my $open = qq{SET default_transaction_isolation = '$level'; SELECT paxos_upsert('mailbox', '{"address": "bob"}', } . request(30 + length $level) . ')';
	$n1->sql(q{INSERT INTO mailbox VALUES ('closed')});
	$n1->fails($open, 'MB001', qr/closed/, "$level: a trigger raises its own error");
	$n1->sql('DELETE FROM mailbox');
	$n2->fails($open, 'MB001', qr/closed/, '... which is the result of the id');
}

my $nine = sprintf "SELECT applied FROM $withdraw, %s);", 9, request(21);
is(words($n1, "BEGIN; $nine ROLLBACK; BEGIN; SAVEPOINT s; $nine ROLLBACK TO s; $nine $nine COMMIT; $nine SELECT balance FROM account WHERE id = 9"),
	't t t t t 40', 'an id commits or rolls back with its transaction');
$n1->fails(q{BEGIN; SELECT paxos_kv_put('p', '1', } . request(22) . q{); PREPARE TRANSACTION 'p'}, '0A000', qr/request id/, 'that cannot be prepared');
$c->same_everywhere('SELECT requests, request_bytes, (SELECT (count(*), sum(bytes)) = (requests, request_bytes) FROM paxos.request) FROM paxos.replicated', 'all nodes remember the same') =~ /t$/
  or fail('and have counted it');

# ---- values ----

$_->sql('CREATE EXTENSION hstore') for $c->nodes;
$n1->sql(q{SET paxos.ddl = 'all'; CREATE TYPE address AS (street text, number int, more jsonb); CREATE TYPE mood AS ENUM ('ok', 'sad'); CREATE DOMAIN feeling AS mood});
my $number = 0;
for ([ jsonb => 'null', 1 ], [ jsonb => '"a"', 1 ], [ json => '{"b":1,  "a":2}', '{}' ], [ 'jsonb[]' => '{"null",1}', '{1}' ],
	[ address => '("a ""b",5,null)', '(a,6,)' ], [ 'address[]' => '{"(a,1,)"}', '{"(a,2,)"}' ], [ hstore => 'a=>1, b=>NULL', 'a=>2, b=>NULL' ],
	[ point => '(1,2)', '(1,3)' ], [ real => '0.1', '0.2' ], [ float8 => 'NaN', 1 ], [ 'int[]' => '{{1,2},{3,4}}', '{1}' ], [ feeling => 'ok', 'sad' ],
	[ 'char(3)' => 'a', 'b' ], [ bytea => '\x00', '\x01' ], [ timestamptz => '2020-01-01 10:00+02', 'infinity' ], [ int4range => '[1,3)', 'empty' ])
{
	my ($type, $value, $other) = @$_;
	my $t = 'typed' . ++$number;
	my $cas = qq{SELECT applied FROM paxos_cas('$t', '{"id": 1}', :'row', '{"n": 0}');};
	is(words($n1, <<"SQL"), 't t f f', "a returned $type $value is passed back");
CREATE TABLE $t (id int PRIMARY KEY, v $type, n int) USING paxos;
INSERT INTO $t VALUES (1, '$value', 0);
SELECT current AS row FROM paxos_update_if('$t', '{"id": 1}', '{"n": 0}', '{}') \\gset
$cas BEGIN; $cas COMMIT; UPDATE $t SET v = '$other'; $cas BEGIN; $cas COMMIT
SQL
}
my $isnull = q{SELECT applied FROM paxos_update_if('typed1', '{"id": 1}', '{"n": 0}', '{"v isnull": true}');};
is(words($n1, "UPDATE typed1 SET v = 'null'; $isnull UPDATE typed1 SET v = NULL; $isnull"), 'f t', q{"isnull" tells SQL's null from JSON's});

my $key = '{"id": "9007199254740993", "tenant": "7F3A6F0E-AAAA-4BBB-8CCC-DDDDEEEEFFFF"}';
$n1->sql(qq{CREATE TABLE doc (id bigint, tenant uuid, n int DEFAULT 0, PRIMARY KEY (id, tenant)) USING paxos; SELECT paxos_upsert('doc', lower('$key')::jsonb)});
my $token = $n1->sql(q{SELECT paxos_lock('doc', session => 102)});
my $fenced = qq{SELECT paxos_txn('[{"lock": "$token"}]', '[{"op": "update", "table": "doc", "key": $key, "set": {"n +=": 1.0}}]')->'succeeded';};
is(words($n1, "$fenced BEGIN; $fenced COMMIT; SELECT n FROM doc"), 'true true 2', 'a key and a token as strings');
$s1->query("BEGIN; $fenced");
$n2->sql("SELECT paxos_unlock($token)");
like($s1->end, qr/40001/, 'a transaction does not commit when its token has lost the lock');
is(words($n1, "$fenced BEGIN; $fenced COMMIT; SELECT n FROM doc"), 'false false 2', 'and a later call says so');

done_testing;
