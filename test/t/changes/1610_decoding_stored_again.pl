# The slots of all nodes get what one server's slot gets, where nodes store rows again (src/features/ddl/origin/rewrite.c) or for their own
# purposes (src/features/logical/unpublished.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosDecoded;
use PaxosExtensions qw(install_files private_installation);
use Test::More;

my $build = private_installation();
install_files(
	$build,
	'kit.control' => "default_version = '1'\n",
	'kit--1.sql' => "CREATE TABLE unit (id int PRIMARY KEY, name text); INSERT INTO unit VALUES (1, 'metre');\n",
	'kit--1--2.sql' => "ALTER TABLE unit ADD symbol text; INSERT INTO unit VALUES (3, 'gram', 'g');\n");
my $conf = "wal_level = logical\nautovacuum = off\nwal_retrieve_retry_interval = 100\nlogical_decoding_work_mem = 64kB\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $build, $build ], conf => $conf);
my $plain = PaxosCluster->new(nodes => 1, builds => [$build], extension => 0, conf => $conf)->node(1);
my ($n1, $n2) = $c->nodes;
my $LONG = q{(SELECT string_agg(md5(i::text), '') FROM generate_series(1, 300) i)};

sub changes
{
	my ($node) = @_;
	return $node->sql(q{CHECKPOINT; SELECT data FROM pg_logical_slot_get_changes('feed' || current_setting('port'), NULL, NULL) WHERE data ~ '^table'});
}

# The other node loads the tables in a schema that no consumer has.
$n1->sql("CREATE EXTENSION kit; CREATE TABLE old (id int PRIMARY KEY, note text); INSERT INTO old VALUES (1, $LONG)");
$_->sql(q{SELECT FROM pg_create_logical_replication_slot('feed' || current_setting('port'), 'test_decoding')}) for $n1, $n2;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('INSERT INTO old VALUES (2)');
$c->await_equal;
my $inserted = 'table public.old: INSERT: id[integer]:2 note[text]:null';
is(changes($n1), $inserted, 'converting a database gives no rows');
is(changes($n2), "table public.unit: INSERT: id[integer]:1 name[text]:'metre'\n$inserted", "... and on the other node only those of an extension's script");
is($n2->sql('SELECT count(*) FROM pg_class WHERE relrewrite <> 0'), 0, 'no table stays hidden');
$n1->sql('DROP EXTENSION kit; DROP TABLE old');
$c->await_equal;
$_->sql(q{SELECT FROM pg_drop_replication_slot('feed' || current_setting('port'))}) for $n1, $n2;

# PostgreSQL's decoder fails an assertion on cmin if a catalog row takes the place of one that its transaction has rolled back,
# after a savepoint as after a trial.  A slot that is never read keeps those places from being freed.
$n1->sql(q{VACUUM; SELECT FROM pg_create_logical_replication_slot('unread', 'test_decoding')}) if $n1->sql('SHOW debug_assertions') eq 'on';

# Each statement runs in a session of its own, on node 1 and on the plain server.
sub decodes_alike
{
	my ($name, @statements) = @_;
	my $slots = PaxosDecoded->new($plain, $n1, $n2);
	for my $sql (@statements)
	{
		$_->sql($sql) for $n1, $plain;
		$slots->after($sql);
	}
	$c->await_equal;
	my %compared = eval { $slots->compare };
	return ok($compared{transactions}, $name) || diag($@);
}

sub migration
{
	my ($t) = @_;
	return "CREATE TABLE $t (id int DEFAULT 0)",
	  'BEGIN; ' . join('', map { "ALTER TABLE $t ADD c$_ int DEFAULT $_; INSERT INTO $t VALUES ($_); " } 1 .. 8) . 'COMMIT';
}

decodes_alike(
	'rewrites',
	"CREATE TABLE sale (id int PRIMARY KEY, note text); INSERT INTO sale VALUES (1, $LONG), (2, 'short')",
	'ALTER TABLE sale ADD receipt bigserial',
	q{BEGIN; INSERT INTO sale VALUES (3); DELETE FROM sale WHERE id = 2; ALTER TABLE sale ADD coin int DEFAULT random() * 0;
	  INSERT INTO sale VALUES (4); UPDATE sale SET coin = 1 WHERE id = 3; COMMIT},
	q{BEGIN; SAVEPOINT s; ALTER TABLE sale ADD undone serial; ROLLBACK TO s; INSERT INTO sale VALUES (5); COMMIT},
	q{BEGIN; TRUNCATE sale; INSERT INTO sale VALUES (6); ALTER TABLE sale ADD later serial; COMMIT},
	q{CREATE TABLE trace (n int); CREATE FUNCTION traced() RETURNS int LANGUAGE sql AS 'INSERT INTO trace VALUES (7) RETURNING n'},
	'ALTER TABLE sale ADD seven int DEFAULT traced()');
decodes_alike(
	'definitions and rows by turns, whose catalog rows can take the places of those that trials have left',
	map { migration("wide$_") } 1 .. 8);
decodes_alike(
	'a rewrite of partitions without a key, in parts',
	q{CREATE TABLE event (id int, what text) PARTITION BY LIST ((id % 2)); ALTER TABLE event REPLICA IDENTITY FULL;
	  CREATE TABLE even PARTITION OF event FOR VALUES IN (0); CREATE TABLE odd PARTITION OF event FOR VALUES IN (1)},
	'INSERT INTO event SELECT i, md5(i::text) FROM generate_series(1, 9000) i',
	'BEGIN; ALTER TABLE event ADD coin int DEFAULT random() * 0; DELETE FROM event WHERE id = 1; COMMIT');
decodes_alike(
	'TRUNCATE names the partitioned tables',
	'TRUNCATE event',
	'TRUNCATE even, odd',
	'CREATE TABLE bare (n int) PARTITION BY LIST (n)',
	'TRUNCATE bare',
	'CREATE TABLE line (sale int REFERENCES sale) PARTITION BY LIST (sale); CREATE TABLE lines PARTITION OF line DEFAULT',
	'TRUNCATE sale CASCADE');
decodes_alike(
	'CREATE TABLE AS',
	"CREATE TABLE summary AS SELECT generate_series(1, 3) AS n, $LONG AS long",
	'SELECT 1 AS n INTO selected',
	'BEGIN; CREATE TABLE in_block AS SELECT 2 AS n; COMMIT',
	'EXPLAIN ANALYZE CREATE TABLE explained AS SELECT 3 AS n',
	"SET paxos.parallel_apply_threshold = 0;\nCREATE TABLE heavy AS SELECT 4 AS n;");
is($c->same_everywhere(q{SELECT string_agg(DISTINCT p.relpersistence, '') FROM pg_class t, pg_class p WHERE t.relname = 'summary' AND p.oid IN (t.oid, t.reltoastrelid)}, 'its table'),
	'p', '... is logged');
decodes_alike(
	'materialized views',
	'CREATE MATERIALIZED VIEW total AS SELECT n FROM summary WITH NO DATA; CREATE UNIQUE INDEX ON total (n)',
	'REFRESH MATERIALIZED VIEW total',
	'INSERT INTO summary VALUES (4)',
	'REFRESH MATERIALIZED VIEW total',
	'INSERT INTO summary VALUES (5)',
	'REFRESH MATERIALIZED VIEW CONCURRENTLY total');
decodes_alike('extensions', 'CREATE EXTENSION kit', q{INSERT INTO unit VALUES (2, 'second')}, q{ALTER EXTENSION kit UPDATE TO '2'});
is($c->same_everywhere('SELECT (SELECT count(*) FROM unit), count(*), sum(length(long)) FROM total JOIN summary USING (n)', 'the rows'), '3|5|28800', '... are all there');

# The other node has not had the table before.
$_->sql(q{SELECT FROM pg_create_logical_replication_slot('feed' || current_setting('port'), 'test_decoding')}) for $n1, $n2;
$n1->sql('SET paxos.ddl = tables; CREATE TABLE seat (id int PRIMARY KEY) USING heap; RESET paxos.ddl; INSERT INTO seat VALUES (1); ALTER TABLE seat SET ACCESS METHOD paxos');
$c->await_equal;
is(changes($_), 'table public.seat: INSERT: id[integer]:1', "node $_->{number} decodes the row of a converted table once") for $n1, $n2;
$n1->sql(q{SELECT paxos_kv_put('colour', '1')});
$c->await_equal;
like(changes($n2), qr/\Atable paxos\.kv: INSERT: key\[text\]:'colour'.*\z/, 'paxos.kv is decoded, and no internal table');

# ---- publications ----

$n1->sql(<<'SQL');
DO $$BEGIN FOR i IN 1 .. 8 LOOP EXECUTE 'DROP TABLE wide' || i; END LOOP; END$$;
DROP TABLE sale, bare, line, event, trace, summary, selected, in_block, explained, heavy CASCADE;
DROP EXTENSION kit;
CREATE PUBLICATION everything FOR ALL TABLES;
CREATE PUBLICATION settings FOR TABLE paxos.kv;
SQL
$c->await_equal;
is($n2->sql(q{SELECT pubname, tablename FROM pg_publication_tables ORDER BY 1}), "everything|seat\nsettings|kv", 'FOR ALL TABLES has no table of the extension');
$n1->fails($_, '22023', qr/internal to paxos_ext/, "refused: $_")
  for 'CREATE PUBLICATION leases FOR TABLE seat, paxos.session', 'ALTER PUBLICATION settings ADD TABLE paxos.log_entry';
$n1->fails('SELECT paxos.' . (PaxosCluster::major() < 16 ? q{publication_tables('{everything}')} : q{publication_tables_15('everything')}),
	'0A000', qr/another version/, 'the replacement for other versions cannot be called');

$plain->sql(q{CREATE DATABASE mirror});
my %mirror = (database => 'mirror');
$plain->sql('CREATE TABLE seat (id int PRIMARY KEY); CREATE SUBSCRIPTION mirror CONNECTION $$' . $n2->conninfo . '$$ PUBLICATION everything WITH (streaming = on)', %mirror);
$n2->sql(q{SELECT FROM pg_create_logical_replication_slot('settings', 'pgoutput')});
PaxosCluster::poll('the initial copy', sub { $plain->sql('SELECT srsubstate FROM pg_subscription_rel', %mirror) eq 'r' });
$n1->sql(q{SELECT paxos_kv_put('size', '2'); INSERT INTO seat SELECT generate_series(2, 20000)});
$n2->sql('SET allow_system_table_mods = on; TRUNCATE paxos.verification');
$n1->sql('DELETE FROM seat WHERE id = 1');
PaxosCluster::poll('the changes', sub { $plain->sql('SELECT min(id), max(id) FROM seat', %mirror) eq '2|20000' });
is($plain->sql('SELECT apply_error_count + sync_error_count FROM pg_stat_subscription_stats', %mirror), 0, 'its subscriber gets the rows, without an error');
$plain->sql('DROP SUBSCRIPTION mirror', %mirror);
is($n2->sql(q{SELECT count(*) FROM pg_logical_slot_get_binary_changes('settings', NULL, NULL, 'proto_version', '1', 'publication_names', 'settings') WHERE data LIKE 'I%size%'}),
	1, 'a publication that names paxos.kv has its changes');

# ---- UNLOGGED (src/features/ddl/origin/unlogged.c) ----

$n1->sql(<<'SQL');
CREATE UNLOGGED TABLE staging (n int);
CREATE UNLOGGED TABLE keyed (n int PRIMARY KEY);
CREATE UNLOGGED TABLE copied AS SELECT 1 AS n;
EXPLAIN ANALYZE CREATE UNLOGGED TABLE explained AS SELECT 1 AS n;
CREATE TABLE parent (n int) PARTITION BY LIST (n);
CREATE UNLOGGED TABLE child PARTITION OF parent DEFAULT;
CREATE TABLE altered (n int);
ALTER TABLE altered SET UNLOGGED;
CREATE TABLE logged (n int);
CREATE UNLOGGED TABLE IF NOT EXISTS logged (n int);
SQL
is($n2->try("INSERT INTO $_ VALUES (2); UPDATE $_ SET n = n + 1; DELETE FROM $_")->{err}, '', "a published UNLOGGED table can be changed: $_")
  for qw(staging keyed copied explained child altered);
is($n2->sql(q{SELECT string_agg(relreplident, '') FROM pg_class WHERE relname IN ('keyed', 'logged')}), 'dd', 'other tables keep their replica identity');

done_testing();
