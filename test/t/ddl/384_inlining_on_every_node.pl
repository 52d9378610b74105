# Neither an ordered sequence nor a local range type decides whether the function of an index is inlined
# (gate/inlining.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
my %app = (user => 'app');
my $delta = q{(val int, lastval int) RETURNS int LANGUAGE sql AS 'SELECT val - lastval'};
$n->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
  "CREATE FUNCTION trusted $delta", 'GRANT EXECUTE ON FUNCTION trusted TO app';
$n->sql($_, %app)
  for "CREATE FUNCTION delta $delta",
  q{CREATE FUNCTION diff(a float8, b float8) RETURNS float8 LANGUAGE sql IMMUTABLE AS 'SELECT a - b'},
  'CREATE TABLE reading (id int PRIMARY KEY, a int, b int)', 'INSERT INTO reading VALUES (1, 2, 3)';
$c->await_equal;

my $local = $m->session(%app);
is($local->query('CREATE TYPE pg_temp.span AS RANGE (subtype = float8, subtype_diff = diff)'),
	'', 'one node has a range type');
is($n->try($_, %app)->{err}, '', $_) for 'ALTER FUNCTION diff STABLE', 'CREATE INDEX ON reading (diff(a, b))';
my $slot = $n->sql('SELECT applied FROM paxos.status');
$m->poll_sql("SELECT stuck OR applied >= $slot FROM paxos.status");
is($m->sql('SELECT stuck FROM paxos.status'), 'f', 'that node creates the index, too') or die "the node is stuck\n";

# The type cache prepares its call while the function can be inlined.
is($local->query(<<'END'), '', 'a GiST index uses the range type');
CREATE TEMP TABLE spans (s pg_temp.span);
CREATE INDEX ON spans USING gist (s);
INSERT INTO spans SELECT pg_temp.span(g, g + 1) FROM generate_series(1, 500) g
END
$n->sql($_)
  for 'CREATE SCHEMA other', 'GRANT USAGE ON SCHEMA other TO app',
  q{CREATE FUNCTION other.fails(float8, float8) RETURNS float8 LANGUAGE sql IMMUTABLE RETURN $1 / 0},
  'CREATE OPERATOR other.- (LEFTARG = float8, RIGHTARG = float8, FUNCTION = other.fails)';
$c->await_equal;
is($local->query(q{SET search_path = other, pg_catalog; INSERT INTO spans VALUES ('[900,901)'); DISCARD TEMP}),
	'', 'its calls still have the fixed search path');

my $open = $n->session(%app);
is($open->query('BEGIN; CREATE INDEX ON reading (delta(a, b))'), '', 'a transaction creates an index');
$n->sql('CREATE SEQUENCE counter', %app);
is($open->query('COMMIT'), '', 'and commits after the first ordered sequence');
is($n->try($_, %app)->{err}, '', $_)
  for 'CREATE INDEX ON reading (trusted(a, b))', 'INSERT INTO reading VALUES (2, 2, 3)',
  'ALTER TABLE reading ADD c int', 'ALTER TABLE reading ALTER a TYPE smallint';
$n->sql(q{CREATE FUNCTION draw() RETURNS bigint LANGUAGE sql AS $$SELECT nextval('counter')$$});
$c->await_equal;
is(join(q{ }, map { $_->sql('SELECT draw()') } $n, $m), '1 2', 'a real call of nextval() is still replaced');

$m->sql('SELECT paxos_resync()');
$m->poll_sql(q{SELECT state = 'loaded' OR last_error !~ 'has a later state' FROM paxos.snapshot_progress});
is($m->sql('SELECT state, last_error FROM paxos.snapshot_progress'), 'loaded|', 'a node can load a snapshot');
done_testing;
