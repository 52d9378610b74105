# What triggers and functions do in the middle of a statement reaches the other nodes in the order in which it took effect.
# DDL there sends the rows that have been changed until then.
#
# Fails without each of these:
#	COPY stores no batches if a trigger has a WHEN condition (paxos_backstop_spare_inserts) ("COPY")
#	the table is scanned for changes whose trigger has not fired (paxos_capture_pending_changes) ("script 1.1")
#	a truncation is noted when the table is empty (note_emptied) ("a BEFORE trigger writes")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $other) = $c->nodes;

sub leaves
{
	my ($sql, $query, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n->sql($sql);
	my $slot = $n->sql('SELECT applied FROM paxos.status');
	$other->poll_sql("SELECT s.apply_retries > 0 OR applied >= $slot FROM paxos.status, paxos.stats s");
	$other->sql('SELECT apply_retries FROM paxos.stats') == 0 or die "$name: node 2 is stuck\n";
	return is(join(' / ', map { $_->sql($query) } $c->nodes), "$expected / $expected", $name);
}

$n->sql(<<'END');
SET paxos.ddl = 'all';
CREATE FUNCTION run(statements text) RETURNS bool LANGUAGE plpgsql AS $$BEGIN EXECUTE statements; RETURN false; END$$;
CREATE FUNCTION ddl() RETURNS bool LANGUAGE sql AS $$SELECT public.run('CREATE TABLE public.made (id int PRIMARY KEY) USING paxos; DROP TABLE public.made')$$;
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.ddl(); RETURN NULL; END$$;
END

# ---- changes of a statement that is still running ----

$n->sql(<<'END');
SET paxos.ddl = 'all';
CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE) USING paxos;
CREATE TABLE watched (id int PRIMARY KEY, u int UNIQUE) USING paxos;
CREATE TRIGGER a AFTER DELETE ON watched FOR EACH ROW WHEN (run('INSERT INTO watched VALUES (2, 1)') OR ddl()) EXECUTE FUNCTION fire();
CREATE TRIGGER z AFTER UPDATE ON watched FOR EACH ROW EXECUTE FUNCTION fire();
END

my $rows = sub { "SELECT string_agg(r::text, ' ' ORDER BY id) FROM $_[0] r" };

$n->sql('TRUNCATE t, watched; INSERT INTO t VALUES (1, 1); INSERT INTO watched VALUES (1, 1)');
leaves(q{DELETE FROM t RETURNING run('INSERT INTO t VALUES (2, 1)'), ddl()},
	$rows->('t'), '(2,1)', "a nested INSERT takes the value that the statement has freed");
leaves(q{BEGIN; INSERT INTO t VALUES (3, 2); UPDATE t SET u = u - 1 RETURNING ddl(); COMMIT},
	$rows->('t'), '(2,0) (3,1)', "a row of an earlier statement takes it");
leaves('DELETE FROM watched', $rows->('watched'), '(2,1)', "DDL in a WHEN condition");
leaves('INSERT INTO watched VALUES (3, 3); UPDATE watched SET id = -id', $rows->('watched'), '(-3,3) (-2,1)', "DDL in an AFTER trigger");

# ---- TRUNCATE ----

# The triggers execute what the settings test.before and test.after say.
$n->sql(<<'END');
SET paxos.ddl = 'all';
CREATE TABLE data (id int PRIMARY KEY) USING paxos;
CREATE TABLE keyed (id int PRIMARY KEY) USING paxos;
CREATE TABLE third (id int PRIMARY KEY) USING paxos;
CREATE FUNCTION run_setting() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN EXECUTE current_setting('test.' || lower(tg_when)); RETURN NULL; END$$;
CREATE FUNCTION writes() RETURNS int STABLE LANGUAGE sql AS $$SELECT public.run(current_setting('test.write'))::int$$;
CREATE TRIGGER b BEFORE TRUNCATE ON data EXECUTE FUNCTION run_setting();
CREATE TRIGGER a AFTER TRUNCATE ON data EXECUTE FUNCTION run_setting();
END
my $ddl = 'CREATE TABLE made (id int PRIMARY KEY) USING paxos; DROP TABLE made';

sub check_truncate
{
	my ($t, $kind) = @_;
	my $truncate = "TRUNCATE $t, data";
	my $undone = sub { "DO 'BEGIN $_[0]; RAISE division_by_zero; EXCEPTION WHEN division_by_zero THEN END'" };

	my $trial = "SET LOCAL test.write = 'INSERT INTO public.$t VALUES (9) ON CONFLICT DO NOTHING'; "
	  . $undone->('ALTER TABLE third ADD c int DEFAULT writes()');

	# name, BEFORE trigger, AFTER trigger, statements, remaining rows
	for my $case (
		[ 'a BEFORE trigger writes', "INSERT INTO $t VALUES (1)", '', $truncate, '' ],
		[ 'and runs DDL', "INSERT INTO $t VALUES (1); $ddl", '', $truncate, '' ],
		[ 'both triggers write', "INSERT INTO $t VALUES (1)", "INSERT INTO $t VALUES (2); $ddl", "$truncate; INSERT INTO $t VALUES (3); UPDATE $t SET id = -id", '-3,-2' ],
		[ 'the old rows are changed first', "UPDATE $t SET id = -id; $ddl", "INSERT INTO $t VALUES (4)", $truncate, '4' ],
		[ 'the table is emptied in place', "INSERT INTO $t VALUES (1); $ddl", "INSERT INTO $t VALUES (5)", "TRUNCATE $t; $truncate", '5' ],
		[ 'the statement is rolled back', "INSERT INTO $t VALUES (1)", '', $undone->($truncate) . "; INSERT INTO $t VALUES (6)", '5,6' ],
		[ 'a trial writes to the emptied table', '', $trial, "INSERT INTO $t VALUES (8); $truncate", '' ],
		[ 'the triggers truncate and roll back', 'TRUNCATE third', $undone->("TRUNCATE third; INSERT INTO $t VALUES (7)"), $truncate, '' ])
	{
		my ($name, $before, $after, $sql, $expected) = @$case;
		my $r = $n->try("SET test.before = \$\$$before\$\$; SET test.after = \$\$$after\$\$; BEGIN; $sql; COMMIT");

		is(join('/', $r->{err}, map { $_->sql_after_barrier("SELECT string_agg(id::text, ',' ORDER BY id) FROM $t") } $c->nodes),
			"/$expected/$expected", "$kind: $name");
	}
	return;
}

check_truncate('keyed', 'a primary key');

$n->sql('CREATE TABLE rekeyed (id int PRIMARY KEY, k text, v int) USING paxos; INSERT INTO rekeyed VALUES (1)');
leaves(q{BEGIN; UPDATE rekeyed SET k = 'a'; ALTER TABLE rekeyed DROP CONSTRAINT rekeyed_pkey; ALTER TABLE rekeyed ADD PRIMARY KEY (k);
	UPDATE rekeyed SET v = 1 RETURNING ddl(); COMMIT}, 'TABLE rekeyed', '1|a|1', 'an old row version has no value in the new key');

$n->sql('CREATE TABLE audit (id int) USING paxos');
check_truncate('audit', 'no primary key');

# ---- COPY ----

# The free space is scattered, so that the new rows cannot be found one after the other.
$n->sql(<<'END');
SET paxos.ddl = 'all';
CREATE TABLE loaded (id int PRIMARY KEY, pad text) USING paxos WITH (autovacuum_enabled = off);
INSERT INTO loaded SELECT -i, repeat('x', 1000) FROM generate_series(1, 210) i;
DELETE FROM loaded WHERE (ctid::text::point)[0]::int % 3 = 0;
VACUUM loaded;
CREATE TRIGGER a AFTER INSERT ON loaded FOR EACH ROW WHEN (new.id = 1 AND ddl()) EXECUTE FUNCTION fire();
END
leaves("COPY loaded FROM STDIN;\n" . join('', map { "$_\t" . ('x' x 1000) . "\n" } 1 .. 50) . "\\.\n",
	'SELECT count(*) FROM loaded WHERE id > 0', 50, 'COPY: DDL in a WHEN condition');

done_testing();
