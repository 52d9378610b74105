# What names an index or a sequence of a consensus table counts as a user of the table (src/features/ddl/catalog/object_use.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql('CREATE TABLE other (a int)', %app);

my $round = 0;
for my $definition ('VIEW NAME AS SELECT PART', 'POLICY NAME ON other USING (PART IS NULL)')
{
	for my $part (qw(pkey b_idx a_seq))
	{
		my $t = 't' . ++$round;
		$n1->sql($_, %app)
		  for "CREATE TABLE $t (a serial PRIMARY KEY, b int); CREATE INDEX ON $t (b)",
		  'CREATE ' . $definition =~ s/NAME/uses_$t/r =~ s/PART/'${t}_$part'::regclass/r;
		is($n1->try("SET paxos.ddl = tables; ALTER TABLE $t SET ACCESS METHOD heap", %app)->{sqlstate}, '2BP01', "the table does not become local: $definition, $part");
	}
}

$n1->sql($_, %app)
  for 'CREATE TABLE p (a int PRIMARY KEY) PARTITION BY LIST (a)', q{CREATE VIEW uses_p AS SELECT 'p_pkey'::regclass},
  'SET paxos.ddl = tables; CREATE TABLE mine (a int NOT NULL) USING heap; RESET paxos.ddl';
is($n1->try('ALTER TABLE p ATTACH PARTITION mine DEFAULT', %app)->{sqlstate}, '2BP01', 'nor does a partitioned one, which would drop the view');

# Each node can drop its copy of a local table, so the copy must not stand in the way of DDL on a consensus table.
$n1->sql('CREATE TABLE drawn (a serial, b int); CREATE SEQUENCE owned OWNED BY drawn.b', %app);
for my $sequence (qw(drawn_a_seq owned))
{
	my $t = 't' . ++$round;
	$n1->sql("CREATE TABLE $t (a int DEFAULT nextval('$sequence'), b serial PRIMARY KEY)", %app);
	is($n1->try("SET paxos.ddl = tables; ALTER TABLE $t SET ACCESS METHOD heap", %app)->{sqlstate}, '2BP01', "nor does one that draws from $sequence");
	$n1->sql($_, %app) for "ALTER TABLE $t ALTER a DROP DEFAULT", "SET paxos.ddl = tables; ALTER TABLE $t SET ACCESS METHOD heap";
	$_->sql_after_barrier("DROP TABLE $t") for $n1, $n2;
}

# Node 2 tries its statement before it has applied the view.
my $late = $n2->session(%app);
$late->query('SET paxos.row_locks = local; SET paxos.read_consistency = local');
for my $sql ('DROP TABLE NAME', 'SET paxos.ddl = tables; ALTER TABLE NAME SET ACCESS METHOD heap')
{
	my $t = 't' . ++$round;
	$n1->sql("CREATE TABLE $t (a int PRIMARY KEY)", %app);
	$c->await_equal;
	my $view = "SET paxos.row_locks = local; CREATE VIEW uses_$t AS SELECT '${t}_pkey'::regclass";
	like($n2->overtaken($late, $sql =~ s/NAME/$t/r, sub { $n1->sql($view, %app) }), qr/2BP01/, "$sql fails after a concurrent CREATE VIEW");
}

PaxosSchema::resync($c, $n2);
is(PaxosSchema::differences($n2, [$n1]), '', 'a snapshot can be loaded');

done_testing;
