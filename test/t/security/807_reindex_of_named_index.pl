# REINDEX CONCURRENTLY leaves neither a replicated definition with the OID of a dropped index, nor an index that commands
# would notice (src/features/indexes/reindex.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql($_, %app)
  for 'CREATE TABLE t (a text); CREATE INDEX i ON t (a)', q{CREATE VIEW v AS SELECT 'i'::regclass AS a},
  'CREATE TABLE parent (a text PRIMARY KEY); CREATE TABLE child (a text REFERENCES parent)',
  q{CREATE VIEW by_text AS SELECT 'parent_pkey'::text::regclass};

is($n1->try("REINDEX $_")->{sqlstate}, '2BP01', "rejected: $_") for 'INDEX CONCURRENTLY i', 'TABLE CONCURRENTLY t', 'SCHEMA CONCURRENTLY public';
is($n1->sql('SELECT count(*) FROM pg_index WHERE NOT indisvalid'), 0, 'no invalid index is left');
$n1->sql($_, %app) for 'REINDEX INDEX i', 'REINDEX TABLE CONCURRENTLY parent';

# The definition arrives while the statement waits for an older transaction.
my ($reader, $owner) = map { $n1->session(%app) } 1, 2;
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE child');
$owner->ask('REINDEX INDEX CONCURRENTLY parent_pkey');
$n1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'});
$n2->sql(q{CREATE VIEW late AS SELECT 'parent_pkey'::regclass AS a}, %app);
$c->await_equal;
$reader->query('COMMIT');
like($owner->answer, qr/2BP01/, 'a definition that arrives meanwhile makes it fail, too');

my $INVALID = 'SELECT count(*) FROM pg_index WHERE NOT indisvalid';
ok($n1->poll_sql($INVALID, 0), 'its copy is dropped');

# The statement fails before it has swapped the indexes, or afterwards.  The reader keeps the leftover from being dropped.
for my $case ([ ccnew => 'REPEATABLE READ' ], [ ccold => 'READ COMMITTED' ])
{
	my ($suffix, $isolation) = @$case;
	my $left = "${suffix}_a_idx_$suffix";
	$n1->sql("CREATE TABLE $suffix (a int); CREATE UNIQUE INDEX ON $suffix (a)", %app);
	$reader->query("BEGIN ISOLATION LEVEL $isolation; TABLE $suffix");
	$owner->ask("REINDEX INDEX CONCURRENTLY ${suffix}_a_idx");
	$n1->poll_sql("SELECT to_regclass('$left') IS NOT NULL AND count(*) = 1 FROM pg_stat_progress_create_index WHERE phase ~ 'waiting for (old|readers)'");
	$n1->sql("SELECT pg_cancel_backend($owner->{pid})");
	like($owner->answer, qr/57014/, "$left is left behind");
	is($n1->try("SET lock_timeout = '200ms'; DROP INDEX $left", %app)->{sqlstate}, '55P03', 'DROP INDEX waits for the reader, as in PostgreSQL');
	is($n1->try($_, %app)->{sqlstate}, '55006', "rejected: $_")
	  for "ALTER INDEX $left RENAME TO mine", "CREATE VIEW w AS SELECT '$left'::regclass";
	$n2->sql("INSERT INTO $suffix VALUES (1)", %app);
	is($n2->try("INSERT INTO $suffix VALUES (1)", %app)->{sqlstate}, '23505', 'the index is still enforced');
	$n2->sql("CREATE TABLE $left ()", %app);
	$c->same_everywhere("SELECT relkind FROM pg_class WHERE relname = '$left'", 'the leftover gives up its name');
	$reader->query('COMMIT');
	$n2->sql($_, %app) for "DROP INDEX ${suffix}_a_idx", "INSERT INTO $suffix VALUES (1)";
	is($c->same_everywhere("SELECT count(*) FROM $suffix", 'rows'), 2, 'and rejects no row after its index is dropped');
}
is($n1->sql($INVALID), 0, 'no invalid index is left');

PaxosSchema::resync($c, $n2);
$c->same_everywhere('SELECT v.a, late.a FROM v, late', 'the constants name their indexes');
is($n2->try('DROP INDEX i', %app)->{sqlstate}, '2BP01', 'a node that has loaded a snapshot keeps the index, too');

done_testing;
