# A key that a GiST or SP-GiST index could not combine with others is rejected on its origin (src/features/indexes/spatial_key.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my $HUGE = q{'(-1e200,-1e200),(1e200,1e200)'};
my $REJECTED = qr/key is out of range for index/;

$n1->sql("CREATE TABLE old (v box); CREATE INDEX ON old USING gist (v); INSERT INTO old VALUES ($HUGE)");
like($n1->try('ALTER TABLE old SET ACCESS METHOD paxos')->{err}, $REJECTED, 'a table with such a row is not converted');
$n1->sql($_) for 'DROP TABLE old', 'SELECT paxos_replicate_database()', 'CREATE EXTENSION btree_gist', 'CREATE EXTENSION pg_trgm', 'CREATE EXTENSION ltree',
  'CREATE TYPE words AS RANGE (subtype = text)';

sub noise { return $n1->sql("SELECT left(string_agg(md5(i::text), ''), $_[0]) FROM generate_series(1, 200) i") }

# The type, the index, a value that is rejected, and the most extreme ones that are not.
for (
	[ box => 'gist (v)', '(-1e200,-1e200),(1e200,1e200)', '(-1e150,-1e150),(1e150,1e150)', '(0,0),(1e-145,1e-145)', '(0,0),(Infinity,Infinity)' ],
	[ box => 'gist (v)', '(0,0),(1e-200,1e-200)' ],
	[ polygon => 'gist (v)', '((0,0),(1,1),(1e200,0))', '((0,0),(1,1),(1e150,0))' ],
	[ circle => 'gist (v)', '<(0,0),1e200>', '<(0,0),1e150>' ],
	[ point => 'spgist (v)', '(NaN,0)', '(1e300,0)' ],
	[ nummultirange => 'gist (v)', '{[0,' . 9 x 5000 . ']}', '{' . join(',', map { "[$_,$_]" } 1 .. 200) . '}', '{}' ],
	[ words => 'spgist (v)', '[' . noise(5000) . ',)', '[' . noise(1700) . ',)' ],
	[ text => 'gist (v)', noise(5000), noise(1700) ],
	[ ltree => 'gist (v)', join('.', (noise(100)) x 30), join('.', (noise(100)) x 10) ],
	[ text => 'gist (v gist_trgm_ops)', undef, noise(2500) ])
{
	my ($type, $index, $bad, @good) = @$_;
	$n1->sql("CREATE TABLE t (id serial PRIMARY KEY, v $type); CREATE INDEX ON t USING $index");
	like($n1->try($_)->{err}, $REJECTED, "$type, $index: " . substr($_, 0, 6))
	  for defined $bad ? ("INSERT INTO t (v) VALUES ('$bad')", "BEGIN; INSERT INTO t (v) VALUES ('$bad'); COMMIT") : ();
	is($n1->try("INSERT INTO t (v) SELECT unnest(ARRAY['" . join(q{', '}, @good) . "']::$type\[]) FROM generate_series(1, 200)")->{err}, '', '... takes the others')
	  if @good;
	$n1->sql('DROP TABLE t');
}

$n1->sql("CREATE TABLE later (id int PRIMARY KEY, v box, w box); INSERT INTO later VALUES (1, $HUGE); CREATE INDEX ON later USING gist (w)");
like($n1->try($_)->{err}, $REJECTED, $_)
  for 'CREATE INDEX ON later USING gist (v)', 'BEGIN; CREATE INDEX ON later USING gist (v); COMMIT', 'CREATE INDEX CONCURRENTLY ON later USING gist (v)',
  'UPDATE later SET w = v WHERE id = 1', 'ALTER TABLE later ALTER w TYPE box USING v';
$c->await_equal;
unlike($_->log_since(0), qr/is stuck|loaded a snapshot/, 'no node has needed help') for $n1, $n2;

done_testing;
