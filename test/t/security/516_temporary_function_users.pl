# Nothing can depend on a consensus table by way of a temporary function.  DROP TABLE would cascade to it, and the node
# would wait for its lock (src/entry/hooks/dependents.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('CREATE ROLE app LOGIN');
$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
my $app = $n->session(user => 'app');
my $body = 'RETURNS int BEGIN ATOMIC SELECT 1 FROM t; END';
my $refused = qr/0A000: .* would depend on consensus table "t"/;

is($app->query("CREATE FUNCTION pg_temp.f() $body"), '', 'a temporary function can use the table');
like($app->query('CREATE TEMP TABLE first (i int DEFAULT pg_temp.f())'), $refused, 'but a default cannot use the function');
is($app->query('CREATE FUNCTION pg_temp.g() RETURNS int RETURN 1; CREATE TEMP TABLE mine (i int DEFAULT pg_temp.g())'),
	'', 'it can use another one');
like($app->query("CREATE OR REPLACE FUNCTION pg_temp.g() $body"), $refused, 'which then cannot come to use the table');

$app->query('BEGIN; LOCK mine');
is($n->try(q{SET statement_timeout = '10s'; DROP TABLE t})->{err}, '', 'the table can be dropped');

done_testing();
