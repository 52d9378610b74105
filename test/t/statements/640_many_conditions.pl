# No command has more conditions than its format can hold (src/features/keyed/plan.c, src/features/keyed/known.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;

# ---- a statement ----
$n->sql('CREATE TABLE counter (id int PRIMARY KEY, n int) USING paxos');
$n->sql('INSERT INTO counter VALUES (1, 0)');
for my $count (1600, 15000)
{
	my $conditions = join '', map { " AND n <> -$_" } 1 .. $count;
	my $before = $n->sql('SELECT n FROM counter');
	$n->try("UPDATE counter SET n = n + 1 WHERE id = 1$conditions");
	is($n->sql('SELECT n FROM counter'), $before + 1, "an UPDATE can have $count conditions");
}

# ---- a function, with comparisons whose outcomes are sent for each value ----
SKIP:
{
	skip 'no ICU', 2 if !PaxosCluster::has_icu();
	my $columns = join ', ', map { "c$_ text COLLATE root" } 1 .. 1400;
	$n->sql('SELECT paxos_replicate_database()');
	$n->sql($_) for q{CREATE COLLATION root (PROVIDER = icu, LOCALE = 'und')},
	  "CREATE TABLE wide (id int PRIMARY KEY, $columns)", 'INSERT INTO wide VALUES (1' . (q{, 'b'} x 1400) . ')';
	my $update = sub {
		return <<"SQL";
SELECT applied FROM paxos_update_if('wide', '{"id": 1}', '{"c1": "b"}', (
    SELECT jsonb_object_agg('c' || i || op, value) FROM generate_series(1, $_[0]) i,
    (VALUES ('', 'b'), (' =', 'b'), (' <>', 'a'), (' !=', 'a'), (' <', 'c'), (' <=', 'c'), (' >', 'a'), (' >=', 'a')) c(op, value)))
SQL
	};
	is($n->sql($update->(1200)), 't', 'a function takes as many conditions as fit');
	is($n->try($update->(1400))->{sqlstate}, '54000', '... and rejects more');
}
done_testing;
