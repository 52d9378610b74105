# A cascade in a sweeper runs more of the referencing table's code than its triggers: rules, and whatever the
# planner evaluates.  None of it gains the privileges of the referenced table's owner (leases/cascade.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# The hooks of a library that is loaded later wrap those of the sweeper.
my $c = PaxosCluster->new(nodes => 1, conf => "shared_preload_libraries = 'paxos_ext, pg_stat_statements, auto_explain'\n"
	. "pg_stat_statements.track = all\nauto_explain.log_min_duration = '1h'\nauto_explain.log_nested_statements = on\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('SELECT paxos_replicate_database()');
$n->sql(<<'SQL');
CREATE ROLE bob LOGIN;
GRANT CREATE ON SCHEMA public TO bob;
CREATE TABLE seen (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), what text);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	INSERT INTO public.seen (what) VALUES (current_user || ': ' || current_setting('search_path'));
	RETURN NULL;
END$$;
CREATE TABLE parent (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE);
CREATE TRIGGER note AFTER DELETE ON parent EXECUTE FUNCTION note();
GRANT INSERT ON paxos.session, seen TO bob;
GRANT INSERT, REFERENCES ON parent TO bob;
SQL
$n->sql(<<'SQL', user => 'bob');
CREATE FUNCTION set_path() RETURNS int IMMUTABLE LANGUAGE plpgsql
	AS $$BEGIN PERFORM set_config('search_path', 'public', false); RETURN NULL; END$$;
CREATE TABLE audit (id int PRIMARY KEY);
CREATE TRIGGER note AFTER INSERT ON audit FOR EACH ROW EXECUTE FUNCTION note();
SQL

# What the triggers have noted when a lease of bob's has ended, and a cascade has reached his table.
sub noted
{
	my ($definition, $action) = @_;
	$n->sql("CREATE TABLE child (id int PRIMARY KEY, p int REFERENCES parent ON DELETE $action); $definition", user => 'bob');
	$n->sql(<<'SQL', user => 'bob');
SELECT paxos_session_open('1h', session => 1);
INSERT INTO parent VALUES (1, 1);
INSERT INTO child (id, p) VALUES (1, 1);
SELECT paxos_session_close(1);
SQL
	$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
	my $seen = $n->sql('SELECT what FROM seen ORDER BY 1');
	$n->sql('DELETE FROM seen; DROP TABLE child');
	return $seen;
}

my $safe = 'pg_catalog, pg_temp';
my $rule = 'CREATE RULE r AS ON DELETE TO child DO ALSO';
is(noted("$rule WITH i AS (INSERT INTO audit VALUES (1)) SELECT", 'CASCADE'),
	"bob: pg_catalog, public, pg_temp\npostgres: $safe", 'a trigger that the WITH of a rule fires runs as the owner of its table');
is(noted("$rule WITH i AS (INSERT INTO audit VALUES (2)) DELETE FROM audit WHERE id = 1", 'CASCADE'),
	"bob: pg_catalog, public, pg_temp\npostgres: $safe", 'also if the rule itself changes rows');
is(noted("$rule SELECT set_config('search_path', 'public', false)", 'CASCADE'),
	"postgres: $safe", "a rule's setting does not reach the triggers of another owner");
is(noted('ALTER TABLE child ALTER p SET DEFAULT set_path()', 'SET DEFAULT'),
	"postgres: $safe", 'nor does that of a default which the planner evaluates');
done_testing;
