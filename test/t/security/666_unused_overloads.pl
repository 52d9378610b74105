# Replicated text is not bound to an overload that the statement itself does not mean (src/features/ddl/bindings/unused_overloads.c, src/features/ddl/bindings/call.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $n, $m;
my $all = 'SET paxos.ddl = "all"; SET default_table_access_method = paxos;';
my $body = q{IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'};

$n->sql(<<"SQL");
$all
CREATE TYPE pair AS (a int, b int);
CREATE FUNCTION many(VARIADIC anyarray) RETURNS int $body;
CREATE FUNCTION length(int) RETURNS int $body;
CREATE FUNCTION positional(pair) RETURNS int $body;
CREATE FUNCTION named(p pair) RETURNS int $body;
CREATE VIEW calls AS SELECT positional(ROW(1, 2)), named(p => ROW(1, 2));
CREATE TABLE t (id int, z int CHECK (length(z) > 0));
SQL
like($n->try("$all CREATE FUNCTION $_(p record) RETURNS int $body", user => 'app')->{err}, qr/0A000.*would mean/s, "a ROW() has no cast in the text: $_")
  for qw(positional named);

$n->sql("$all CREATE FUNCTION many(int[]) RETURNS int $body; CREATE FUNCTION length(text) RETURNS int $body", user => 'app');
like($n->try('CREATE POLICY p ON t USING (many(id, 2) = 1)')->{err}, qr/0A000.*would mean/s, 'the calls of a new policy are checked');
my $callees = q{SELECT string_agg(DISTINCT refobjid::regprocedure::text, ' ') FROM pg_depend d JOIN pg_constraint c ON c.oid = objid
	WHERE refclassid = 'pg_proc'::regclass AND conrelid = };
is($n->sql("BEGIN; ALTER TABLE t ALTER z TYPE text; $callees 't'::regclass"), '', 'an overload that pg_catalog hides is not taken up');
is($n->try("$all $_")->{err}, '', "beside an overload, this works: $_")
  for 'ALTER TABLE t ALTER id TYPE bigint', 'CREATE INDEX ON t (length(z))', 'CREATE INDEX CONCURRENTLY ON t (length(z))',
  'CREATE VIEW lengths AS SELECT length(z) FROM t', 'CREATE TABLE u (LIKE t INCLUDING ALL)', 'ALTER FUNCTION length(int) COST 5',
  'CREATE TABLE l (z int DEFAULT length(1)) USING heap; ALTER TABLE l SET ACCESS METHOD paxos',
  q{BEGIN; CREATE VIEW theirs AS SELECT public.length(''::text); CREATE VIEW ours AS SELECT length(1); COMMIT};

$n->sql("$all CREATE TABLE theirs_too (id int, z int CHECK (length(z) > 0)); ALTER TABLE theirs_too OWNER TO app");
is($n->sql("BEGIN; ALTER TABLE theirs_too ALTER z TYPE text, ADD CHECK (length(id) > 0); $callees 'theirs_too'::regclass"), 'length(integer)',
	'nor in a table of its owner');

$n->sql("CREATE FUNCTION local_call(pair) RETURNS int $body; CREATE VIEW local_view AS SELECT local_call(ROW(1, 2))");
$n->sql("CREATE FUNCTION local_call(record) RETURNS int $body", user => 'app');
like($n->try('SELECT paxos_replicate_database()')->{err}, qr/0A000.*local_view/s, 'such a call is an obstacle to a conversion');
$n->sql('DROP FUNCTION local_call(record); CREATE VIEW of_app AS SELECT many(ARRAY[1])');
$n->sql("CREATE FUNCTION own() RETURNS int $body", user => 'app');

# The missing dependency stands for a capture that the origin does not foresee.
$n->sql(q{CREATE TABLE of_own (z int DEFAULT own()); DELETE FROM pg_depend WHERE refobjid = 'own'::regproc});
my $before = $m->log_size;
is($n->try('SELECT paxos_replicate_database()')->{sqlstate}, '55000', 'the other node compares the calls, too');
like($m->log_since($before), qr/would use function public.own\(\) on this node/, 'and logs the difference');
$n->sql('ALTER TABLE of_own ALTER z SET DEFAULT own()');
is($n->try('SELECT paxos_replicate_database()')->{err}, '', q{intended calls of another role's functions are converted});
is($m->sql_after_barrier('TABLE of_app'), 1, 'and the other node has them');

$n->sql(<<"SQL");
CREATE FUNCTION step(int, pair) RETURNS int $body;
CREATE AGGREGATE gather(pair) (sfunc = step, stype = int);
CREATE OPERATOR ### (rightarg = pair, function = positional);
CREATE FUNCTION any_row(record) RETURNS int $body;
CREATE VIEW more_calls AS SELECT gather(ROW(1, 2) ORDER BY 1), ### ROW(1, 2) AS n;
SQL
like($n->try($_, user => 'app')->{err}, qr/0A000.*more_calls/s, "a ROW() counts for $_")
  for "CREATE FUNCTION gather(record) RETURNS int $body", 'CREATE OPERATOR ### (rightarg = record, function = any_row)';

$n->sql(<<"SQL", user => 'app');
CREATE TYPE mood AS ENUM ('good');
CREATE FUNCTION number(mood) RETURNS int $body;
CREATE FUNCTION number(int) RETURNS int IMMUTABLE RETURN 1;
CREATE FUNCTION number(bigint) RETURNS int IMMUTABLE RETURN 1;
CREATE FUNCTION helper() RETURNS int LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION audit(int) RETURNS int $body;
CREATE TABLE of_app_too (id int);
SQL
$n->sql(<<"SQL");
CREATE TYPE single AS (a int);
CREATE DOMAIN of_type AS single CHECK (length((VALUE).a) > 0);
CREATE TABLE plain (a int, b int CHECK (abs(b) > 0), c int);
CREATE DOMAIN of_table AS plain CHECK (length((VALUE).a) > 0);
CREATE TABLE child (y int DEFAULT public.length(''::text)) INHERITS (u);
CREATE FUNCTION abs(mood) RETURNS int $body;
CREATE STATISTICS numbers ON (number(c)), b FROM plain;
CREATE TABLE audit (id int) PARTITION BY LIST (id);
CREATE TRIGGER audit AFTER INSERT ON audit FOR EACH ROW EXECUTE FUNCTION audit();
CREATE FUNCTION score(anyelement) RETURNS int $body;
CREATE TABLE scored (a int CHECK (score(a) > 0));
CREATE TABLE scored_too () INHERITS (scored);
SQL
like($n->try($_)->{err}, qr/0A000.*cannot change the functions/s, "a constraint of a domain counts: $_")
  for 'ALTER TYPE single ALTER ATTRIBUTE a TYPE text', 'ALTER TABLE plain ALTER a TYPE text';
is($n->sql("BEGIN; ALTER TABLE u ALTER z TYPE text; $callees 'child'::regclass"), '', 'so does that of a child');
is($n->sql("CREATE CAST (mood AS int) WITH FUNCTION number(mood) AS IMPLICIT; BEGIN; ALTER TABLE plain ALTER b TYPE mood USING NULL; $callees 'plain'::regclass"),
	'abs(mood)', 'an overload is preferred to an implicit cast, as in PostgreSQL');
is($n->try($_)->{err}, '', "this is no capture: $_") for 'ALTER TABLE plain ALTER c TYPE bigint', 'CREATE TABLE audited PARTITION OF audit DEFAULT',
  'BEGIN; ALTER TABLE scored DROP CONSTRAINT scored_a_check, ALTER a TYPE bigint, ADD CHECK (number(a) > 0)';

$n->sql(<<"SQL");
CREATE FUNCTION same(anycompatible, anycompatible) RETURNS int $body;
CREATE OPERATOR === (function = same, leftarg = anycompatible, rightarg = anycompatible);
CREATE TABLE shared (a int, b bigint) PARTITION BY LIST (a);
CREATE TABLE part_of_app PARTITION OF shared DEFAULT;
ALTER TABLE part_of_app OWNER TO app;
SQL
$n->sql(<<"SQL", user => 'app');
CREATE FUNCTION to_mood(bigint) RETURNS mood $body;
CREATE CAST (bigint AS mood) WITH FUNCTION to_mood AS IMPLICIT;
CREATE FUNCTION other(mood, bigint) RETURNS int $body;
CREATE OPERATOR === (function = other, leftarg = mood, rightarg = bigint);
ALTER TABLE part_of_app ADD CHECK ((to_mood(b) === b) = 1);
SQL
like($n->try('ALTER TABLE shared ADD CHECK ((a === b) = 1)')->{err}, qr/0A000.*Its operator/s, 'an operator counts even if a partition uses its overload');

my $admin = $n->session;
$admin->query('BEGIN; ALTER TABLE scored ALTER a TYPE text');
$m->sql("CREATE FUNCTION score(text) RETURNS int $body", user => 'app');
like($admin->query('COMMIT'), qr/40001/, 'an overload that precedes the commit is a conflict');
$admin->close;
like($n->try('ALTER TABLE scored ALTER a TYPE text')->{err}, qr/score\(text\) would capture a call/, 'and an older one is rejected');

$n->sql(<<'SQL');
CREATE SCHEMA AUTHORIZATION CURRENT_USER;
CREATE FUNCTION helper() RETURNS int RETURN 1;
CREATE FUNCTION public.helped() RETURNS int STABLE SET search_path = "$user", public LANGUAGE plpgsql AS 'BEGIN RETURN helper(); END';
SQL
is($n->try('SET search_path = public; ALTER TABLE of_app_too ADD z int DEFAULT helped()')->{err}, '', '"$user" in a default means the issuer in the trial');

$n->sql(<<'SQL');
SET search_path = public;
CREATE SCHEMA AUTHORIZATION app;
CREATE DOMAIN amount AS int;
CREATE FUNCTION declares() RETURNS int STABLE SET search_path = "$user", public LANGUAGE plpgsql AS 'DECLARE v amount := 1; BEGIN RETURN v; END';
CREATE FUNCTION reads() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM plain; END';
CREATE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.declares(); END';
SQL
$n->sql('CREATE DOMAIN app.amount AS int CHECK (public.helper() = 1)', user => 'app');
is($n->try("SET search_path = public; $_")->{err}, '', "no function is compiled as the owner: $_")
  for 'ALTER TABLE of_app_too ADD a int DEFAULT declares()', 'ALTER TABLE of_app_too ADD b int DEFAULT reads()',
  'SET paxos.ddl = tables; CREATE EVENT TRIGGER observe ON ddl_command_start EXECUTE FUNCTION observe(); ALTER EVENT TRIGGER observe ENABLE ALWAYS; ALTER TABLE of_app_too ADD c int';

done_testing;
