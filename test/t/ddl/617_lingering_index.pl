# An index that some nodes still keep for a reader has no influence on the result of a command (src/features/indexes/origin.c,
# src/features/indexes/pending_apply.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\nautovacuum = off");
my ($n1, $n2) = $c->nodes;
my %eve = (user => 'eve');
$n1->sql($_) for 'SELECT paxos_replicate_new_objects()', 'CREATE ROLE eve LOGIN; GRANT CREATE ON SCHEMA public TO eve; GRANT CREATE ON DATABASE postgres TO eve';
$n1->sql($_, %eve) for 'CREATE EXTENSION pg_trgm', 'CREATE TABLE t (id int PRIMARY KEY, w text)',
  q{CREATE FUNCTION h(int) RETURNS int IMMUTABLE RETURN $1 + 1}, 'CREATE INDEX i ON t (h(id))';
$c->await_equal;
my $pending = q{FROM pg_class WHERE relname LIKE 'paxos\_build\_%'};
my $session = $n1->session(%eve);

$session->query('DROP INDEX CONCURRENTLY i');
is(join('', map { $_->sql("SELECT count(*) $pending") } $c->nodes), '00', "an index with a user's function is gone at once");
$session->query("INSERT INTO t VALUES ($_)") for 1 .. 200;
is($_->sql_after_barrier('SELECT count(*) FROM t'), 200, 'node ' . $_->id . ' has all rows') for $c->nodes;

my $reader = $n2->session(%eve);
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t');
$session->ask('CREATE INDEX CONCURRENTLY ON t USING gin (w gin_trgm_ops)');
$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'});
$n1->sql("SELECT pg_cancel_backend($session->{pid})");
like($session->answer, qr/57014/, 'a build is canceled while the other node has a reader');
$n1->poll_sql("SELECT count(*) = 0 $pending");
is($session->query('DROP EXTENSION pg_trgm'), '', 'its extension is dropped');
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_extension WHERE extname = 'pg_trgm'}), 0, 'on that node, too');

$reader->end;

sub agree
{
	my ($name) = @_;
	my $same = eval {
		PaxosCluster::poll('equal digests', sub { $n1->sql_after_barrier('SELECT applied, digest FROM paxos.status') eq $n2->sql_after_barrier('SELECT applied, digest FROM paxos.status') }, 20);
	};
	return ok($same, $name);
}

# ---- copies that REINDEX CONCURRENTLY makes on one node ----

# In the free space of pg_depend, a copy gets its dependencies in another order.
$session->query("CREATE FUNCTION f$_(int) RETURNS int IMMUTABLE RETURN \$1") for 1 .. 40;
$session->query('CREATE INDEX i ON t ((' . join(' + ', map { "f$_(id)" } 1 .. 40) . '))');
$session->query('CREATE TABLE o (a int, b int, id int PRIMARY KEY); CREATE UNIQUE INDEX u ON o (a); CREATE INDEX e ON o ((1 / b))');
$c->await_equal;
my $other = $n2->session(%eve);
my $views = 0;
for (1 .. 3)
{
	$other->ask('REINDEX INDEX CONCURRENTLY i;' x 15 . 'SELECT');
	$session->query('CREATE VIEW v' . ++$views . ' AS SELECT 1') until $other->answered;
	$other->answer;
	$n2->sql('VACUUM pg_depend');
}
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_views WHERE schemaname = 'public'}), $views, 'other DDL is applied meanwhile');

$other->query('REINDEX INDEX CONCURRENTLY u');
$session->query('INSERT INTO o VALUES (1, 1, 1)');
like($session->query(q{SELECT paxos_insert_if_not_exists('o', '{"a": 1, "b": 0, "id": 2}')}), qr/23505|22012/, 'a row fails in two indexes');
agree('their order does not matter');

# This error of an expression is not known to be the same on all nodes, but a duplicate key is.
my $snapshots = $n2->sql('SELECT attempts FROM paxos.snapshot_progress');
for my $kind ('', 'UNIQUE')
{
	$session->query("CREATE TABLE p$kind (id int PRIMARY KEY, p text); CREATE $kind INDEX ON p$kind (('a' ~ p)); INSERT INTO p$kind VALUES (1)");
	$other->query("REINDEX INDEX CONCURRENTLY p${kind}_pkey");
	$other->query('BEGIN; INSERT INTO t VALUES (0)');
	like($session->query("SET paxos.row_locks = local; INSERT INTO p$kind VALUES (1, '((((a{200}){200}){200}){200})'); RESET ALL"),
		qr/23505|2201B/, "a duplicate makes an expression fail in a second $kind index");
	$other->query('ROLLBACK');
	agree('the nodes agree');
	is($n2->sql('SELECT attempts FROM paxos.snapshot_progress'), $snapshots, 'without a snapshot');
}

$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t');
$other->ask('REINDEX INDEX CONCURRENTLY i');
$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'});
$n2->sql("SELECT pg_cancel_backend($other->{pid})");
$other->answer;
unlike($session->query('ALTER TABLE o ADD CONSTRAINT i_ccnew UNIQUE USING INDEX u'), qr/ERROR/, 'a constraint takes the name of a copy');
agree('also on its node');
$reader->end;

# Whether a key overflows in a GiST index depends on the inner pages, which a rollback does not undo.  The limits of this
# operator class are not known.
$n1->sql(<<'SQL');
CREATE DOMAIN any_box AS box;
CREATE OPERATOR CLASS any_point FOR TYPE point USING gist AS STORAGE any_box,
	FUNCTION 1 gist_point_consistent(internal, point, smallint, oid, internal), FUNCTION 2 gist_box_union(internal, internal),
	FUNCTION 3 gist_point_compress(internal), FUNCTION 5 gist_box_penalty(internal, internal, internal),
	FUNCTION 6 gist_box_picksplit(internal, internal), FUNCTION 7 gist_box_same(box, box, internal), FUNCTION 11 gist_point_sortsupport(internal)
SQL
$session->query(q{CREATE TABLE b (id int PRIMARY KEY, p point); INSERT INTO b SELECT -i, point(i, i) FROM generate_series(1, 500) i; CREATE INDEX ON b USING gist (p any_point)});
$c->await_equal;
$other->query(q{BEGIN; INSERT INTO b VALUES (9, '(1e200,0)'); ROLLBACK});
my $before = $n2->log_size;
is($session->query(q{SELECT applied FROM paxos_insert_if_not_exists('b', '{"id": 1, "p": "(0,1e200)"}')}), 't', 'a key fits on one node only');
$c->await_equal;
is($n2->sql('SELECT count(*) FROM b'), 501, 'the other gets the row');
like($n2->log_since($before), qr/loaded a snapshot/, 'with a snapshot');

# A key that is too large by itself needs no vote.
$n1->sql($_) for 'CREATE EXTENSION btree_gist', 'CREATE TABLE g (id int PRIMARY KEY, t text, p point); CREATE INDEX ON g USING gist (t)';
my $log = $n1->log_size;
is($n1->try(q{SELECT paxos_upsert('g', jsonb_build_object('id', 1, 't', (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 400) i)))})->{sqlstate},
	'54000', 'a key is too large for GiST');
$n1->sql($_) for 'CREATE TABLE r (a int, b int)', 'INSERT INTO r VALUES (1, 2), (5, 0)';
is($n1->try('CREATE INDEX ON r USING gist (int4range(a, b))')->{sqlstate}, '22000', 'an expression fails for the second row');
unlike($n1->log_since($log), qr/paxos learner/, 'the learner takes both for results');

# A sorted GiST build splits its pages after the last key.  Whether that overflows depends on the order of the rows.
$n1->sql($_) for 'CREATE TABLE points (id int PRIMARY KEY, p point)', q{INSERT INTO points VALUES (1, '(-1.7e308,0)')},
  'INSERT INTO points SELECT i, point(1e100 * i, 0) FROM generate_series(3, 2000) i', q{INSERT INTO points VALUES (2, '(1.7e308,0)')};
$n2->sql_after_barrier('CLUSTER points USING points_pkey');
$log = $n2->log_size;
$n1->sql('CREATE INDEX ON points USING gist (p any_point)');
ok(PaxosCluster::poll('a result', sub { $n2->log_since($log) =~ /overflow|differs/ }) && $n2->log_since($log) !~ /differs/, 'an overflow on one node is no result');
$n1->sql('DROP TABLE points');
PaxosSchema::resync($c, $n2);

# ---- a build that begins while a command is applied ----

# The learner waits a moment for each type before it cancels the session that uses it.  The first of these holds the builder.
my @types = map { "c$_" } 1 .. 12;
$n1->sql($_, %eve) for 'CREATE DOMAIN d AS int', map { "CREATE TYPE $_ AS (a int)" } @types;
$c->await_equal;
my $near = $n1->session(%eve);
my @users = map { $n2->session(%eve) } @types;
$_->query('BEGIN') for $near, @users;
$_->query('ANALYZE t') for $near, $users[0];
$other->ask('CREATE INDEX CONCURRENTLY ON t ((id::d))');
$_->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE application_name = 'paxos_ext index build' AND wait_event_type = 'Lock'}) for $c->nodes;
$users[$_]->query("CREATE TEMP TABLE x (LIKE $types[$_])") for 0 .. $#types;
is($session->query('DROP TYPE ' . join ', ', @types, 'd'), '', 'its type is dropped');
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_type WHERE typname = 'd'}), 0, 'on both nodes');
$near->end;
$other->answer;

# ---- snapshots ----

$session->query('CREATE INDEX w ON t (w); ALTER TABLE t CLUSTER ON w');
my $later = $n1->session(%eve);
$near->query('BEGIN; TABLE t');
$session->ask('DROP INDEX CONCURRENTLY w');
$n1->poll_sql("SELECT wait_event_type IN ('Lock', 'Extension') AND now() > query_start + '0.5s' FROM pg_stat_activity WHERE pid = $session->{pid}");
$later->query('BEGIN; TABLE t');
$near->end;
$n1->poll_sql("SELECT count(*) = 1 $pending");
pass('a node keeps a clustered index for a reader');
ok(eval { PaxosSchema::resync($c, $n2); 1 }, 'its snapshot can be loaded');
$later->end;
$session->answer;

done_testing();
