# COPY and TRUNCATE have their own code for ordered sequences, which must check what PostgreSQL checks
# (src/features/sequences/copy_defaults.c, src/features/sequences/calls.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE ROLE app LOGIN;
CREATE ROLE report BYPASSRLS ROLE app;
CREATE SCHEMA mine AUTHORIZATION app;
CREATE TABLE guarded (id serial PRIMARY KEY, who text);
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
GRANT INSERT ON guarded TO app;
GRANT INSERT (id) ON guarded TO report;
GRANT USAGE ON SEQUENCE guarded_id_seq TO app;
CREATE TABLE t (id serial PRIMARY KEY, v text);
GRANT SELECT, TRUNCATE ON t TO app;
GRANT SELECT ON SEQUENCE t_id_seq TO app;
SQL

# ---- a condition that changes the role ----

$n1->fails(<<'SQL', '0A000', qr/row-level security/, 'the role that may insert is subject to the policies', %app);
CREATE FUNCTION pg_temp.back() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$BEGIN PERFORM set_config('role', 'none', false); RETURN true; END$$;
SET ROLE report;
COPY guarded (who) FROM STDIN WHERE pg_temp.back();
boss
\.
SQL
is($n1->try("COPY t (v) FROM STDIN WHERE tableoid <> 0;\nx\n\\.\nSELECT count(*) FROM t")->{out}, 1, 'a condition can use tableoid');

# ---- a name that passes to another table ----

$n1->sql('INSERT INTO t SELECT FROM generate_series(1, 50)');
$c->await_equal;
my ($reader, $s) = map { $n2->session(%app) } 1, 2;
$reader->query('BEGIN; SELECT FROM public.t');
$s->query('SET search_path = mine, public; SET paxos.row_locks = local; TABLE public.t_id_seq');
my $highest = $n1->sql('WITH i AS (INSERT INTO t SELECT FROM generate_series(1, 10) RETURNING id) SELECT max(id) FROM i');
$n2->sql('SELECT paxos_barrier()');
$s->ask('TRUNCATE t RESTART IDENTITY');
$n2->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $s->{pid} AND NOT granted");
$n2->sql('CREATE TABLE mine.t (id int PRIMARY KEY)', %app);
$reader->query('COMMIT');
is($s->answer, '', "TRUNCATE finds the role's own table");
cmp_ok($n1->sql_after_barrier(q{SELECT nextval('public.t_id_seq')}), '>', $highest, "and leaves the other table's sequence alone");
done_testing;
