# A row that keeps an index from being built is deleted, and the index is created.  That must succeed
# on every node, including one where an old snapshot can still see the row (src/features/indexes/build.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n, undef, $reader) = $c->nodes;

my $incompressible = q{(SELECT string_agg(md5(i::text), '') FROM generate_series(1, 1000) i)};
my %ddl = (
	expression => 'CREATE INDEX ON expression ((100 / n))',
	predicate => 'CREATE INDEX ON predicate (n) WHERE 100 / n > 0',
	hash => 'CREATE INDEX ON hash USING hash ((100 / n))',
	harmless => 'CREATE INDEX ON harmless (n)',
	wide => 'CREATE INDEX ON wide (t)',
	unique_key => 'ALTER TABLE unique_key ADD UNIQUE (t)',
	in_block => 'BEGIN; CREATE INDEX ON in_block (t); COMMIT');
for my $table (sort keys %ddl)
{
	$n->sql("CREATE TABLE $table (id int PRIMARY KEY, n int, t text) USING paxos;
		INSERT INTO $table VALUES (1, 0, $incompressible), (2, 1, 'kept'), (3, 2, 'deleted')");
}
$c->await_equal;
my $old = $reader->session;
$old->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$n->sql("DELETE FROM $_ WHERE id <> 2") for sort keys %ddl;
$n->sql("SELECT paxos_kv_put('later', '1')");

for my $table (sort keys %ddl)
{
	$n->sql($ddl{$table});
	is($c->same_everywhere("SELECT count(*) FROM pg_index WHERE indrelid = '$table'::regclass", "$table: all nodes agree"),
		2, "$table: the index is there");
}

my $lookup = q{SET enable_seqscan = off; SELECT id FROM wide WHERE t = };
is($old->query("$lookup 'deleted'"), 3, 'the old snapshot still finds a deleted row');
is($old->query(q{SELECT id FROM harmless WHERE n = 2}), 3, 'also through an index that had no trouble with dead rows');
like($old->query(q{EXPLAIN SELECT id FROM harmless WHERE n = 2}), qr/harmless_n_idx/, 'which it can use');
like(
	$n->sql(q{SET enable_seqscan = off; BEGIN; DELETE FROM harmless; CREATE UNIQUE INDEX at_once ON harmless (t);
		EXPLAIN SELECT id FROM harmless WHERE t = 'kept'; COMMIT}),
	qr/at_once/, 'so can the transaction that has deleted rows and built one');
$old->end;
is($reader->sql('SET enable_seqscan = off; SELECT id FROM hash WHERE 100 / n = 100'), 2, 'a second build starts afresh');
PaxosCluster::poll('a new snapshot uses the index', sub { $reader->sql($lookup =~ s/SELECT/EXPLAIN SELECT/r . q{'kept'}) =~ /wide_t_idx/ });
is($reader->sql("$lookup 'kept'"), 2, 'and a new one finds the live row through the index');

done_testing();
