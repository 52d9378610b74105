# A change of a type reaches the columns of local tables through other types.  A node that has such a table objects,
# instead of deciding by itself that the command has failed (src/features/ddl/apply/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %alice = (user => 'alice');
my %bob = (user => 'bob');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
$n1->sql($_, %alice)
  for 'CREATE DOMAIN inner_d AS int', 'CREATE DOMAIN outer_d AS inner_d', 'CREATE TABLE t (k int PRIMARY KEY, v inner_d)',
  'CREATE TYPE inner_t AS (a int)', 'CREATE TYPE outer_t AS (i inner_t)',
  'CREATE DOMAIN viewed_d AS int', 'CREATE TABLE u (k int PRIMARY KEY, v viewed_d)', 'CREATE VIEW v AS SELECT * FROM u';
$c->await_equal;
$n2->sql(<<'SQL', %bob);
SET paxos.ddl = tables;
CREATE TABLE of_domain (v outer_d) USING heap;
INSERT INTO of_domain VALUES (-1), (NULL);
CREATE TABLE of_type (v outer_t[]) USING heap;
CREATE TABLE of_view (v v) USING heap;
SQL

my $state = <<'SQL';
SELECT (SELECT count(*) FROM pg_constraint WHERE contypid IN ('inner_d'::regtype, 'viewed_d'::regtype) AND contype = 'c'),
	(SELECT typnotnull FROM pg_type WHERE oid = 'inner_d'::regtype),
	(SELECT atttypid::regtype FROM pg_attribute WHERE attrelid = 'inner_t'::regclass)
SQL
my @changes = (
	[ 'ALTER DOMAIN inner_d ADD CHECK (VALUE > 0)', 'of_domain' ],
	[ 'ALTER DOMAIN inner_d SET NOT NULL', 'of_domain' ],
	[ 'ALTER TYPE inner_t ALTER ATTRIBUTE a TYPE bigint', 'of_type' ],
	[ 'ALTER DOMAIN viewed_d ADD CHECK (VALUE > 0)', 'of_view' ]);
for (@changes)
{
	my ($sql, $table) = @$_;
	like($n1->try($sql, %alice)->{err}, qr/table (public\.)?$table of this node uses/, "$table is in the way of $sql");
	is($n2->sql_after_barrier($state), $n1->sql($state), 'the nodes agree');
}

$n2->sql('DROP TABLE of_domain, of_type, of_view', %bob);
is($n1->try($_->[0], %alice)->{err}, '', "without it: $_->[0]") for @changes;
is($n2->sql_after_barrier($state), '2|t|bigint', 'all have been applied');
done_testing;
