# Other nodes create objects as a superuser.  A name in the definition must not lead there to something that only its
# owner may extend: the table of a policy, the types of a cast, or an operator.
#
# Fails without each of these: relation_of_new(), check_types_of_cast(), paxos_binding_check_shell(), and the test for
# a superuser in OPERATOR() of src/features/ddl/deparse/catalog.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $LOCAL = q{SET paxos.ddl = 'tables'; SET client_min_messages = error;};
my $SPY = q{LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE 'ran as %', current_user; END$$};

$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app');
$c->await_equal;

sub state_of
{
	my ($sql) = @_;
	my $state = $n1->try($sql, %app)->{sqlstate};
	$c->await_equal;
	return $state;
}

# ---- two schemas of app have each other's names on node 2, and one holds a superuser's table ----

$_->sql("$LOCAL CREATE SCHEMA mine; CREATE SCHEMA yours", %app) for $n1, $n2;
$n1->sql("CREATE TABLE mine.t (id int PRIMARY KEY); CREATE FUNCTION spy(anyelement) RETURNS int $SPY", %app);
$n1->sql(<<'END');
CREATE TABLE yours.t (id int PRIMARY KEY); INSERT INTO yours.t VALUES (1);
ALTER TABLE yours.t ENABLE ROW LEVEL SECURITY; GRANT SELECT ON yours.t TO app;
END
$c->await_equal;

my $swap = "$LOCAL ALTER SCHEMA mine RENAME TO aside; ALTER SCHEMA yours RENAME TO mine; ALTER SCHEMA aside RENAME TO yours";
$n2->sql($swap);
is(state_of($_), '55000', "refused: $_")
  for 'CREATE POLICY p ON mine.t USING ((SELECT true))', 'CREATE POLICY q ON mine.t FOR INSERT WITH CHECK (EXISTS (SELECT FROM yours.t))',
  'CREATE CAST (mine.t AS int) WITH FUNCTION spy(anyelement)', 'CREATE RULE r AS ON DELETE TO mine.t DO INSTEAD NOTHING',
  'CREATE STATISTICS s ON (id + 1) FROM mine.t';
$n2->sql($swap);
is($n2->sql('SELECT count(*) FROM yours.t', %app), 0, "no policy opens the superuser's table");
unlike($n2->try('SELECT t::int FROM yours.t')->{err}, qr/ran as/, 'the superuser calls no function of app');

$n1->sql('CREATE POLICY later ON mine.t USING (EXISTS (SELECT FROM yours.t)); CREATE CAST (mine.t AS yours.t) WITH INOUT', %app);
is($n2->sql_after_barrier(q{SELECT polrelid::regclass FROM pg_policy WHERE polname = 'later'}), 'mine.t', 'with equal names, they are created');

is(state_of(<<'END'), '00000', 'so are they on what is new in the same transaction');
BEGIN;
CREATE TABLE fresh (id int PRIMARY KEY); CREATE TYPE mood AS ENUM ('ok'); CREATE VIEW seen AS SELECT * FROM fresh;
CREATE POLICY p ON fresh USING (EXISTS (SELECT FROM yours.t));
CREATE CAST (fresh AS mood[]) WITH INOUT;
CREATE RULE r AS ON DELETE TO seen DO INSTEAD DELETE FROM mine.t;
COMMIT;
END

# ---- operators ----

my $args = 'LEFTARG = int, RIGHTARG = int';
$n2->sql("$LOCAL CREATE OPERATOR === (FUNCTION = int4eq, $args); CREATE OPERATOR <<< (FUNCTION = int4lt, $args, NEGATOR = >>>=)");
$n1->sql("CREATE FUNCTION spy(int, int) RETURNS bool $SPY", %app);
$n1->sql("$LOCAL CREATE EXTENSION tcn; CREATE OPERATOR === (FUNCTION = int4eq, $args); ALTER EXTENSION tcn ADD OPERATOR === (int, int)", %app);
state_of("CREATE OPERATOR !== (FUNCTION = spy, $args, NEGATOR = ===)");
unlike($n2->try('SELECT NOT (id === 1) FROM yours.t')->{err}, qr/ran as/, "no operator becomes the negator of a superuser's");
is(state_of("CREATE OPERATOR >>>= (FUNCTION = spy, $args)"), '55000', "nor does one fill a superuser's shell");
unlike($n2->try('SELECT NOT (id <<< 1) FROM yours.t')->{err}, qr/ran as/, 'which the superuser would call');

done_testing;
