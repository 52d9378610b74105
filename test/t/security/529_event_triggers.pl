# An event trigger function that is not SECURITY DEFINER needs no safe search path in PostgreSQL, because it runs as the
# role that issues the DDL.  That must also hold while the extension acts as a superuser (src/features/gate/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
  'CREATE TABLE parent (id int PRIMARY KEY) USING paxos', 'GRANT REFERENCES ON parent TO app',
  'CREATE TABLE audit (tag text) USING heap', 'GRANT INSERT ON audit TO app', <<'END';
CREATE FUNCTION audit() RETURNS event_trigger SET search_path = public LANGUAGE plpgsql AS $$
BEGIN
	IF session_user = 'app' AND current_user <> 'app' THEN
		RAISE 'fired as %', current_user;
	END IF;
	RAISE WARNING 'audited';
	INSERT INTO audit VALUES (tg_tag);
END $$
END

# The temporary table hides the one that the trigger means.
my $app = $n->session(user => 'app');
is($app->query(<<'END'), '', 'the role prepares a function');
CREATE FUNCTION pg_temp.hook() RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	IF current_setting('session_replication_role') = 'replica' THEN
		RAISE 'ran with triggers disabled';
	END IF;
	IF current_setting('hook.command') <> '' THEN
		EXECUTE set_config('hook.last', current_setting('hook.command'), true) || set_config('hook.command', '', true);
	END IF;
	RETURN 0;
END $$;
CREATE TEMP TABLE hiding (tag text, n int DEFAULT pg_temp.hook());
SET hook.command = '';
SET paxos.local_writes = allow
END
$n->sql('CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit()');

sub fires_as_app
{
	my ($sql, $name) = @_;
	my $output = $app->query($sql);
	ok($output =~ /audited/ && $output !~ /ERROR/, $name) or diag($output);
}

fires_as_app('CREATE TABLE child (id int PRIMARY KEY REFERENCES parent) USING paxos', 'the trigger fires as the issuing role');

$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
fires_as_app('CREATE TABLE own (id int PRIMARY KEY) USING paxos', 'also if it is enabled ALWAYS');
fires_as_app('BEGIN; ALTER TABLE own ADD v int; CREATE INDEX ON own (v); COMMIT', 'and in a transaction');

$app->query('ALTER TABLE pg_temp.hiding RENAME TO audit');
like($app->query('CREATE TABLE refused (id int PRIMARY KEY) USING paxos'),
	qr/ERROR:  42501: cannot use temporary relation "audit"/, "the role's table is not used with the extension's settings");

$n->sql('ALTER EVENT TRIGGER audit ENABLE');
fires_as_app('CREATE TABLE plain (id int PRIMARY KEY) USING paxos', 'it can run with its own');
$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
like($app->query(q{SET hook.command = 'CREATE TEMP TABLE made ()'; CREATE TABLE tried (id int PRIMARY KEY) USING paxos}),
	qr/cannot execute CREATE TABLE in a function/, 'but the event trigger does not let it run DDL in a trial');

# The type cache keeps the subtype_diff function of a range type prepared.  A GiST index calls it.
$n->sql('ALTER EVENT TRIGGER audit DISABLE');
is($app->query(<<'END'), '', 'the role prepares a range type');
SET hook.command = '';
DROP TABLE pg_temp.audit;
CREATE FUNCTION pg_temp.diff(int, int) RETURNS float8 IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
	IF current_setting('hook.command') <> '' THEN
		EXECUTE set_config('hook.last', current_setting('hook.command'), true) || set_config('hook.command', '', true);
	END IF;
	RETURN 0;
END $$;
CREATE TYPE pg_temp.span AS RANGE (subtype = int, subtype_diff = pg_temp.diff);
ALTER FUNCTION pg_temp.diff VOLATILE;
CREATE TEMP TABLE audit (tag text, s pg_temp.span DEFAULT '[0,99999)');
CREATE INDEX ON audit USING gist (s);
INSERT INTO audit SELECT '', pg_temp.span(g, g + 1) FROM generate_series(1, 2000) g
END
$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
like($app->query(q{SET hook.command = 'CREATE TEMP TABLE made ()'; CREATE TABLE tried (id int PRIMARY KEY) USING paxos}),
	qr/cannot execute CREATE TABLE in a function/, 'a function that was prepared before the trial cannot run DDL either');

# A trigger that is enabled ALWAYS also fires with session_replication_role = replica.
$n->sql($_) for 'ALTER EVENT TRIGGER audit DISABLE', 'CREATE TABLE known (tag text PRIMARY KEY)', 'CREATE TABLE checked (tag text REFERENCES known)',
  'GRANT INSERT ON checked TO app';
is($app->query(<<'END'), '', 'the role prepares a rule');
SET hook.command = '';
CREATE RULE r AS ON INSERT TO pg_temp.audit WHERE current_setting('session_replication_role') = 'replica' DO INSERT INTO public.checked VALUES ('unknown');
ALTER TABLE pg_temp.audit ENABLE ALWAYS RULE r, DROP s
END
$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
like($app->query('BEGIN; CREATE TABLE ruled (id int PRIMARY KEY) USING paxos; COMMIT'), qr/ERROR:  42501: cannot use the rules of "audit"/,
	"the role's rule does not run with the extension's settings");
is($n->sql('SELECT count(*) FROM checked'), '0', 'so no row bypasses its foreign key');

# A function of a role that the session has left, which a trigger finds by its search path.
$n->sql($_) for 'ALTER EVENT TRIGGER audit DISABLE', 'CREATE ROLE team ROLE app', 'GRANT CREATE ON SCHEMA public TO team',
  q{CREATE OR REPLACE FUNCTION audit() RETURNS event_trigger SET search_path = public LANGUAGE plpgsql AS 'BEGIN PERFORM length(1); END'};
$app->query(q{ROLLBACK; CREATE FUNCTION public.length(int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 0; END'; SET ROLE team});
$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
like($app->query('BEGIN; CREATE TABLE left_role (id int PRIMARY KEY) USING paxos; COMMIT'), qr/ERROR:  42501: cannot execute function public.length/,
	"nor does the role's function, even after SET ROLE");

done_testing;
