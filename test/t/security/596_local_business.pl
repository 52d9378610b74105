# What an ordinary role does on one node, or in another database, neither stops that node nor reaches the cluster.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');
$n1->sql('CREATE TABLE bag (v int); INSERT INTO bag VALUES (1), (2); CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE)', %app);

# ---- a local publication of a table without a replica identity ----

$n2->sql('SET paxos.ddl = tables; CREATE PUBLICATION p FOR TABLE bag', %app);
$n1->sql('UPDATE bag SET v = 3 WHERE v = 1; DELETE FROM bag WHERE v = 2', %app);
is($c->same_everywhere('TABLE bag', 'a published table'), 3, 'its changes are applied');
like($n2->log_since(0), qr/published table "bag" was changed without a replica identity/, 'with a warning');

# ---- the unfinished copy of REINDEX CONCURRENTLY ----

my $writer = $n2->session(%app);
$writer->query('BEGIN; INSERT INTO t VALUES (1, 1)');
$n2->try(q{SET lock_timeout = '100ms'; REINDEX INDEX CONCURRENTLY t_u_key}, %app);
is($n2->sql(q{SELECT count(*) FROM pg_index WHERE indrelid = 't'::regclass AND NOT indisready}), 1, 'a copy of an index is left empty');
$n1->sql('BEGIN; INSERT INTO t VALUES (2, 2); COMMIT', %app);
ok($n2->poll_sql('SET paxos.read_consistency = local; SELECT count(*) FROM t', 1, 30), 'rows are applied beside an open transaction');
is($writer->end, '', 'which commits');

# ---- a database without the extension ----

$n1->sql('CREATE DATABASE other OWNER app');
my %other = (%app, database => 'other');
my $script = <<'END';
SET lock_timeout = '10s'; SET client_min_messages = warning;
CREATE SCHEMA paxos;
CREATE TABLE paxos.tables (table_id int PRIMARY KEY); CREATE TABLE paxos.object (); CREATE TABLE paxos.kv (key text PRIMARY KEY);
CREATE TABLE paxos.log_entry (); CREATE TABLE paxos.session (); CREATE TABLE paxos.replicated_database AS SELECT 1;
INSERT INTO paxos.kv VALUES ('a'); UPDATE paxos.kv SET key = 'b' WHERE key = 'a'; TRUNCATE paxos.log_entry;
CREATE TYPE mood AS ENUM ('ok'); CREATE SEQUENCE s; CREATE TABLE a (id serial PRIMARY KEY, m mood);
CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
CREATE INDEX CONCURRENTLY ON a ((id + one())); CREATE MATERIALIZED VIEW mv AS TABLE a; ALTER TABLE a ADD n int DEFAULT one();
BEGIN ISOLATION LEVEL SERIALIZABLE; LOCK a, paxos.session; INSERT INTO a DEFAULT VALUES; SAVEPOINT s; DELETE FROM a; ROLLBACK TO s; NOTIFY c; COMMIT;
PREPARE q AS SELECT id, n FROM a WHERE id = 1 FOR UPDATE; EXECUTE q;
COPY a (id) TO STDOUT;
SELECT xmin::text::bigint < txid_current() FROM a;
SELECT nextval('s'), setval('s', 5), nextval('s'), pg_try_advisory_lock(1), lo_unlink(lo_create(0));
SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid();
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC; ALTER ROLE app IN DATABASE other SET jit = off;
SELECT string_agg(DISTINCT amname, ' ') FROM pg_class JOIN pg_am m ON m.oid = relam WHERE relkind = 'r';
VACUUM a; DROP SCHEMA paxos, public CASCADE; CREATE SCHEMA public; DISCARD ALL;
END
my $settings = join '', map { "SET paxos.$_;" } 'ddl = database', 'row_locks = cluster', 'advisory_locks = cluster',
  'sequences = ordered', 'read_consistency = linearizable', 'notify = on', 'local_writes = refuse';

# Without a majority, whatever went to the cluster would fail.
$n2->stop;
for ([ 'by default', '' ], [ 'with all settings', $settings ])
{
	my $r = $n1->try($_->[1] . $script, %other);
	is("$r->{out}$r->{err}", "1|1\n1\nt\n1|5|6|t|1\n1\nheap", "another database behaves as in PostgreSQL, $_->[0]");
}
$n2->start;
is($n2->sql_after_barrier(q{SELECT rolconfig FROM pg_roles WHERE rolname = 'app'}), '', 'and nothing has been replicated');

done_testing;
