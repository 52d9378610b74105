# A node does not apply DDL, or compute the entries of an index, with a cast that only it has (src/features/ddl/bindings/binding.c,
# src/features/gate/index_function.c).  It waits until the cast is dropped.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $LOCAL = q{SET paxos.ddl = 'tables'};
$_->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest') for $c->nodes;
$n1->sql(qq{SET paxos.ddl = 'all'; $_}, %guest)
  for q{CREATE TYPE grade AS ENUM ('a', 'b')}, q{CREATE FUNCTION other(grade) RETURNS text IMMUTABLE RETURN 'z'};
$n1->sql(q{SET paxos.ddl = 'all'; CREATE FUNCTION masked(grade) RETURNS text IMMUTABLE RETURN '*'});
$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v grade, w grade, x grade) USING paxos', q{INSERT INTO t VALUES (1, 'a', 'a', 'a')};
$c->await_equal;

# Node 2 has a cast with this function while node 1 executes the statement.
sub with_cast
{
	my ($function, $sql) = @_;
	my $at = $n2->log_size;
	$n2->sql("$LOCAL; CREATE CAST (grade AS text) WITH FUNCTION $function AS ASSIGNMENT", %guest);
	$n1->sql("SET paxos.row_locks = local; $sql");
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	my $names_cast = sub { $n2->log_since($at) =~ /cast from \S*grade to text is local|Drop the cast/ };
	PaxosCluster::poll('node 2 to meet the command', sub { $names_cast->() || $n2->sql("SELECT applied >= $applied FROM paxos.status") eq 't' });
	ok($names_cast->(), "the node waits: $sql");
	$n2->sql("$LOCAL; SET paxos.read_consistency = local; DROP CAST (grade AS text)", %guest);
	$n2->sql_after_barrier('SELECT');
}

with_cast('masked', 'ALTER TABLE t ALTER w TYPE text');
$n1->sql('SELECT paxos_replicate_database()');
$n2->sql_after_barrier('SELECT');
with_cast('masked', 'ALTER TABLE t ALTER x TYPE text USING upper(x::text)');
is($n2->sql('SELECT w, x FROM t'), 'a|A', 'the rows are converted as on the origin');

with_cast('other', $_)
  for 'CREATE VIEW shown AS SELECT v::text FROM t', q{CREATE POLICY p ON t USING (v::text <> 'a')}, q{ALTER TABLE t ADD CHECK (v::text <> 'b')};
is($n2->sql(q{SELECT count(*) FROM pg_depend WHERE refobjid = 'other'::regproc}), 0, "no definition calls the cast's function");

$n1->sql($_)
  for q{CREATE FUNCTION label(v grade) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v::text; END'}, 'CREATE TABLE u (v grade)',
  'CREATE UNIQUE INDEX ON u (label(v))';
$n2->sql_after_barrier('SELECT');
with_cast('other', q{INSERT INTO u VALUES ('a')});
$n2->fails(q{INSERT INTO u VALUES ('a')}, '23505', qr/duplicate key/, 'the index has the values of the other nodes');
$c->await_equal;

done_testing();
