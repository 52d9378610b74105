# A superuser's DDL runs no code of another table's owner where PostgreSQL runs none (src/features/ddl/origin/rewrite.c, src/features/ddl/origin/table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql('CREATE ROLE app LOGIN; CREATE DATABASE plain; SELECT paxos_replicate_database()');
for my $db ('plain', $c->{database})
{
	my %in = (database => $db);
	$node->sql(<<'SQL', %in);
GRANT CREATE ON SCHEMA public TO app;
CREATE TABLE parent (at timestamptz);
CREATE TABLE child () INHERITS (parent);
ALTER TABLE child OWNER TO app;
ALTER TABLE parent ADD CONSTRAINT past CHECK (at <= now()) NO INHERIT NOT VALID;
SQL
	$node->sql(<<'SQL', %in, user => 'app');
CREATE FUNCTION tell(anyelement) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'runs as %', current_user; RETURN true; END$$;
INSERT INTO child VALUES (now());
ALTER TABLE child ADD CONSTRAINT past CHECK (tell(at)) NOT VALID, ADD CONSTRAINT other CHECK (false) NOT VALID;
CREATE DOMAIN d AS int CHECK (tell(VALUE));
SET paxos.ddl = tables; CREATE TABLE source (a int) USING heap; RESET paxos.ddl;
CREATE STATISTICS of_source ON (a > cardinality('{1}'::d[])) FROM source;
CREATE TABLE harmless (x int, a int, b text);
ALTER TABLE harmless DROP x;
CREATE STATISTICS of_harmless ON lower(b), a, (a + 1) FROM harmless;
SQL
	is($node->try("ALTER TABLE $_", %in)->{err}, '', "$db: $_")
	  for 'ONLY parent VALIDATE CONSTRAINT past', 'parent ADD CONSTRAINT other CHECK (at <= now()) NO INHERIT';
	$node->fails('ALTER TABLE parent ADD CHECK (at > now())', '23514', qr/child/, "$db: an inherited constraint is checked", %in);

	unlike($node->try('CREATE TABLE copy (LIKE source INCLUDING STATISTICS)', %in)->{err}, qr/runs as/, "$db: LIKE reads no constant");
	is($node->sql(q{CREATE TABLE alike (z int, LIKE harmless INCLUDING STATISTICS);
		SELECT pg_get_statisticsobjdef_expressions(oid) FROM pg_statistic_ext WHERE stxrelid = 'alike'::regclass}, %in),
		'{lower(b),"(a + 1)"}', "$db: and copies expressions");
}
done_testing;
