# A type or operator of an ordinary role is not used for a name in the trusted function of an index, even if it
# leads to no function of that role (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;

# The functions stand for those of an extension that does not qualify its names.
$_->sql(<<'END') for $c->nodes;
CREATE ROLE guest LOGIN;
CREATE SCHEMA geo;
GRANT ALL ON SCHEMA geo TO guest;
CREATE SEQUENCE geo.secret;
END
$_->sql('CREATE EXTENSION IF NOT EXISTS cube; CREATE EXTENSION IF NOT EXISTS earthdistance SCHEMA geo') for $c->nodes;
$_->sql(<<'END') for $c->nodes;
CREATE FUNCTION geo.declared(v varchar) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'DECLARE c cube := v; BEGIN RETURN 1; END';
CREATE FUNCTION geo.called(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN reverse(v); END';
CREATE FUNCTION geo.compared(v varchar) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.cube(v::float8) && public.cube(1)';
ALTER EXTENSION earthdistance ADD FUNCTION geo.declared;
ALTER EXTENSION earthdistance ADD FUNCTION geo.called;
ALTER EXTENSION earthdistance ADD FUNCTION geo.compared;
END

# And these are a superuser's.
$n1->sql("SET paxos.ddl = 'all'; $_")
  for q{CREATE FUNCTION geo.own_declared(v varchar) RETURNS int IMMUTABLE LANGUAGE plpgsql SET search_path = geo, public AS 'DECLARE c cube := v; BEGIN RETURN 1; END'},
  q{CREATE FUNCTION geo.own_called(v varchar) RETURNS text IMMUTABLE LANGUAGE sql SET search_path = geo, public AS 'SELECT lower(v)::text'},
  q{CREATE FUNCTION geo.own_compared(v varchar) RETURNS bool IMMUTABLE LANGUAGE sql SET search_path = geo, public AS 'SELECT cube(v::float8) <@ cube(1)'};

my $check = q{CHECK (nextval('geo.secret') > 0)};
for (
	[ 'declared', 'DOMAIN geo.cube', "AS text $check" ],
	[ 'called', 'DOMAIN geo.reverse', "AS varchar $check" ],
	[ 'compared', 'OPERATOR geo.&&', '(LEFTARG = cube, RIGHTARG = cube, FUNCTION = cube_ne)', '(cube, cube)' ],
	[ 'own_declared', 'DOMAIN geo.cube', "AS text $check" ],
	[ 'own_called', 'DOMAIN geo.lower', "AS varchar $check" ],
	[ 'own_compared', 'OPERATOR geo.<@', '(LEFTARG = cube, RIGHTARG = cube, FUNCTION = cube_ne)', '(cube, cube)' ])
{
	my ($function, $object, $definition, $arguments) = @$_;
	$n1->sql($_) for "CREATE TABLE $function (id int PRIMARY KEY, v varchar) USING paxos", "CREATE INDEX ON $function (geo.$function(v))";
	$c->await_equal;
	$n2->sql("CREATE $object $definition", user => 'guest');
	$n1->sql("INSERT INTO $function VALUES (3, '1')");
	$n2->poll_sql("SET paxos.read_consistency = local; SELECT stuck OR EXISTS (SELECT FROM $function WHERE id = 3) FROM paxos.status");
	like($n2->sql('SELECT stuck_why FROM paxos.status'), qr/cannot use .* of an ordinary role/, "$function: the apply worker does not use $object");
	is($n2->sql('SELECT is_called FROM geo.secret'), 'f', 'and has evaluated no constraint');
	$n2->fails("SELECT geo.$function('1')", '42501', qr/ordinary role/, 'nor does a session');
	$n2->sql('ALTER SEQUENCE geo.secret RESTART');
	$n2->sql("DROP $object " . ($arguments // ''), user => 'guest');
	$c->await_equal;
}

# A replicated one would be used at once, when the index is rebuilt as the table's owner.
$check = q{CHECK (VALUE <> '')};
$n1->fails("SET paxos.ddl = 'all'; CREATE DOMAIN geo.$_ AS varchar $check", '42501', qr/cannot use type $_ of an ordinary role/,
	"a replicated domain $_", user => 'guest')
  for qw(reverse lower);
$n1->sql('DROP TABLE declared, called, compared, own_compared');
$n1->fails("SET paxos.ddl = 'all'; CREATE DOMAIN geo.cube AS varchar $check", '42501', qr/cannot use type cube of an ordinary role/,
	'one that hides the type of a variable', user => 'guest');

# These capture nothing.
$n2->sql($_, user => 'guest') for 'CREATE DOMAIN geo.v AS int', 'CREATE OPERATOR geo.= (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq)';
$n1->sql("INSERT INTO $_ VALUES (4, '1')") for qw(own_declared own_called);
is($c->same_everywhere('SELECT count(*) FROM own_called WHERE id = 4', 'other objects'), 1, 'do not stop the node');

done_testing();
