# Each word of a function's body is looked up in all schemas, to see whether the function can reach a consensus table.
# What another role has created under such a name must not make the call fail.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_stack_depth = 200kB\n");
$c->await_leader;
my ($node) = $c->nodes;
$node->sql('CREATE ROLE app LOGIN; CREATE ROLE bank LOGIN');
$node->sql(q{CREATE FUNCTION balance() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'});

my $app = $node->session(user => 'app');
is( $app->query(<<'SQL'), '', 'a role creates a long chain of temporary functions');
SET check_function_bodies = off;
CREATE FUNCTION pg_temp."begin"() RETURNS int LANGUAGE sql AS 'f1';
DO $$BEGIN FOR i IN 1 .. 1500 LOOP
	EXECUTE format('CREATE FUNCTION pg_temp.f%s() RETURNS int LANGUAGE sql AS ''f%s''', i, i + 1);
END LOOP; END$$
SQL
is($node->try('SELECT balance()', user => 'bank')->{sqlstate}, '00000', 'another role still calls its function');

is( $app->query(<<'SQL'), '', 'it creates a function with three million words');
DROP FUNCTION pg_temp."begin"();
DO $$BEGIN
	EXECUTE format('CREATE FUNCTION pg_temp."begin"() RETURNS int LANGUAGE sql AS %L',
		(SELECT string_agg('w' || i, ' ') FROM generate_series(1, 3000000) i));
END$$
SQL
is($node->try('SET statement_timeout = 2000; SELECT balance()', user => 'bank')->{sqlstate},
	'00000', 'which the other role does not have to read');
done_testing();
