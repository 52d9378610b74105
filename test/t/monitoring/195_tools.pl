# What others bring to a server with a node on it: publications of all its tables, and tools
# that know the heap by its number (docs/operations.md says what to do instead).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => 'wal_level = logical');
my $n = $c->node(1);
my $reader = PaxosCluster->new(nodes => 1, extension => 0)->node(1);
$n->sql("CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos; INSERT INTO t VALUES (1, 'one')");

# ---- publications --------------------------------------------------------------------------------

is($n->try("CREATE PUBLICATION tables FOR ALL TABLES")->{err}, '', 'a publication of all tables');
my $from = $n->conninfo;
$reader->sql("CREATE TABLE t (id int PRIMARY KEY, v text)");
$reader->sql("CREATE SUBSCRIPTION tables CONNECTION '$from' PUBLICATION tables");
$n->sql("INSERT INTO t VALUES (2, 'two')");
$reader->poll_sql("SELECT string_agg(v, ' ' ORDER BY id) FROM t", 'one two');
pass('its subscriber gets the rows there are and those that come');
$reader->sql("DROP SUBSCRIPTION tables");

# ---- tools -----------------------------------------------------------------------------------------

$n->sql("CREATE EXTENSION pgstattuple; CREATE EXTENSION amcheck");
$n->fails("SELECT $_", '0A000', qr/only heap AM is supported/, "$_ refuses a consensus table")
  for "pgstattuple('t')", "pgstattuple_approx('t')", "verify_heapam('t')";
is($n->sql("SELECT bt_index_check('t_pkey', true)"), '', 'its indexes can be checked');

done_testing;
