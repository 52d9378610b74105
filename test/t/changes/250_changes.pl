# Recorded changes are the same on every node: complete, in order, a transaction in one piece, whether a
# node has applied it from the log or a session of its own has committed it.  Played back they give the
# table.  A consumer goes on anywhere, with the position of the last answer.
#
# Fails without: the position of its slot for what a session's own transaction has recorded
# (paxos_change_decided() in feed/capture.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE TABLE item (id numeric PRIMARY KEY, code text UNIQUE, n int) USING paxos;
	CREATE TABLE line (id int, n int, PRIMARY KEY (id)) USING paxos; CREATE TABLE note (what text) USING paxos');
my $since = $n1->sql("SELECT paxos_record_changes('item', '1 day')");
$n2->sql("SELECT paxos_record_changes('$_', '1 day')") for qw(line note);

# What a node says of all changes, as one text.
my $all = "SELECT string_agg(concat_ws(' ', t, position, op, old, new, log_time), E'\\n' ORDER BY t, o)
	FROM unnest(ARRAY['item', 'line', 'note']) t, paxos_changes(t::regclass, (SELECT since FROM paxos.recorded JOIN paxos.tables USING (table_id)
	WHERE relid = t::regclass), most => NULL) WITH ORDINALITY x(position, op, old, new, log_time, o) WHERE op <> 'P'";

# The last that is said of each row is how it is.
sub replays
{
	my ($node, $table) = @_;
	return $node->sql_after_barrier("WITH c AS (SELECT * FROM paxos_changes('$table', (SELECT since FROM paxos.recorded JOIN paxos.tables
		USING (table_id) WHERE relid = '$table'::regclass), most => NULL) WITH ORDINALITY x(position, op, old, new, log_time, o)),
		said AS (SELECT row ->> 'id' AS id, o, new FROM c, LATERAL (SELECT old UNION SELECT new) r(row) WHERE row IS NOT NULL
			AND o > coalesce((SELECT max(o) FROM c WHERE op = 'T'), 0)),
		last AS (SELECT DISTINCT ON (id::numeric) CASE WHEN (new ->> 'id')::numeric = id::numeric THEN new END AS row
			FROM said ORDER BY id::numeric, o DESC)
		SELECT (SELECT jsonb_agg(row ORDER BY (row ->> 'id')::numeric) FROM last WHERE row IS NOT NULL)
			IS NOT DISTINCT FROM (SELECT jsonb_agg(to_jsonb(t) ORDER BY id) FROM $table t)");
}

sub same
{
	my ($what) = @_;
	$c->await_equal;
	my $first = $n1->sql($all);
	is($_->sql($all), $first, "$what: the same on node " . $_->id) for $n2, $n3;
	is(replays($_, 'item'), 't', "$what: played back on node " . $_->id . ' they give the table') for $c->nodes;
	return $first;
}

my $k = 0;
for my $n ($c->nodes)
{
	my $i = 10 * ++$k;
	$n->sql($_) for "INSERT INTO item VALUES ($i, 'a$i', 1), ($i + 1, 'b$i', 1), ($i + 2, 'c$i', 1)",
		"UPDATE item SET n = n + 1 WHERE id = $i", "DELETE FROM item WHERE id = $i + 1",
		"BEGIN; INSERT INTO item VALUES ($i + 3, 'd$i', 1), ($i + 4, 'e$i', 2); INSERT INTO line VALUES ($i, 1); INSERT INTO note VALUES ('x$i'), ('y$i'); COMMIT",
		# unique values change places; a key that is equal, written otherwise
		"BEGIN; UPDATE item SET code = 'z' WHERE id = $i; UPDATE item SET code = 'a$i' WHERE id = $i + 2; UPDATE item SET code = 'c$i' WHERE id = $i; COMMIT",
		"BEGIN; DELETE FROM item WHERE id = $i + 3; INSERT INTO item VALUES ($i + 3.00, 'f$i', 3); COMMIT",
		"BEGIN; UPDATE item SET id = id + 100 WHERE id = $i + 4; COMMIT",
		"BEGIN; INSERT INTO item VALUES (7, 'seven', 7); DELETE FROM item WHERE id = 7; COMMIT";
}
my $text = same('small ones');
unlike($text, qr/seven/, 'a row that came and went in one transaction is no change');
is(scalar(() = $text =~ /"f10"/g), 1, 'a row with an equal key is recorded once');

# Too large for memory and for one command, and changed twice.
$n2->sql("BEGIN; INSERT INTO line SELECT i, 1 FROM generate_series(1000, 30000) i; UPDATE line SET n = 2 WHERE id % 3 = 0 AND id >= 1000; COMMIT");
$c->await_equal;
$n3->sql("BEGIN; UPDATE line SET n = n + 1; DELETE FROM line WHERE id > 20000; COMMIT");
same('large ones');
is(replays($_, 'line'), 't', 'and ' . $_->id . ' has the large table') for $c->nodes;
is($n1->sql("SELECT count(*) = 29001 + 29004 FROM paxos_changes('line', (SELECT max(since) FROM paxos.recorded), most => NULL) WHERE (op = 'I' AND old IS NULL AND (new ->> 'id')::int >= 1000) OR op IN ('U', 'D')"),
	't', 'each row once in each');

$n1->sql('TRUNCATE item, line');
$c->await_equal;
$n2->sql('BEGIN; TRUNCATE line; INSERT INTO line VALUES (1, 1); COMMIT');
$c->await_equal;
$n3->sql("BEGIN; ALTER TABLE item ADD size int DEFAULT 5; INSERT INTO item VALUES (1, 'in between', 1); COMMIT");
$n1->sql("INSERT INTO item VALUES (2, 'behind', 1)");
$c->await_equal;
is($_->sql($all), $n1->sql($all), 'TRUNCATE and ALTER TABLE: the same on node ' . $_->id) for $n2, $n3;

# Who began before and commits behind would be missing.  With cluster-wide locks the call waits for it.
$n1->sql('CREATE TABLE late (id int PRIMARY KEY) USING paxos');
$c->await_equal;
my $s = $n2->session;
$s->query('BEGIN; INSERT INTO late VALUES (1)');
my $from = $n1->sql("SET paxos.row_locks = local; SELECT paxos_record_changes('late', '1 day')");
like($s->end, qr/40001|could not serialize/, 'a transaction that had changed the table unrecorded has lost');
is($n2->sql('SELECT count(*) FROM late'), 0, 'and has changed nothing');

# Little at a time, each time from another node.
my ($position, $seen) = ($from, '');
for my $i (1 .. 12)
{
	my $n = $c->node(1 + $i % 3);
	$n->sql($i % 2 ? "INSERT INTO late VALUES ($i)" : "BEGIN; INSERT INTO late VALUES ($i); COMMIT");
	my $next = $c->node(1 + ($i + 1) % 3);
	my @rows = split /\n/, $next->sql_after_barrier("SELECT position, op, new ->> 'id' FROM paxos_changes('late', $position, most => 1)");
	($position) = (pop @rows) =~ /^(\d+)\|P/;
	$seen .= join '', map { (split /\|/)[2] . ' ' } @rows;
}
is($seen, join('', map {"$_ "} 1 .. 12), 'moved between nodes: every change once, in order');

done_testing;
