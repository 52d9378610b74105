# The limit of the fast path on a row.  At the limit every way takes the row.  One byte beyond it a statement
# takes the ordinary path, and a function refuses the row before anything is sent.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n) = $c->nodes;
$n->sql("CREATE TABLE v (id int PRIMARY KEY, t text) USING paxos");
$n->sql("CREATE TABLE b (id int PRIMARY KEY, b bytea) USING paxos");

# PAXOS_COMMAND_ROW_BYTES: 1 kB is left for the command, 16 bytes for the row, 7 for each column, and
# the key is there twice.
my $most = 1024 * 1024 - 1024 - 16 - 7 * 3 - 2;

# ID, and SIZE of the text.
my %way = (
	'INSERT' => "INSERT INTO v VALUES (ID, repeat('x', SIZE))",
	'INSERT of several rows' => "INSERT INTO v VALUES (0, ''), (ID, repeat('x', SIZE)) ON CONFLICT DO NOTHING",
	'INSERT ... SELECT' => "INSERT INTO v SELECT ID, repeat('x', SIZE)",
	'a parameter' => "PREPARE p AS INSERT INTO v VALUES (ID, \$1) RETURNING length(t); EXECUTE p(repeat('x', SIZE))",
	'a transaction' => "BEGIN; INSERT INTO v VALUES (ID, repeat('x', SIZE)); COMMIT",
	'COPY' => sub { my ($id, $size) = @_; return "COPY v FROM stdin;\n$id\t" . 'x' x $size . "\n\\.\n"; },
	'ON CONFLICT DO UPDATE' => "INSERT INTO v VALUES (ID, repeat('x', SIZE)) ON CONFLICT (id) DO UPDATE SET t = EXCLUDED.t",
	'UPDATE' => "INSERT INTO v VALUES (ID, ''); UPDATE v SET t = repeat('x', SIZE) WHERE id = ID",
	'paxos_insert_if_not_exists()' => "SELECT paxos_insert_if_not_exists('v', jsonb_build_object('id', ID, 't', repeat('x', SIZE)))",
	'paxos_upsert()' => "SELECT paxos_upsert('v', jsonb_build_object('id', ID, 't', repeat('x', SIZE)))",
	'paxos_update_if()' => "INSERT INTO v VALUES (ID, ''); SELECT paxos_update_if('v', '{\"id\": ID}', jsonb_build_object('t', repeat('x', SIZE)), '{}')",
	'paxos_cas()' => "SELECT paxos_cas('v', '{\"id\": ID}', NULL, jsonb_build_object('t', repeat('x', SIZE)))",
	'paxos_txn()' => "SELECT paxos_txn('[]', jsonb_build_array(jsonb_build_object('op', 'upsert', 'table', 'v', 'row', jsonb_build_object('id', ID, 't', repeat('x', SIZE)))))",
);

sub statement
{
	my ($way, $id, $size) = @_;
	return $way{$way}->($id, $size) if ref $way{$way};
	return $way{$way} =~ s/ID/$id/gr =~ s/SIZE/$size/gr;
}

for my $way (sort keys %way)
{
	$n->sql("DELETE FROM v");
	$n->sql(statement($way, 1, $most));
	is($n->sql("SELECT length(t) FROM v WHERE id = 1"), $most, "$way: as large as it may be");
	$n->sql("DELETE FROM v");
	if ($way !~ /^paxos_/)
	{
		$n->sql(statement($way, 1, $most + 1));
		is($n->sql("SELECT length(t) FROM v WHERE id = 1"), $most + 1, "$way: a byte more");
		next;
	}
	$n->fails(statement($way, 1, $most + 1), '54000', qr/row of table "v" is too large.*DETAIL:  It takes 1047553 bytes; the limit is 1047552\..*HINT/s, "$way: a byte more");
	is($n->sql("SELECT coalesce(sum(length(t)), 0) FROM v"), 0, "$way: and nothing is there");
}

# JSON text has its quotes.
is($n->sql("SELECT applied FROM paxos_kv_put('k', to_jsonb(repeat('x', $most - 2)))"), 't', 'paxos_kv_put()');
$n->fails("SELECT paxos_kv_put('k', to_jsonb(repeat('x', $most - 1)))", '54000', qr/row of table "kv" is too large/, 'paxos_kv_put(): a byte more');
is($n->sql("SELECT length(paxos_kv_get('k')#>>'{}')"), $most - 2, 'paxos_kv_get()');

# Refused before it is sent.
my $before = $n->sql("SELECT applied FROM paxos.status");
$n->fails("SELECT paxos_upsert('v', jsonb_build_object('id', 1, 't', repeat('x', 10000000)))", '54000', qr/too large/, 'ten times as much');
is($n->sql("SELECT applied FROM paxos.status"), $before, 'needs no slot');

# Several rows in one command, each of which would do.
$n->fails("SELECT paxos_txn('[]', (SELECT jsonb_agg(jsonb_build_object('op', 'upsert', 'table', 'v', 'row', jsonb_build_object('id', i, 't', repeat('x', 600000)))) FROM generate_series(1, 2) i))",
	'54000', qr/command is too large.*HINT/s, 'a command too large');
$n->sql("INSERT INTO v SELECT i, repeat('x', 600000) FROM generate_series(1, 2) i");

# Bytes are counted as bytes, and characters as what they are: not as hexadecimal digits, nor as
# JSON writes them.  What comes back is larger, and whole.
my $bytes = "decode(repeat('00ff27', 340000), 'hex')";
my $odd = "repeat(E'\\x01\"\\\\', 340000)";
my $id = '00000000-0000-0000-0000-000000000001';
for my $sql ("INSERT INTO b VALUES (1, $bytes)", "SELECT paxos_upsert('b', jsonb_build_object('id', 2, 'b', ${bytes}::text))", "INSERT INTO b SELECT 3, $bytes")
{
	$n->sql($sql);
}
is($n->sql("SELECT string_agg(DISTINCT md5(b) || count, ' ') FROM (SELECT b, count(*) OVER () FROM b) s"), $n->sql("SELECT md5($bytes) || 3"), 'a bytea of 1 MB by three ways');
for my $round (1, 2)
{
	is($n->sql("SELECT applied, current->>'t' = $odd, current->>'id' FROM paxos_upsert('v', jsonb_build_object('id', 5, 't', $odd), '$id')"), 't|t|5', "characters that JSON escapes: $round");
}
is($n->sql("SELECT outcome, current->>'t' = $odd FROM paxos_outcome('$id')"), 'applied|t', 'and they are remembered');
is($n->sql("SELECT previous->>'t' = $odd, length(current->>'t') FROM paxos_update_if('v', '{\"id\": 5}', jsonb_build_object('t', repeat('y', 1000000)), '{}')"), 't|1000000', 'before and after');
is($n->sql("UPDATE v SET t = $odd WHERE id = 5 RETURNING t = $odd"), 't', 'RETURNING');
is($n->sql("DELETE FROM v WHERE id = 5 RETURNING t = $odd"), 't', 'RETURNING of what is gone');
$c->same_everywhere("SELECT md5(string_agg(t, '' ORDER BY id)), (SELECT md5(string_agg(b, '' ORDER BY id)) FROM b) FROM v", 'every node has the same');
$c->await_equal;
done_testing;
