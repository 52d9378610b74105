# A query with xmin is searched for uses of a version as a transaction ID (row_version/row_version.c).  That must not keep
# its locks from the learner for good.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');

# Each level refers twice to the one below.
my $query = 'SELECT id AS x, xmin AS v FROM t';
$query = "SELECT x + x AS x, v FROM ($query OFFSET 0) s" for 1 .. 28;
my $began = PaxosCluster::now();
like($n->try("SET statement_timeout = '1s'; SELECT v FROM ($query OFFSET 0) s WHERE x > 0")->{sqlstate},
	qr/^(57014|0*)$/, 'the query succeeds or is canceled');
cmp_ok(PaxosCluster::now() - $began, '<', 10, 'without delay');

# The planner stops inlining where the argument makes the condition false.
$n->sql(<<'SQL');
CREATE FUNCTION depth(n int) RETURNS SETOF int STABLE LANGUAGE sql
	AS 'SELECT CASE WHEN n > 0 THEN (SELECT d + 1 FROM depth(n - 1) d) ELSE 0 END';
CREATE FUNCTION versions() RETURNS SETOF xid STABLE LANGUAGE sql AS 'SELECT xmin FROM t';
CREATE FUNCTION deep_version(n int) RETURNS SETOF xid STABLE LANGUAGE sql
	AS 'SELECT CASE WHEN n > 0 THEN (SELECT * FROM deep_version(n - 1)) ELSE (SELECT * FROM versions()) END';
INSERT INTO t VALUES (1);
SQL
is($n->try('SELECT * FROM depth(3)')->{out}, 3, 'the search ends in a recursive function');
is($n->try('SELECT * FROM deep_version(3)')->{out}, $n->sql('SELECT xmin FROM t'), 'and finds xmin there');
done_testing;
