# Tables that foreign keys of others refer to: what leaves every row there, and what is referred to
# as it is, is a keyed operation, never late and never in the way of a child.  All else is a
# transaction as before, and no child loses its parent.
#
# Fails without each of these:
#	a change of what is referred to is a transaction (sets_fit) ("form of: UPDATE acc SET code")
#	bytes count, not equality (keeps_bytes) ("a key that looks different")
#	functions look, too (keep_references) ("refused:")
#	columns count, not keys (keeps_key_columns) ("though another key is an expression")
#	the slot looks again (needs_transaction, changes_referred) ("on its way")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for
  "CREATE TABLE acc (id int PRIMARY KEY, code text NOT NULL UNIQUE, v int NOT NULL DEFAULT 0, note text) USING paxos",
  "CREATE TABLE ord (id bigserial PRIMARY KEY, acc int NOT NULL REFERENCES acc, n int) USING paxos",
  "CREATE TABLE tag (id bigserial PRIMARY KEY, code text REFERENCES acc (code) ON UPDATE CASCADE ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED) USING paxos",
  "CREATE TABLE amount (id numeric PRIMARY KEY, v int) USING paxos",
  "CREATE TABLE priced (id int PRIMARY KEY, amount numeric REFERENCES amount ON UPDATE CASCADE) USING paxos",
  "CREATE TABLE made (id int PRIMARY KEY, a int NOT NULL, g int GENERATED ALWAYS AS (a * 2) STORED UNIQUE) USING paxos",
  "CREATE TABLE of_made (id int PRIMARY KEY, g int REFERENCES made (g)) USING paxos",
  "CREATE TABLE mail (id int PRIMARY KEY, address text, v int) USING paxos", "CREATE UNIQUE INDEX ON mail (lower(address))",
  "CREATE TABLE read (id int PRIMARY KEY, mail int REFERENCES mail) USING paxos", "INSERT INTO mail VALUES (1, 'A', 1)",
  "CREATE TABLE parts (id int PRIMARY KEY, v int) PARTITION BY RANGE (id) USING paxos",
  "CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10) USING paxos", "INSERT INTO low VALUES (1, 1)",
  "CREATE TABLE of_low (id int PRIMARY KEY, low int REFERENCES low) USING paxos",
  "CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree, v int) USING paxos",
  "INSERT INTO acc SELECT i, 'c' || i FROM generate_series(1, 20) i",
  "INSERT INTO amount VALUES (1.0, 0)", "INSERT INTO priced VALUES (1, 1.0)";
$c->await_equal;

# ---- which statements ------------------------------------------------------------------

sub is_keyed { return $n1->sql("EXPLAIN $_[0]") =~ /PaxosKeyed/ ? 'keyed' : 'transaction'; }
my @forms = (
	keyed => "INSERT INTO acc VALUES (100, 'c100')",
	keyed => "INSERT INTO acc VALUES (100, 'c100'), (101, 'c101') ON CONFLICT (id) DO NOTHING",
	keyed => "UPDATE acc SET v = v + 1 WHERE id = 1 AND code = 'c1' AND v < 10 RETURNING *",
	keyed => "INSERT INTO acc VALUES (1, 'c1', 5) ON CONFLICT (id) DO UPDATE SET id = EXCLUDED.id, v = acc.v + EXCLUDED.v",
	keyed => "UPDATE acc SET code = code, v = 0 WHERE id = 1",
	keyed => "UPDATE amount SET v = v + 1 WHERE id = 1.0",
	keyed => "UPDATE low SET v = 2 WHERE id = 1",
	transaction => "UPDATE parts SET v = 2 WHERE id = 1",
	transaction => "DELETE FROM acc WHERE id = 1",
	transaction => "UPDATE acc SET code = 'c1' WHERE id = 1",
	transaction => "INSERT INTO acc VALUES (1, 'x', 5) ON CONFLICT (id) DO UPDATE SET code = EXCLUDED.code",
	transaction => "INSERT INTO amount VALUES (1.00, 5) ON CONFLICT (id) DO UPDATE SET id = EXCLUDED.id, v = 1",
	transaction => "UPDATE made SET a = 2 WHERE id = 1",
	transaction => "UPDATE tree SET v = 2 WHERE id = 1",
	transaction => "INSERT INTO ord (id, acc) VALUES (1, 1)");
while (my ($expected, $sql) = splice @forms, 0, 2)
{
	is(is_keyed($sql), $expected, "form of: $sql");
}
$n1->sql("INSERT INTO amount VALUES (1.00, 5) ON CONFLICT (id) DO UPDATE SET id = EXCLUDED.id, v = 1");
is($c->same_everywhere("SELECT amount.id, amount FROM amount, priced", 'a key that looks different'), '1.00|1.00', 'takes its children along');

# ---- functions -------------------------------------------------------------------------

is($n2->sql($_->[0]), $_->[1], $_->[0]) for (
	[ q(SELECT applied FROM paxos_cas('acc', '{"id": 1}', '{"v": 0}', '{"v": 7}')), 't' ],
	[ q(SELECT applied FROM paxos_cas('acc', '{"id": 1}', '{"v": 0}', '{"v": 8}')), 'f' ],
	[ q(SELECT applied FROM paxos_cas('acc', '{"id": 30}', NULL, '{"code": "c30"}')), 't' ],
	[ q(SELECT applied FROM paxos_update_if('acc', '{"id": 1}', '{"v +=": 1}', '{"code": "c1"}')), 't' ],
	[ q(SELECT applied FROM paxos_insert_if_not_exists('acc', '{"id": 31, "code": "c31"}')), 't' ],
	[ q(SELECT applied FROM paxos_upsert('amount', '{"id": 1, "v": 3}')), 't' ],
	[ q(SELECT paxos_txn('[{"table": "acc", "key": {"id": 1}, "where": {"v": 8}}]', '[{"op": "update", "table": "acc", "key": {"id": 1}, "set": {"v": 9}}, {"op": "get", "table": "acc", "key": {"id": 30}}]', '[]') -> 'succeeded'), 'true' ]);
is($c->same_everywhere("SELECT v, (SELECT id FROM amount) FROM acc WHERE id = 1", 'what functions did'), '9|1.00', 'and the key is as it was');

# What can concern a child is a transaction.
$n2->sql(q(INSERT INTO ord VALUES (-1, 30); INSERT INTO tag VALUES (-1, 'c30')));
$n2->fails("SELECT $_", '23503', qr/foreign key/, "the key is checked: $_")
  for q(paxos_delete_if('acc', '{"id": 30}', '{}')), q(paxos_cas('acc', '{"id": 30}', '{}', NULL)),
  q(paxos_txn('[]', '[{"op": "delete", "table": "acc", "key": {"id": 30}}]')), q(paxos_upsert('ord', '{"id": -2, "acc": 999}'));
for ([ x => q(paxos_update_if('acc', '{"id": 30}', '{"code": "x"}', '{}')) ], [ c30 => q(paxos_upsert('acc', '{"id": 30, "code": "c30"}')) ])
{
	is($n2->sql("SELECT FROM $_->[1]; SELECT code FROM tag WHERE id = -1") =~ s/^\n//r, $_->[0], "the child follows: $_->[1]");
}
$n2->sql('DELETE FROM ord WHERE id = -1; DELETE FROM tag WHERE id = -1');

# ---- a change of the parent meets who depends on it ---------------------------------------

# 'parent' is decided on node 1 between base and slot of what node 2 commits.
sub overtake
{
	my ($parent, $begin, @statements) = @_;
	$c->await_equal;
	my $s = $n2->session;
	$s->query($_) for "BEGIN $begin", @statements;
	my $learner = $n2->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	$n1->sql($parent);
	my $applied = $n1->sql("SELECT applied FROM paxos.replicated");
	$s->ask('COMMIT');
	$n1->poll_sql("SELECT applied > $applied FROM paxos.replicated");
	kill 'CONT', $learner;
	my $answer = $s->answer;
	$s->close;
	return $answer;
}
my $add = "UPDATE acc SET v = v + 1 WHERE id = 2";
my $local = 'SET paxos.row_locks = local';
is(overtake($add, '', "INSERT INTO ord (acc) VALUES (2)"), '', 'a child comes while its parent changes');
is(overtake("UPDATE mail SET v = v + 1 WHERE id = 1", '', "INSERT INTO read VALUES (1, 1)"), '', 'though another key is an expression');
is(overtake("UPDATE low SET v = v + 1 WHERE id = 1", '', "INSERT INTO of_low VALUES (1, 1)"), '', 'or the parent is a partition');
is(overtake($add, '', $local, 'SET paxos.read_consistency = local', "INSERT INTO tag (code) VALUES ('c2')"),
	'', 'with a deferred key, whose check does not wait for the learner');
is(overtake($add, 'ISOLATION LEVEL REPEATABLE READ', "SELECT count(*) FROM acc", "INSERT INTO ord (acc) VALUES (2)"), '', 'in REPEATABLE READ');
like(overtake($add, 'ISOLATION LEVEL SERIALIZABLE', "SELECT v FROM acc WHERE id = 2", "INSERT INTO ord (acc, n) VALUES (2, 1)"), qr/40001/, 'but not who has read it in SERIALIZABLE');

# With cluster-wide locks, the change of the parent would wait for these.
like(overtake($add, '', $local, "SELECT FROM acc WHERE id = 2 FOR SHARE", "INSERT INTO ord (acc) VALUES (2)"), qr/40001/, 'nor has locked it FOR SHARE');
like(overtake($add, '', $local, "DELETE FROM acc WHERE id = 2 AND NOT EXISTS (SELECT FROM ord WHERE acc = 2)", "UPDATE acc SET code = 'c2' WHERE id = 2"), qr/40001/, 'nor changes the row');
like(overtake("UPDATE acc SET code = 'd3' WHERE id = 3", '', $local, "INSERT INTO ord (acc) VALUES (3)"), qr/40001/, 'and a change of a key is one still');

# The learner changes the row while sessions of its node have it locked.
my $s = $n2->session;
$s->query($_) for 'BEGIN', "INSERT INTO ord (acc, n) VALUES (4, 4)", "SAVEPOINT a", "SELECT FROM acc WHERE id = 4 FOR KEY SHARE";
$n1->sql("UPDATE acc SET v = v + 1 WHERE id = 4") for 1 .. 3;
$c->await_equal;
is($s->query("SELECT v FROM acc WHERE id = 4"), 3, 'a locked parent changes');
$n1->sql("UPDATE acc SET v = v + 1 WHERE id = 4");
is($s->end, '', 'and its child comes');
$s->query($_) for 'BEGIN', $local, "SELECT FROM acc WHERE id = 4 FOR NO KEY UPDATE";
$n1->sql("UPDATE acc SET v = v + 1 WHERE id = 4");
$c->await_equal;
like($s->end, qr/40001/, 'who has a stronger lock makes way');

# Nothing is repeated, so it is not late in REPEATABLE READ either.
$s->query("SET paxos.read_consistency = local; SET default_transaction_isolation = 'repeatable read'");
$c->await_equal;
my $learner = $n2->worker_pid('learner');
PaxosCluster::stand_still($learner);
$n1->sql("UPDATE acc SET v = 10 WHERE id = 5");
my $applied = $n1->sql("SELECT applied FROM paxos.replicated");
$s->ask("UPDATE acc SET v = v + 1 WHERE id = 5 RETURNING v");
$n1->poll_sql("SELECT applied > $applied FROM paxos.replicated");
kill 'CONT', $learner;
is($s->answer, 11, 'a hot parent is never late');
$s->query("RESET default_transaction_isolation");

# ---- a foreign key that comes while operations are on their way ---------------------------

$n1->sql($_) for
  "CREATE TABLE p (id int PRIMARY KEY, k int NOT NULL UNIQUE, v int NOT NULL DEFAULT 0) USING paxos",
  "CREATE TABLE q (id int PRIMARY KEY, k int) USING paxos",
  "INSERT INTO p SELECT i, i FROM generate_series(1, 9) i", "INSERT INTO q SELECT i, i FROM generate_series(1, 9) i";
$c->await_equal;
my %late = (
	"DELETE FROM p WHERE id = 1" => qr/23503.*violates foreign key/s,
	"UPDATE p SET k = 20 WHERE id = 2" => qr/23503.*violates foreign key/s,
	"INSERT INTO p VALUES (3, 30) ON CONFLICT (id) DO UPDATE SET k = 30" => qr/23503.*violates foreign key/s,
	"UPDATE p SET k = k, v = 4 WHERE id = 4" => qr/\A\z/,
	"INSERT INTO p VALUES (10, 10)" => qr/\A\z/);
my @sent = map { [ $_, $n2->session ] } sort keys %late;
$_->[1]->query($local) for @sent;
my $proposer = $n2->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
$_->[1]->ask($_->[0]) for @sent;
$n2->poll_sql('SELECT queue_cells >= ' . @sent . ' FROM paxos.stats');
$n1->sql("$local; ALTER TABLE q ADD FOREIGN KEY (k) REFERENCES p (k)");
kill 'CONT', $proposer;
for (@sent)
{
	like($_->[1]->answer, $late{ $_->[0] }, "on its way: $_->[0]");
	$_->[1]->close;
}
is($c->same_everywhere("SELECT count(*), max(v), (SELECT count(*) FROM q WHERE NOT EXISTS (SELECT FROM p WHERE p.k = q.k)) FROM p", 'after the key has come'),
	'10|4|0', 'nothing has lost its parent');

# ---- everything at once, from three nodes -------------------------------------------------

$n1->sql("DELETE FROM ord; DELETE FROM tag; DELETE FROM acc; INSERT INTO acc VALUES (0, 'hot')");
$c->await_equal;
my %loads = (
	hot => $c->start_load(statement => 'UPDATE acc SET v = v + 1, note = $1::int || \'-\' || $2::int WHERE id = 0 RETURNING true', clients => 1),
	keyed => $c->start_load(statement => q[INSERT INTO acc VALUES (1 + ($1::int + $2::int) % 4, 'h' || (1 + ($1::int + $2::int) % 4)::text) ON CONFLICT (id) DO UPDATE SET v = acc.v + 1 RETURNING true], clients => 1),
	ends => $c->start_load(statement => 'WITH o AS (DELETE FROM ord WHERE acc = 1 + ($1::int + 2 * $2::int) % 4), x AS (DELETE FROM acc WHERE id = 1 + ($1::int + 2 * $2::int) % 4 RETURNING 1) SELECT true', clients => 1),
	children => $c->start_load(statement => 'WITH x AS (INSERT INTO ord (acc, n) SELECT id, $1::int + $2::int FROM acc WHERE id = ($1::int + $2::int) % 5 RETURNING 1) SELECT true', clients => 1),
	tags => $c->start_load(statement => 'WITH x AS (INSERT INTO tag (code) SELECT code FROM acc WHERE id = ($1::int + $2::int) % 5 RETURNING 1) SELECT true', clients => 1));
$c->await_acknowledged($_, 40) for values %loads;
my %records = map { $_ => $c->finish_load($loads{$_}) } keys %loads;
is(join(' ', map { "$_->[2] $_->[5]" } grep { $_->[2] ne 'A' } @{ $records{hot} }), '', 'a hot parent: no change of it has failed');
is($c->same_everywhere("SELECT v FROM acc WHERE id = 0", 'the hot parent'), scalar @{ $records{hot} }, 'all of them are there, once');
is($c->same_everywhere("SELECT (SELECT count(*) FROM ord WHERE NOT EXISTS (SELECT FROM acc WHERE acc.id = ord.acc)), (SELECT count(*) FROM tag WHERE NOT EXISTS (SELECT FROM acc WHERE acc.code = tag.code))", 'children without parents'),
	'0|0', 'there are none');
cmp_ok($n1->sql("SELECT count(*) FROM ord WHERE acc = 0"), '>', 0, 'though there are children');
is($n1->sql("SELECT count(*) FROM paxos_verify('$_') WHERE agrees"), 3, "$_: all nodes are equal") for qw(acc ord tag p q);
$s->close;
done_testing();
