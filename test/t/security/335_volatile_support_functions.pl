# The functions of an operator class run like those of any index, even if they are not declared IMMUTABLE (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
GRANT CREATE ON SCHEMA public TO app;
CREATE FUNCTION weight(bigint) RETURNS bigint IMMUTABLE RETURN $1;
CREATE OPERATOR ### (RIGHTARG = bigint, FUNCTION = weight);
CREATE FUNCTION loud(int) RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'runs as %', current_user; RETURN $1; END$$;
SQL

# Does the other node apply the rows?
sub follows
{
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	$n2->poll_sql("SELECT applied >= $applied OR stuck_why IS NOT NULL FROM paxos.status");
	return $n2->sql("SELECT applied >= $applied FROM paxos.status") eq 't';
}

sub create_table
{
	my ($name, $operator, $weight) = @_;
	$n1->sql($_) for split /\n/, <<"SQL";
CREATE FUNCTION ${name}_cmp(a int, b int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN btint8cmp($weight(a), $weight(b)); END'
CREATE FUNCTION ${name}_eq(a int, b int) RETURNS boolean LANGUAGE sql AS 'SELECT int8eq($weight(a), $weight(b))'
CREATE OPERATOR $operator (LEFTARG = int, RIGHTARG = int, FUNCTION = ${name}_eq, COMMUTATOR = $operator)
CREATE OPERATOR CLASS ${name}_ops FOR TYPE int USING btree AS OPERATOR 1 <, OPERATOR 3 $operator, FUNCTION 1 ${name}_cmp(int, int)
CREATE TABLE $name (id int PRIMARY KEY, v int, EXCLUDE (v ${name}_ops WITH $operator))
SQL
	return $c->await_equal;
}

create_table('qualified', '===', 'OPERATOR(public.###)');
$n2->sql('SET paxos.ddl = tables; CREATE OPERATOR ### (RIGHTARG = int, FUNCTION = loud)', user => 'app');
$n1->sql('INSERT INTO qualified VALUES (1, 1), (2, 2)');
ok(!follows(), "a node stops at an ordinary role's local operator");
unlike($n2->log_since(0), qr/runs as postgres/, '... without calling it');
$n2->sql('SET paxos.read_consistency = local; SET paxos.ddl = tables; DROP OPERATOR ### (NONE, int)');
$c->await_equal;

create_table('unqualified', '====', 'weight');
$n1->sql('INSERT INTO unqualified VALUES (1, 1), (2, 2)');
ok(follows(), 'the functions have their search path on other nodes');
$n1->fails(q{SET search_path = ''; INSERT INTO public.unqualified VALUES (3, 2)}, '23P01', qr/exclusion/, '... and in a session');
$n1->sql('ALTER FUNCTION unqualified_eq IMMUTABLE');
$n1->fails(q{SET search_path = ''; INSERT INTO public.unqualified VALUES (3, 2)}, '23P01', qr/exclusion/, '... also an immutable operator');
done_testing;
