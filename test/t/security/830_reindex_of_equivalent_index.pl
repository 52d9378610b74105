# All nodes choose the same one of equivalent indexes, also after REINDEX CONCURRENTLY (src/features/indexes/reindex.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql(<<~'SQL', %app);
	CREATE TABLE t (a text, b text);
	CREATE UNIQUE INDEX key1 ON t (a, b);
	CREATE UNIQUE INDEX key2 ON t (b, a);
	CREATE INDEX lower1 ON t (lower(a));
	CREATE INDEX lower2 ON t (lower(a) DESC);
	CREATE INDEX other_expression ON t (lower(b));
	CREATE INDEX not_unique ON t (a, b);
	CREATE INDEX other_class ON t (a text_pattern_ops, b);
	CREATE UNIQUE INDEX with_predicate ON t (a, b) WHERE a > b;
	CREATE TABLE whole (LIKE t) PARTITION BY LIST (a);
	CREATE INDEX whole_lower ON whole (lower(a));
	SQL

is($n1->try("REINDEX INDEX CONCURRENTLY $_", %app)->{sqlstate}, '0A000', "rejected: $_") for qw(key1 lower1);
is($n1->sql('SELECT count(*) FROM pg_index WHERE NOT indisvalid'), 0, 'no invalid index is left');
$n1->sql("REINDEX INDEX CONCURRENTLY $_", %app) for qw(other_expression not_unique other_class with_predicate);
$n1->sql($_, %app) for 'REINDEX INDEX key1', 'REINDEX TABLE CONCURRENTLY t';

$n2->sql($_, %app)
  for 'CREATE TABLE child (a text, b text, FOREIGN KEY (a, b) REFERENCES t (a, b))', 'ALTER TABLE whole ATTACH PARTITION t DEFAULT';
$c->same_everywhere(q{SELECT conindid::regclass FROM pg_constraint WHERE conrelid = 'child'::regclass}, 'the index of a foreign key');
$c->same_everywhere(q{SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'whole_lower'::regclass}, 'the index of a partition');

$n2->sql('DROP INDEX CONCURRENTLY key2', %app);
$c->await_equal;
$n1->sql('REINDEX INDEX CONCURRENTLY key1', %app);

done_testing;
