# Event triggers fire for replicated DDL as on one server (src/features/ddl/origin/events.c), and on every node if they are
# enabled ALWAYS.
#
# Fails without each of these:
#	steps run as subcommands (paxos_ddl_process) ("reports what goes")
#	the slot fires them (paxos_drop_events_after) ("ALWAYS")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = my @n = $c->nodes;
$n1->sql(<<'END');
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
CREATE SCHEMA app AUTHORIZATION app;
CREATE FUNCTION dropped() RETURNS text LANGUAGE sql AS $$
	SELECT string_agg(object_identity, ' ' ORDER BY object_identity) FROM pg_event_trigger_dropped_objects() WHERE original OR normal $$;
CREATE FUNCTION report() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
	RAISE NOTICE 'fired: % % %', tg_event, tg_tag, current_user;
	IF tg_event <> 'sql_drop' THEN RETURN; END IF;
	RAISE NOTICE 'fired: %', public.dropped();
	IF public.dropped() LIKE '%precious%' THEN RAISE 'keep it'; END IF;
END $$;
END
$n1->sql(<<'END', user => 'app');
CREATE TABLE t (id serial PRIMARY KEY, v int);
CREATE INDEX i ON t (v);
CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1;
CREATE INDEX uses_f ON t (f(v));
CREATE VIEW v AS SELECT id FROM t;
CREATE POLICY p ON t USING (true);
CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
CREATE SEQUENCE q;
CREATE TABLE precious (id int);
CREATE TABLE brief (id int);
CREATE TABLE audited (id int);
CREATE TYPE mood AS ENUM ();
END
$n1->sql("CREATE EVENT TRIGGER on_$_ ON $_ EXECUTE FUNCTION report()") for qw(ddl_command_start ddl_command_end sql_drop);

for my $case (
	[ 'DROP INDEX i', 'app.i' ],
	[ 'DROP POLICY p ON t', 'p on app.t' ],
	[ 'DROP TRIGGER g ON t', 'g on app.t' ],
	[ 'DROP SEQUENCE q', 'app.q' ],
	[ 'DROP FUNCTION f CASCADE', 'app.f(integer) app.uses_f' ],
	[ 'DROP TABLE t CASCADE', 'app.t app.v' ],
	[ 'BEGIN; INSERT INTO brief VALUES (1); DROP TABLE brief; COMMIT', 'app.brief' ])
{
	my ($sql, $objects) = @$case;
	my ($tag) = $sql =~ /(DROP \w+)/;
	my $err = $n2->try("SET client_min_messages = notice; $sql", user => 'app')->{err};
	my $fired = join '|', $err =~ /(?:fired|ERROR): (.*)/g;
	like($fired, qr/^ddl_command_start $tag app\|sql_drop $tag app\|[^|]*\|ddl_command_end $tag app$/, "$sql fires each trigger once");
	ok(index($fired, $_) >= 0, "and reports what goes: $_") for $objects =~ /(app\.\S+)/g;
	is(scalar(() = $err =~ /NOTICE: .*drop cascades/g), 1, 'the notice comes once') if $sql =~ /CASCADE/;
}
$n3->fails("DROP $_", 'P0001', qr/keep it/, "a trigger can prevent DROP $_", user => 'app') for 'TABLE precious', 'SCHEMA app CASCADE';
is($c->same_everywhere(q{SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relnamespace = 'app'::regnamespace}, 'nodes agree'),
	'audited precious', 'and the rest is gone');

$n1->sql("DROP EVENT TRIGGER on_$_") for qw(ddl_command_start ddl_command_end sql_drop);

# The same statements are recorded in a replicated database, and in one without the extension.
my $recorder = <<'END';
CREATE SCHEMA s;
CREATE TABLE s.history (n serial PRIMARY KEY, what text);
CREATE FUNCTION s.record() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
	IF tg_event = 'ddl_command_end' THEN
		INSERT INTO s.history (what)
		SELECT concat(tg_tag, ': ', string_agg(DISTINCT object_identity, ' ')) FROM pg_event_trigger_ddl_commands();
		PERFORM pg_notify('ddl', tg_tag);
	ELSIF tg_event = 'sql_drop' THEN
		INSERT INTO s.history (what) SELECT object_identity FROM pg_event_trigger_dropped_objects() WHERE original ORDER BY 1;
	ELSIF tg_tag <> 'DROP INDEX' THEN -- CONCURRENTLY must be the first action of its transaction
		INSERT INTO s.history (what) VALUES (tg_tag);
	END IF;
END $$;
CREATE EVENT TRIGGER at_start ON ddl_command_start EXECUTE FUNCTION s.record();
CREATE EVENT TRIGGER at_drop ON sql_drop EXECUTE FUNCTION s.record();
CREATE EVENT TRIGGER at_end ON ddl_command_end EXECUTE FUNCTION s.record();
END
$n1->sql('CREATE DATABASE plain');
$n1->sql($recorder, @$_) for [], [ database => 'plain' ];
my $listener = $n3->session;
$listener->query('LISTEN ddl');
for my $sql (
	'CREATE TABLE s.a (id serial PRIMARY KEY, v int)', 'CREATE TABLE IF NOT EXISTS s.a ()',
	'BEGIN; ALTER TABLE s.a ADD w int; INSERT INTO s.a (v) VALUES (1); COMMIT', 'BEGIN; CREATE TABLE s.gone (); ROLLBACK',
	'ALTER TABLE s.a ADD r float DEFAULT random()', 'ALTER TABLE s.a DROP w', q{COMMENT ON TABLE s.a IS 'x'}, 'ALTER TABLE s.a RENAME v TO x',
	'CREATE INDEX CONCURRENTLY ON s.a (x)', 'DROP INDEX CONCURRENTLY s.a_x_idx', 'CREATE INDEX i ON s.a (x)', 'GRANT SELECT ON s.a TO app',
	'CREATE VIEW s.v AS TABLE s.a', 'CREATE MATERIALIZED VIEW s.m AS TABLE s.a', 'CREATE TABLE s.copy AS TABLE s.a',
	'CREATE TABLE s.p (id int) PARTITION BY LIST (id)', 'CREATE TABLE s.p1 PARTITION OF s.p DEFAULT', 'ALTER TABLE s.p DETACH PARTITION s.p1',
	q{CREATE TYPE s.e AS ENUM ('a')}, q{ALTER TYPE s.e ADD VALUE 'b'}, 'CREATE SEQUENCE s.q', 'ALTER SEQUENCE s.q INCREMENT 2',
	'CREATE FUNCTION s.f() RETURNS int RETURN 1', 'ALTER FUNCTION s.f OWNER TO app', 'DROP TABLE s.p, s.p1', 'DROP TYPE s.e',
	'DROP VIEW IF EXISTS s.missing', 'DROP VIEW s.v', 'CREATE SCHEMA z CREATE TABLE t (id int)', 'DROP TABLE z.t', 'DROP SCHEMA z')
{
	my $read = q{WITH h AS (DELETE FROM s.history RETURNING *) SELECT string_agg(what, '; ' ORDER BY n) FROM h};
	$n1->sql($sql, database => 'plain');
	$n2->sql($sql);
	is($n3->sql($read), $n1->sql($read, database => 'plain'), "the events of $sql");
}
is(scalar(() = $listener->query('SELECT') =~ /payload "CREATE VIEW"/g), 1, 'a notification reaches another node, once');
$n1->sql('DROP FUNCTION s.record CASCADE');

$_->sql('SET paxos.ddl = tables; CREATE TABLE audit (what text) USING heap; GRANT INSERT ON audit TO app') for @n;
$n1->sql(<<'END');
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO public.audit SELECT object_identity FROM pg_event_trigger_dropped_objects() WHERE original; END $$;
CREATE EVENT TRIGGER audit ON sql_drop EXECUTE FUNCTION audit();
ALTER EVENT TRIGGER audit ENABLE ALWAYS;
END
$n2->sql($_, user => 'app') for 'DROP TABLE audited', 'BEGIN; DROP TYPE mood; COMMIT';
is($c->same_everywhere(q{SELECT string_agg(what, ' ' ORDER BY what) FROM audit}, 'an audit table is equal on all nodes'),
	'app.audited app.mood', 'with ALWAYS, each node records each DROP once');
$n1->sql('DROP FUNCTION audit CASCADE');
$c->await_equal;

done_testing();
