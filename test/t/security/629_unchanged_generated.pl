# UPDATE calls the functions of the same generated columns as for a local table (src/entry/hooks/generated_columns.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN';
$n->sql(<<'SQL');
CREATE FUNCTION seen(x text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'saw %', x; RETURN x; END$$;
CREATE TABLE parent (id int PRIMARY KEY);
INSERT INTO parent VALUES (1);
GRANT DELETE ON parent TO app;
SQL
my %tables = (keyed => 'PRIMARY KEY)', keyless => ')', partitioned => 'PRIMARY KEY) PARTITION BY LIST (id)');
for my $t (sort keys %tables)
{
	$n->sql(<<"SQL");
CREATE TABLE $t (p int REFERENCES parent ON DELETE SET NULL, pin text, v float8,
	of_pin text GENERATED ALWAYS AS (seen(pin)) STORED, of_v int GENERATED ALWAYS AS (get_byte(float8send(v), 0)) STORED, id int $tables{$t};
GRANT SELECT (id, of_v), UPDATE (v, pin) ON $t TO app;
SQL
	$n->sql("CREATE TABLE part PARTITION OF $t DEFAULT") if $t eq 'partitioned';
	$n->sql("INSERT INTO $t (id, p, pin) VALUES (1, 1, 'secret')");
	for my $level ('READ COMMITTED', 'SERIALIZABLE')
	{
		is($n->try("BEGIN ISOLATION LEVEL $level; UPDATE $t SET v = 1; COMMIT", user => 'app')->{err}, '', "$t, $level: no other column is computed");
	}
	is($n->try(qq{UPDATE $t SET v = '-NaN'}, user => 'app')->{err}, '', "$t: nor if the value is normalized");
	is($n->sql("SELECT of_pin, of_v FROM $t"), 'secret|127', "$t: both have their values");
	like($n->try("UPDATE $t SET pin = 'new'", user => 'app')->{err}, qr/saw new/, "$t: the column of an updated one is computed");
}
is($n->try('DELETE FROM parent', user => 'app')->{err}, '', "a foreign key's action, which runs as the owner, computes none");

# The executor calls this function to prune partitions before it prepares the generated columns.
$n->sql(<<'SQL');
CREATE FUNCTION waits() RETURNS int STABLE LANGUAGE plpgsql SET paxos.advisory_locks = local
AS 'BEGIN PERFORM pg_advisory_xact_lock(1); PERFORM FROM pg_enum; RETURN 1; END';
CREATE TABLE other_part PARTITION OF partitioned FOR VALUES IN (2);
SQL
my $holder = $n->session;
my $writer = $n->session(user => 'app');
$writer->query(q{PREPARE change AS UPDATE partitioned SET v = 3 WHERE id = waits(); EXECUTE change});
$holder->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
$writer->ask('EXECUTE change');
$n->poll_sql("SELECT wait_event = 'advisory' FROM pg_stat_activity WHERE pid = $writer->{pid}");
$n->sql('ANALYZE part');
$holder->close;
is($writer->answer, '', 'an invalidation while the executor starts changes nothing');
$writer->close;

$n->sql(<<'SQL');
CREATE FUNCTION set_pin() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.pin = 'of trigger'; RETURN NEW; END$$;
CREATE TRIGGER set_pin BEFORE UPDATE ON keyed FOR EACH ROW EXECUTE FUNCTION set_pin();
SQL
is($n->sql('UPDATE keyed SET v = NULL RETURNING of_pin'), 'of trigger', "with a user's trigger, all are computed");

SKIP:
{
	skip 'a partition cannot have a generated column of its own', 1 if $n->sql('SHOW server_version_num') >= 160_000;
	$n->sql(<<'SQL');
CREATE TABLE whole (id int PRIMARY KEY, twice int) PARTITION BY LIST (id);
CREATE TABLE computed (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED);
ALTER TABLE whole ATTACH PARTITION computed DEFAULT;
INSERT INTO computed VALUES (1);
UPDATE whole SET twice = 99;
SQL
	$m->sql_after_barrier('SELECT paxos_resync()');
	$m->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
	is($m->sql('TABLE whole'), $n->sql('TABLE whole'), 'a snapshot keeps a value that was set through the parent');
}
$c->await_equal;

done_testing;
