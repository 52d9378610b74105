# Temporary views that do not fit into the lock table give way, too (src/apply/temporary_batches.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "max_locks_per_transaction = 10\nmax_connections = 50\n");
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN';
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY, a int, b int, c int, d int) PARTITION BY HASH (id); CREATE TABLE p PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0)');
my $guest = $n2->session(user => 'guest');
$guest->query('CREATE TEMP VIEW unrelated AS SELECT 1');

# The second statement has %1$s for its number, and %2$s for the previous one.
sub create_many
{
	my ($first, $next) = @_;
	$c->await_equal;
	is($guest->query("$first; DO \$\$BEGIN FOR i IN 1..1500 LOOP EXECUTE format('$next', i, i - 1); COMMIT; END LOOP; END\$\$"), '', $next);
	return;
}

sub only_unrelated_stays
{
	my ($name) = @_;
	$c->await_equal;
	is($guest->query(q{SELECT relname FROM pg_class WHERE relpersistence = 't' AND relkind = 'v'}), 'unrelated', $name);
	return;
}

create_many('', 'CREATE TEMP VIEW v%1$s AS SELECT a FROM t');
$n1->sql('ALTER TABLE t ALTER a TYPE bigint');
only_unrelated_stays('views of a column are dropped');

create_many('CREATE TEMP VIEW v0 AS SELECT b FROM t', 'CREATE TEMP VIEW v%1$s AS TABLE v%2$s');
$n1->sql('BEGIN; ALTER TABLE t DROP b; COMMIT');
only_unrelated_stays('so is a chain of views');

$n1->sql('CREATE FUNCTION highest() RETURNS int RETURN (SELECT max(c) FROM t)');
create_many('CREATE TEMP VIEW caller AS SELECT highest()', 'CREATE TEMP VIEW v%1$s AS SELECT c FROM t');
$n2->sql('SELECT paxos_resync()');
$n2->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
only_unrelated_stays('a snapshot drops them');

create_many('', 'CREATE TEMP VIEW v%1$s AS SELECT d FROM t');
my @creators = map { $n2->start_sql(<<'SQL', user => 'guest') } 1 .. 3;
SET synchronous_commit = off;
DO $$BEGIN FOR i IN 1..20000 LOOP
	BEGIN EXECUTE format('CREATE TEMP VIEW w%s AS SELECT d FROM t', i); EXCEPTION WHEN query_canceled THEN END;
	COMMIT;
END LOOP; END$$
SQL
$n2->poll_sql(q{SELECT count(*) = 3 FROM pg_class WHERE relname = 'w1'});
$n1->sql('ALTER TABLE t DROP d');
ok(!$n2->finish_sql($_)->{ok}, 'a session that keeps creating views does not keep the column') for @creators;
only_unrelated_stays('and they are dropped');

create_many('', 'CREATE FUNCTION pg_temp.f%1$s(t) RETURNS int RETURN 1; ALTER FUNCTION pg_temp.f%1$s DEPENDS ON EXTENSION plpgsql');
create_many('', "CREATE FUNCTION pg_temp.g%1\$s($_) RETURNS int RETURN 1") for 'p', 'p[]', 'p, p';
$n1->sql('DROP FUNCTION highest; DROP TABLE t');
$c->await_equal;
is($guest->query('SELECT count(*) FROM pg_proc WHERE pronamespace = pg_my_temp_schema()'), 0, 'functions go with the table');
unlike($n2->log_since(0), qr/out of shared memory/, 'the lock table is never full');
$guest->close;

done_testing;
