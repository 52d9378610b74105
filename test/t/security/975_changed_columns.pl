# A change of columns cannot leave a definition that a joining node would fail to create (src/features/ddl/bindings/loadable.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my %app = (user => 'app');
my $c = PaxosCluster->new(nodes => 2);
my $n1 = $c->node(1);
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');

$n1->sql($_, %app) for split /;\n/, <<'END';
CREATE TABLE parent (a int);
CREATE TABLE sorted () INHERITS (parent);
CREATE VIEW whole AS SELECT sorted AS r FROM sorted;
CREATE VIEW counted AS SELECT count(DISTINCT r) FROM whole;
CREATE TABLE u (a int);
CREATE VIEW grouped AS SELECT a FROM u;
CREATE VIEW united AS SELECT (g).a FROM (SELECT g FROM grouped g UNION SELECT g FROM grouped g) x;
CREATE TABLE ruled (a int, b int);
CREATE RULE r AS ON INSERT TO ruled DO INSTEAD INSERT INTO u VALUES (NEW.a) RETURNING a, 1;
CREATE VIEW v AS SELECT a FROM u;
CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO u VALUES (NEW.a) RETURNING a;
CREATE TABLE orders (a int);
CREATE FUNCTION orders(x int) RETURNS int RETURN (SELECT a + x FROM orders);
CREATE FUNCTION other(a int) RETURNS int RETURN (SELECT count(*) FROM orders WHERE a = $1);
CREATE FUNCTION renamed(a int) RETURNS int RETURN (SELECT count(*) FROM ruled WHERE a = $1);
CREATE VIEW shown AS SELECT 1 AS a;
CREATE FUNCTION shown(x int) RETURNS int RETURN (SELECT a + x FROM shown);
CREATE TYPE c AS (a int);
CREATE TABLE measured (a c, b int);
CREATE STATISTICS s ON a, b FROM measured;
CREATE PROCEDURE q(a int, OUT b int) LANGUAGE sql AS 'SELECT 1';
CREATE PROCEDURE p(a int, b int) LANGUAGE sql AS 'SELECT 1';
CREATE TABLE watched (a int);
CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER g BEFORE UPDATE ON watched FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION f();
END

for my $sql ('ALTER TABLE sorted ADD j json', 'ALTER TABLE parent ADD j json', 'CREATE OR REPLACE VIEW grouped AS SELECT a, NULL::json AS j FROM u',
	'ALTER TABLE ruled ADD c int', 'ALTER TABLE ruled DROP b', 'ALTER TABLE ruled ALTER b TYPE bigint', 'CREATE OR REPLACE VIEW v AS SELECT a, 1 AS b FROM u',
	'ALTER TABLE watched ADD b int GENERATED ALWAYS AS (a) STORED',
	'ALTER TABLE orders ADD x int', 'ALTER TABLE orders RENAME a TO x', 'ALTER TABLE orders RENAME TO other', 'ALTER VIEW shown RENAME a TO x',
	'CREATE FUNCTION u(a int) RETURNS int RETURN (SELECT count(*) FROM u WHERE a = $1)',
	'ALTER FUNCTION renamed RENAME TO ruled',
	'ALTER TYPE c ADD ATTRIBUTE j json', 'ALTER PROCEDURE q(IN int) RENAME TO p')
{
	for ($sql, "BEGIN; $sql; COMMIT")
	{
		my $result = $n1->try($_, %app);
		like("$result->{sqlstate} $result->{err}", qr/^0A000 .*A node that joins/s, "rejected: $_");
	}
}

$n1->sql(q{CREATE DOMAIN required AS int NOT NULL; CREATE VIEW one AS SELECT 1 AS a; CREATE VIEW constant AS SELECT ('(1)'::one)::text AS x}, %app);
is($n1->try('CREATE OR REPLACE VIEW one AS SELECT 1 AS a, 2::required AS b', %app)->{sqlstate}, '23502', 'a constant must remain readable');

# These leave the definitions valid.
$n1->sql($_, %app)
  for 'ALTER TABLE orders ADD y int', 'ALTER TABLE sorted RENAME TO still_sorted', 'ALTER VIEW whole RENAME r TO s', 'ALTER TYPE c ADD ATTRIBUTE b text',
  'ALTER TABLE parent ADD b text', 'ALTER TABLE watched ADD b int', 'ALTER TABLE u ADD j json', 'CREATE OR REPLACE VIEW grouped AS SELECT a, 1 AS b FROM u';

$n1->sql(<<'END', %app);
SET paxos.ddl = tables;
CREATE TABLE mine (a int) USING heap;
CREATE TRIGGER g BEFORE UPDATE ON mine FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION f();
ALTER TABLE mine ADD b int GENERATED ALWAYS AS (a) STORED;
END
is($n1->try('ALTER TABLE mine SET ACCESS METHOD paxos', %app)->{sqlstate}, '0A000', 'a local table with such a trigger is not converted');
$n1->sql('DROP TABLE mine', %app);

my $new = $c->add_server;
$new->start;
$new->create_extension;
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
PaxosSchema::await_snapshot($new, 0);
$c->await_equal;
is(PaxosSchema::differences($new, [$n1]), '', 'a node joins, with the same schema');

done_testing();
