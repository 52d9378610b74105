# Local objects do not make a statement do more on one node than on the others (src/features/ddl/apply/definition.c, object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
for my $node ($c->nodes)
{
	$node->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; CREATE SCHEMA app AUTHORIZATION app');
	$node->sql('CREATE SCHEMA s; CREATE EXTENSION citext', user => 'app');
}
$n1->sql($_) for 'CREATE TABLE s.other (id int PRIMARY KEY, c app.citext) USING paxos', q{INSERT INTO s.other VALUES (1, 'kept')};
$n1->sql('CREATE TABLE t (a int, b int) USING paxos', user => 'app');

# The first cascade would reach a column of the other table, and the second all of it.
for my $case (['a', ''], ['b', 'ALTER EXTENSION citext ADD SCHEMA s'])
{
	my ($column, $more) = @$case;
	$n1->sql("SET paxos.ddl = 'all'; CREATE VIEW v AS SELECT $column FROM t", user => 'app');
	$c->await_equal;
	$n2->sql("CREATE FUNCTION f(v) RETURNS int RETURN 1; ALTER EXTENSION citext ADD FUNCTION f; $more", user => 'app');
	$n1->sql("ALTER TABLE t DROP $column CASCADE", user => 'app');
	$n2->poll_sql(q{SELECT stuck_why ~ 'would drop extension "citext"' FROM paxos.status});
	$n2->sql('ALTER EXTENSION citext DROP FUNCTION app.f');
	$c->await_equal;
	is($n2->sql(q{SELECT o, to_regclass('app.v') FROM s.other o}), '(1,kept)|', "the hint frees the node, which drops only the view of $column");
}

$n2->sql('CREATE VIEW w AS SELECT 1 a; ALTER VIEW w ALTER a SET DEFAULT 7');
is($n1->try(q{SET paxos.ddl = 'all'; CREATE OR REPLACE VIEW w AS SELECT 1 a})->{sqlstate}, '55000', 'a local view with a default is not replaced');

done_testing;
