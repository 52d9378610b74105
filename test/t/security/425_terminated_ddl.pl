# A session that is terminated does not unwind its stack.  It aborts its transaction, and then drops its temporary
# objects in a new one.  The hooks must not use the state of the interrupted statement there.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

local $ENV{MALLOC_PERTURB_} = 165;    # glibc overwrites freed memory
my ($n) = PaxosCluster->new(nodes => 1)->nodes;
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n->sql(<<'SQL', %app);
CREATE FUNCTION quit(v int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS
	$$BEGIN PERFORM pg_terminate_backend(pg_backend_pid()) WHERE current_setting('my.quit', true) = 'on'; RETURN true; END$$;
CREATE DOMAIN quits AS int CHECK (quit(VALUE));
CREATE TABLE t (id int PRIMARY KEY) USING paxos;
CREATE TABLE l (v int PRIMARY KEY);
INSERT INTO l VALUES (1);
CREATE TABLE indexed (v int PRIMARY KEY);
CREATE INDEX ON indexed (v) WHERE quit(1);
SQL
my $temporary = q{CREATE TEMP TABLE s1 (v text PRIMARY KEY); INSERT INTO s1 VALUES ('a');};

for my $sql (
	'ALTER TABLE l ADD CHECK (quit(v))',
	'DO $$BEGIN ALTER TABLE l ADD CHECK (quit(v)); END$$',
	'ALTER TABLE s1 ADD c bool DEFAULT quit(1)',
	'REINDEX TABLE CONCURRENTLY indexed',
	q{DO $$BEGIN FOR i IN 2 .. 30 LOOP EXECUTE format('CREATE TEMP TABLE s%s (v text PRIMARY KEY)', i); END LOOP; END$$; }
	. q{SET paxos.ddl = 'all'; BEGIN; CREATE VIEW v AS SELECT '{1}'::quits[] AS a},
	'CREATE TABLE made USING paxos AS SELECT quit(v) FROM l',
	'INSERT INTO t SELECT g FROM generate_series(1, 3) g WHERE g < 3 OR quit(g)',
	'ALTER TABLE t ADD c bool DEFAULT quit(1)')
{
	my $r = $n->try("SELECT pg_backend_pid(); $temporary SET my.quit = on; $sql", %app);
	is($r->{sqlstate}, '57P01', $sql);
	PaxosCluster::poll('the session has exited', sub { !kill 0, $r->{out} });
	$n->poll_sql('SELECT true');
	is($n->sql(q{SELECT count(*) FROM pg_class WHERE relpersistence = 't'}), 0, '... and its temporary tables are dropped');
}

$n->sql('CREATE TABLE closed (id int PRIMARY KEY, v int, g int GENERATED ALWAYS AS (v) STORED) USING paxos');
my $r = $n->try("SELECT pg_backend_pid(); $temporary SET exit_on_error = on; UPDATE closed SET v = 1", %app);
is($r->{sqlstate}, '42501', 'a session ends while the executor starts');
PaxosCluster::poll('the session has exited', sub { !kill 0, $r->{out} });
$n->poll_sql('SELECT true');

is(join("\n", $n->log_since(0) =~ /(terminated by signal.*)/g), '', 'no process has crashed');
done_testing;
