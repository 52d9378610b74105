# Some minor releases of PostgreSQL print the field of EXTRACT without quotes.  It never becomes part of a statement (src/features/ddl/bindings/reparse.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
my %guest = (user => 'guest');
my $TWO = q{EXTRACT('year FROM date ''2000-01-01'') + EXTRACT(year' FROM date '2000-01-01')};
$n->sql($_) for 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n->fails("CREATE TABLE old (id int CHECK (id > $TWO))", '22023', qr/not recognized/, 'a local table, which could be converted', %guest);

$n->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO guest', 'CREATE TABLE t (id int PRIMARY KEY)', 'ALTER TABLE t OWNER TO guest';
$n->fails($_, '22023', qr/not recognized/, $_, %guest)
  for "CREATE VIEW v AS SELECT $TWO", "CREATE FUNCTION f() RETURNS numeric RETURN $TWO", "CREATE FUNCTION f(v numeric DEFAULT $TWO) RETURNS int RETURN 1",
  "CREATE DOMAIN d AS numeric DEFAULT $TWO", "CREATE DOMAIN d AS numeric CHECK (VALUE > $TWO)", "CREATE TABLE u (id int DEFAULT $TWO)",
  "ALTER TABLE t ADD CHECK (1 > $TWO) NOT VALID", "CREATE POLICY p ON t USING (id > $TWO)",
  "CREATE RULE r AS ON DELETE TO t DO ALSO SELECT $TWO", "CREATE MATERIALIZED VIEW m AS SELECT CASE WHEN false THEN $TWO END WITH NO DATA",
  "CREATE INDEX ON t (id) WHERE id > 0 OR CASE WHEN false THEN $TWO > 0 END", "CREATE STATISTICS s ON (CASE WHEN false THEN $TWO ELSE id END) FROM t",
  "CREATE TABLE k (id int) PARTITION BY LIST ((CASE WHEN false THEN $TWO ELSE id END))", "ALTER TABLE t ALTER id TYPE int USING CASE WHEN false THEN $TWO ELSE id END",
  "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (NEW.id > $TWO) EXECUTE FUNCTION suppress_redundant_updates_trigger()";
$n->fails(q{CREATE TABLE early (id int DEFAULT EXTRACT('' FROM now()))}, '22023', qr/not recognized/, 'the check precedes any parsing of the printed text', %guest);
is($n->sql(q{CREATE VIEW v AS SELECT EXTRACT('YEAR' FROM date '2000-01-01') + EXTRACT(timezone_hour FROM timetz '1:00+2'); TABLE v}, %guest), 2002, 'a unit is accepted');

# A table that is older than the extension.
my $later = $c->add_server;
$later->start;
$later->sql("CREATE TABLE old (id int PRIMARY KEY CHECK (id > $TWO))");
$later->sql("CREATE TABLE counted (id int); CREATE STATISTICS s ON (id + $TWO) FROM counted");
$later->create_extension;
$later->sql(q{SELECT paxos_create_cluster(ARRAY['} . $later->member_conninfo . q{'])});
$later->fails($_, '22023', qr/not recognized.*used by constraint old_id_check/s, $_) for 'ALTER TABLE old SET ACCESS METHOD paxos', 'SELECT paxos_replicate_database()';

$later->sql('DROP TABLE old; CREATE FUNCTION costly() RETURNS int COST 1e100 RETURN 1');
$later->sql('SELECT paxos_replicate_new_objects()');
$later->fails('CREATE TABLE copied (LIKE counted INCLUDING ALL)', '22023', qr/not recognized/, 'LIKE with statistics');
$later->sql('SET paxos.ddl = tables; DROP TABLE counted');
like($later->sql('SELECT object FROM paxos_conversion_obstacles()'), qr/costly/, 'a definition that cannot be parsed is an obstacle');
$later->sql('SET paxos.ddl = tables; CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq, NEGATOR = !==)');
like($later->sql('SELECT object FROM paxos_conversion_obstacles()'), qr/operator public.!==/, '... and so is a shell operator');
done_testing();
