# Code that runs when a session ends has the privileges and the settings of the owner of its table, and nothing
# of the extension's (leases/sweeper.c, leases/cascade.c, leases/removal.c).  Foreign keys use no casts of users.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "work_mem = 5MB\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql(q{CREATE ROLE alice; CREATE ROLE bob; GRANT ALL ON SCHEMA public TO alice, bob});
$n->sql(q{GRANT ALL ON paxos.session, paxos.lock TO alice, bob});
$n->sql(q{
	CREATE TABLE seen (what text, who text);
	GRANT ALL ON seen TO PUBLIC;
	CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		INSERT INTO public.seen VALUES (tg_table_name || ' ' || tg_name, current_user);
		RETURN CASE tg_op WHEN 'DELETE' THEN old ELSE new END;
	END$$});

sub as { my ($role, @sql) = @_; $n->sql("SET ROLE $role; $_") for @sql; return; }

# Runs the statements with a new session, closes it, and returns what triggers have noted when it is gone.
sub end_session
{
	my (@sql) = @_;
	my $id = $n->sql(q{SELECT paxos_session_open('1h')});
	$n->sql(s/SESSION/$id/gr) for @sql;
	$n->sql('TRUNCATE seen');
	$n->sql("SELECT paxos_session_close($id)");
	$n->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
	return $n->sql(q{SELECT string_agg(what || ': ' || who, E'\n' ORDER BY what, who) FROM seen});
}

sub triggers_on
{
	my ($table, $event) = @_;
	return (
		"CREATE TRIGGER after_row AFTER $event ON $table FOR EACH ROW EXECUTE FUNCTION note()",
		"CREATE TRIGGER after_statement AFTER $event ON $table REFERENCING OLD TABLE AS o EXECUTE FUNCTION note()",
		"CREATE TRIGGER before_row BEFORE $event ON $table FOR EACH ROW EXECUTE FUNCTION note()",
		"CREATE TRIGGER before_statement BEFORE $event ON $table EXECUTE FUNCTION note()",
		"CREATE CONSTRAINT TRIGGER deferred AFTER $event ON $table INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()");
}

sub fired_once
{
	my ($table, $role) = @_;
	return join "\n", map {"$table $_: $role"} qw(after_row after_statement before_row before_statement deferred);
}

# ---- Every kind of trigger, and cascades through tables of three owners
as('alice',
	'CREATE TABLE a (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
	triggers_on('a', 'DELETE'));
is(end_session('INSERT INTO a VALUES (1, SESSION)'), fired_once('a', 'alice'), 'each trigger fires once, as the owner');
is(end_session(), '', 'no trigger fires for a session without rows');

$n->sql('CREATE TABLE t1 (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
$n->sql('GRANT REFERENCES ON t1 TO bob');
as('bob',
	'CREATE TABLE t2 (id int PRIMARY KEY REFERENCES t1 ON DELETE CASCADE) USING paxos',
	'GRANT REFERENCES ON t2 TO alice', triggers_on('t2', 'DELETE'));
as('alice',
	'CREATE TABLE t3 (id int PRIMARY KEY, t2 int REFERENCES t2 ON DELETE SET DEFAULT) USING paxos',
	triggers_on('t3', 'UPDATE'));
my $chain = 'INSERT INTO t1 VALUES (1, SESSION); INSERT INTO t2 VALUES (1); INSERT INTO t3 VALUES (1, 1)';
is(end_session($chain), fired_once('t2', 'bob') . "\n" . fired_once('t3', 'alice'),
	"a cascade from a superuser's table fires triggers as the owner of each table");
is($n->sql('SELECT (SELECT count(*) FROM t2), t2 IS NULL FROM t3'), '0|t', 'and changes their rows');

as('bob', q{CREATE FUNCTION set_path() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		SET search_path = public; RETURN NULL; END$$},
	'CREATE TRIGGER set_path AFTER DELETE ON t2 FOR EACH ROW EXECUTE FUNCTION set_path()');
$n->sql(q{CREATE FUNCTION note_path() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	INSERT INTO public.seen VALUES ('path', current_setting('search_path')); RETURN NULL; END$$});
$n->sql('CREATE TRIGGER note_path AFTER DELETE ON t1 EXECUTE FUNCTION note_path()');
like(end_session('DELETE FROM t3', $chain), qr/^path: pg_catalog, pg_temp$/m,
	"a setting made by one owner's trigger does not reach the triggers of another");
$n->sql('DROP TABLE a, t3, t2, t1');

# ---- Partitions, policies and a domain
as('alice',
	q{SET paxos.ddl = 'all'; CREATE DOMAIN session_id AS bigint CHECK (VALUE > 0)},
	'CREATE TABLE p (id int PRIMARY KEY, s session_id) PARTITION BY RANGE (id) USING paxos',
	'CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10)',
	'ALTER TABLE p1 ADD FOREIGN KEY (s) REFERENCES paxos.session ON DELETE SET NULL',
	'ALTER TABLE p1 ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY',
	triggers_on('p1', 'UPDATE'));
is(end_session('INSERT INTO p VALUES (1, SESSION)'), fired_once('p1', 'alice'),
	'SET NULL in a partition whose rows row-level security hides from its owner');
$n->sql('DROP TABLE p');

# ---- What a trigger has, and what it cannot do
$n->sql(q{ALTER ROLE postgres SET work_mem = '7MB'; ALTER ROLE postgres SET app.secret = 'x';
	ALTER ROLE postgres SET allow_system_table_mods = on; ALTER ROLE alice SET temp_file_limit = '9MB'});
as('alice', q{CREATE FUNCTION probe() RETURNS trigger LANGUAGE plpgsql AS $$
	DECLARE
		attempt text;
	BEGIN
		INSERT INTO public.seen SELECT s, current_setting(s, true) FROM unnest(ARRAY['work_mem', 'app.secret',
			'allow_system_table_mods', 'temp_file_limit', 'is_superuser', 'session_authorization']) s;
		FOREACH attempt IN ARRAY ARRAY['RESET ROLE', 'SET SESSION AUTHORIZATION postgres', 'RESET SESSION AUTHORIZATION',
			'INSERT INTO paxos.lock VALUES (1, ''x'', 1, 1, 1, false, now(), NULL, 0)', 'DELETE FROM paxos.session']
		LOOP
			BEGIN
				EXECUTE attempt;
				INSERT INTO public.seen VALUES ('allowed', attempt);
			EXCEPTION WHEN insufficient_privilege THEN
			END;
		END LOOP;
		RETURN old;
	END$$},
	'CREATE TABLE a (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
	'CREATE TRIGGER probe BEFORE DELETE ON a FOR EACH ROW EXECUTE FUNCTION probe()');
is( end_session('INSERT INTO a VALUES (1, SESSION)'),
	join("\n", 'allow_system_table_mods: off', 'app.secret: ', 'is_superuser: off', 'session_authorization: alice',
		'temp_file_limit: 9MB', 'work_mem: 5MB'),
	"a trigger has its owner's settings, cannot become a superuser, and cannot write sessions or locks");
$n->sql('ALTER ROLE postgres RESET ALL');

# ---- Casts
as('alice', q{SET paxos.ddl = 'all'; CREATE TYPE e AS ENUM ('x')},
	q{CREATE FUNCTION e_to_int(e) RETURNS bigint LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 1; END'},
	'CREATE CAST (e AS bigint) WITH FUNCTION e_to_int(e) AS IMPLICIT',
	'CREATE TABLE parent (id bigint PRIMARY KEY) USING paxos',
	'CREATE TABLE child (id int PRIMARY KEY, k e, i int REFERENCES parent) USING paxos');
for my $sql (
	'CREATE TABLE no (k e PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
	'ALTER TABLE child ADD FOREIGN KEY (k) REFERENCES paxos.session ON DELETE CASCADE',
	'ALTER TABLE child ADD l e REFERENCES paxos.session ON DELETE CASCADE',
	'ALTER TABLE a ALTER s TYPE e USING NULL',
	'ALTER TABLE child ADD FOREIGN KEY (k) REFERENCES parent',
	'ALTER TABLE child ALTER i TYPE e USING NULL')
{
	$n->fails("SET ROLE alice; $sql", '0A000', qr/cannot use a user-defined cast/, $sql);
}
$n->fails('ALTER TABLE a ALTER s TYPE text', '42804', qr/cannot be implemented/, 'without a cast, the error of PostgreSQL');

# ---- The extension's local tables
$n->sql('GRANT ALL ON paxos.tables TO alice');
for my $sql ('CREATE TABLE no (id bigint REFERENCES paxos.tables)',
	'CREATE TRIGGER no AFTER INSERT ON paxos.tables EXECUTE FUNCTION note()')
{
	$n->fails("SET ROLE alice; $sql", '42501', qr/internal to paxos_ext/, $sql);
}
done_testing;
