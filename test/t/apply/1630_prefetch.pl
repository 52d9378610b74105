# A node whose tables are not in memory has many reads under way at once (src/features/prefetch).
#
# Fails without each of these:
#	the look over the log, and that over a set (prefetch/learner.c)
#	the call for each new row that is indexed (apply/new_rows.c)
#	the test whether an update is HOT (prefetch/row.c)
#	errors of a look are ignored (prefetch/look.c)
use strict;
use warnings;
use PaxosCluster;
use PaxosColdDisk;
use Test::More;

my $ROWS = 120;    # of each case
my $c = PaxosCluster->new(nodes => 3, conf => "autovacuum = off\nshared_buffers = 64MB");
my ($n1, undef, $n3) = $c->nodes;

# Each row has a heap block of its own, and shares each leaf with one other.  Only even keys are taken.
my $NOTE = q{repeat('x', 500)};
my $SPARSE = 'WITH (fillfactor = 10)';
my $rows = sub { "SELECT 2 * i, 2 * i, 0, $NOTE FROM generate_series(0, $_[0] - 1) i" };
$n1->sql(<<"END");
CREATE TABLE account (id int, code int, n int, note text, extra text, PRIMARY KEY (id) INCLUDE (note) $SPARSE) USING paxos $SPARSE;
CREATE INDEX by_code ON account (code) INCLUDE (note) $SPARSE;
INSERT INTO account ${\ $rows->(17 * $ROWS)};
CREATE TABLE bag (id int, code int, n int, note text) USING paxos $SPARSE;
CREATE INDEX ON bag (id);
INSERT INTO bag ${\ $rows->($ROWS)};
SET default_table_access_method = paxos;
CREATE TABLE tree (id text PRIMARY KEY, code int, n int, note text) PARTITION BY HASH (id);
CREATE TABLE tree_0 PARTITION OF tree FOR VALUES WITH (MODULUS 2, REMAINDER 0) $SPARSE;
CREATE TABLE tree_1 PARTITION OF tree FOR VALUES WITH (MODULUS 2, REMAINDER 1) $SPARSE;
INSERT INTO tree ${\ $rows->($ROWS)};
SET paxos.ddl = database;
CREATE FUNCTION same(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN \$1; END';
CREATE DOMAIN checked AS int CHECK (same(VALUE) >= 0);
CREATE TABLE coded (id checked PRIMARY KEY, code int, n int, note text) $SPARSE;
CREATE INDEX ON coded (same(code)) WHERE same(code) >= 0;
INSERT INTO coded ${\ $rows->($ROWS)};
CREATE TABLE changing (id int PRIMARY KEY);
CREATE TABLE warm (id int PRIMARY KEY, n int);
INSERT INTO warm SELECT i, 0 FROM generate_series(1, 5000) i;
END
$c->await_equal;
my @files = PaxosColdDisk::files_of($n3, qw(account account_pkey by_code bag coded tree_0 tree_1));
my $disk;

# So many keys of "account" that no case has used, in a scattered order.
my $used = 0;
sub new_keys
{
	my ($n) = @_;
	$used += $n;
	return map { 2 * ($used - $n + $_ * 7 % $n) } 0 .. $n - 1;
}

sub each_key { my ($sql) = @_; return join "\n", map { "$sql;" =~ s/KEY/$_/gr } new_keys($ROWS); }
sub key_list { my ($n) = @_; return join ', ', new_keys($n); }

sub reads_overlap
{
	my ($name, $least_blocks) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$c->await_equal;
	my ($blocks, $rounds) = $disk->counts;
	return ok($blocks >= $least_blocks && $rounds < $blocks / 6, "$name: $blocks blocks in $rounds rounds");
}

# Node 3 has applied only rows in memory for a while, and then finds these statements in its log.
sub apply_cold
{
	my ($sql) = @_;
	$n1->sql('UPDATE warm SET n = n + 1');
	$c->await_equal;
	$disk->slow(2, @files);
	$n3->held_back(
		sub {
			$n1->sql($sql);
			my $last = $n1->sql('SELECT paxos_barrier()');
			$n3->poll_sql("SELECT chosen >= $last FROM paxos.status");
		});
	$c->await_equal;
	return;
}

# ---- DDL among the entries that wait ----

$n3->stop;
$n1->sql(each_key('BEGIN; UPDATE account SET n = 1 WHERE id = KEY; COMMIT') . <<'END');
ALTER TABLE changing ALTER id TYPE text;
INSERT INTO changing VALUES ('no number');
CREATE TABLE later (id int PRIMARY KEY) USING paxos;
INSERT INTO later VALUES (1);
DROP TABLE later;
END
$n3->conf('log_min_messages = debug1');
$disk = PaxosColdDisk->start($n3, slow => [ 2, @files ]);
reads_overlap('small transactions after a restart', $ROWS);
like($n3->log_since(0), qr/could not prefetch rows: invalid input syntax for type integer: "no number"/, 'a look has met a row before its DDL');
unlike($n3->log_since(0), qr/ERROR|paxos learner: .*slot.*could not/, 'which has held up nothing');

# ---- kinds of changes ----

apply_cold(each_key('UPDATE account SET n = n + 1 WHERE id = KEY'));
reads_overlap('keyed operations', $ROWS);

apply_cold(each_key('UPDATE account SET code = code + 1 WHERE id = KEY'));
reads_overlap('keyed operations that change an indexed column', 1.75 * $ROWS);

apply_cold('INSERT INTO account VALUES ' . join(', ', map { "($_, $_, 0, '')" } new_keys($ROWS)) . ' ON CONFLICT (id) DO UPDATE SET n = 2');
reads_overlap('a list of keyed operations', $ROWS);

apply_cold('UPDATE account SET code = code + 1 WHERE id IN (' . key_list($ROWS) . ')');
reads_overlap('a set that changes an indexed column', 1.75 * $ROWS);

apply_cold('UPDATE account SET n = 3 WHERE id IN (' . key_list($ROWS) . ')');
cmp_ok(($disk->counts)[0], '<', 1.75 * $ROWS, 'HOT updates request nothing of another index');

apply_cold("INSERT INTO account SELECT i + 1, i + 1, 0, $NOTE FROM unnest(ARRAY[" . key_list(2 * $ROWS) . ']) i');
reads_overlap('a set of new rows', $ROWS);

apply_cold("UPDATE account SET extra = repeat('y', 5000) WHERE id IN (" . key_list(3 * $ROWS) . ')');
reads_overlap('a set in parts', 3 * $ROWS);

apply_cold('DELETE FROM account WHERE id IN (' . key_list($ROWS) . ')');
reads_overlap('deletes', $ROWS);

apply_cold('UPDATE bag SET n = 1');
reads_overlap('a table without a primary key', $ROWS);

apply_cold('UPDATE tree SET n = 1');
reads_overlap('partitions', $ROWS);

apply_cold('UPDATE coded SET n = 1');
reads_overlap("a user's function in the key's domain and in an index", $ROWS);

# ---- a parallel apply worker ----

my $from = $n3->log_size;
$disk->slow(2, @files);
$n1->sql("SET paxos.parallel_apply_threshold = '1MB'; UPDATE account SET extra = repeat('z', 5000) WHERE id IN (" . key_list(3 * $ROWS) . ')');
reads_overlap('a heavy set', 3 * $ROWS);
ok(PaxosCluster::poll('the worker', sub { $n3->log_since($from) =~ /parallel apply: committed/ }), 'which a worker has applied');

# ---- sessions ----

my @keys = new_keys($ROWS);
my @plans = split /Custom Scan/, $n3->sql(join "\n", map { "EXPLAIN (ANALYZE, BUFFERS) UPDATE account SET n = 4 WHERE id = $_;" } @keys);
like($plans[-1], qr/\A[^\n]*PaxosKeyed(?:(?!Planning).)*Buffers: shared[^\n]* read=/s, 'a session of the fast path reads its row itself');

# ---- switched off ----

$n3->conf('maintenance_io_concurrency = 0');
$n3->reload;
$n3->poll_sql('SHOW maintenance_io_concurrency', '0');
apply_cold('UPDATE account SET n = 5 WHERE id IN (' . key_list($ROWS) . ')');
my ($blocks, $rounds) = $disk->counts;
ok($blocks >= $ROWS && $rounds == $blocks, "with maintenance_io_concurrency = 0: $blocks blocks in $rounds rounds");

$disk->slow(0);
$c->same_everywhere("SELECT md5(string_agg(t::text, '' ORDER BY t::text)) FROM $_ t", "$_ is the same on all nodes") for qw(account bag coded tree changing);

done_testing();
