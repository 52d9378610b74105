# PostgreSQL refuses some changes of a table whose row type is in use.  A local user must not make the command fail on
# its node alone (src/features/ddl/apply/alter.c, src/features/ddl/apply/temporary.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql($_)
  for 'CREATE ROLE bob LOGIN', 'GRANT CREATE ON SCHEMA public TO bob', 'CREATE TABLE t (k int PRIMARY KEY, a int)',
  'CREATE VIEW v AS SELECT t FROM t';
$c->await_equal;
my $columns = q{SELECT string_agg(atttypid::regtype::text, ',' ORDER BY attnum) FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 1};
my $bob = $n2->session(user => 'bob');

# Node 2 either applies the statement, or waits for the repair.
sub applied
{
	my ($sql, $repair, $name) = @_;
	my $from = $n2->log_size;
	$n1->sql($sql);
	my $slot = $n1->sql('SELECT applied FROM paxos.status');
	PaxosCluster::poll('node 2 stops or catches up', sub {
		return $n2->sql("SELECT applied >= $slot FROM paxos.status") eq 't'
		  || join('', $n2->log_since($from)) =~ /of this node uses the row type/;
	});
	$bob->query($repair);
	return is($n2->sql_after_barrier($columns), $n1->sql($columns), $name);
}

is($bob->query('CREATE TEMP VIEW mine AS SELECT NULL::t IS NULL'), '', 'a temporary view names the row type');
$n1->sql('ALTER TABLE t ALTER a TYPE numeric');
is($n2->sql_after_barrier($columns), 'numeric', 'and gives way');

is($bob->query('CREATE FUNCTION pg_temp.f() RETURNS bool RETURN NULL::t IS NULL'), '', 'a temporary function names it');
$bob->query(q{CREATE FUNCTION pg_temp.g(t) RETURNS int LANGUAGE sql AS 'SELECT $1.k'});
$n1->sql('ALTER TABLE t ALTER a TYPE bigint');
is($n2->sql_after_barrier($columns), 'bigint', 'and gives way, too');
is($bob->query('SELECT pg_temp.g((1, 2))'), 1, 'one that merely takes a row stays');

is($bob->query('SET paxos.ddl = tables; CREATE TABLE l (v v) USING heap'), '', 'a local table stores rows through a view');
$n1->sql('ALTER TABLE t ADD b text');
is($n2->sql_after_barrier($columns), 'bigint,text', 'which does not hold up a column without a default');
applied('ALTER TABLE t ADD c int DEFAULT 1', 'DROP TABLE l', 'the nodes agree on one with a default');
done_testing;
