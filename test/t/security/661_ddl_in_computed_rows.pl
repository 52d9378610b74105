# A function that computes or checks the rows for DDL cannot change the tables under it (src/features/ddl/origin/rewrite.c,
# src/features/ddl/origin/matview.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

$n1->sql(<<'END', %app);
CREATE TABLE parent (v int);
CREATE TABLE first () INHERITS (parent);
CREATE TABLE second () INHERITS (parent);
INSERT INTO first VALUES (1);
INSERT INTO second VALUES (2);
CREATE FUNCTION disown(v int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	IF EXISTS (SELECT FROM pg_inherits WHERE inhrelid = 'second'::regclass) THEN
		ALTER TABLE second NO INHERIT parent;
		ALTER TABLE second DROP v;
	END IF;
	RETURN v;
END$$;
END
$n1->fails('ALTER TABLE parent ALTER v TYPE bigint USING disown(1)', '55006', qr/cannot run DDL while/, 'a conversion', %app);
$n1->fails('ALTER TABLE parent ADD CHECK (disown(v) > 0)', '55006', qr/cannot run DDL while/, 'a new constraint', %app);
is($n2->sql_after_barrier('SELECT sum(v) FROM parent'), 3, 'the tables are as they were');

# The query of EXPLAIN ANALYZE fills a temporary table, whose name it gives to another relation.
$n1->sql(<<'END', %app);
CREATE FUNCTION exchange() RETURNS text LANGUAGE plpgsql AS $$
DECLARE
	filled name := (SELECT relname FROM pg_class WHERE relname LIKE 'paxos\_rows%');
BEGIN
	EXECUTE format('ALTER TABLE %I RENAME TO aside', filled);
	EXECUTE format('ALTER TABLE other RENAME TO %I', filled);
	RETURN 'a';
END$$;
END
my $number = 0;
for my $other (
	q{CREATE TEMP TABLE other AS SELECT 'too long'::varchar AS a},
	'CREATE TEMP TABLE other AS SELECT',
	'CREATE TEMP TABLE other (a varchar(3)) PARTITION BY LIST (a)')
{
	my $session = $n1->session(%app);
	$session->query("SET paxos.local_writes = allow; $other");
	$session->ask('EXPLAIN ANALYZE CREATE MATERIALIZED VIEW m' . ++$number . ' AS SELECT exchange()::varchar(3) AS a');
	like($session->answer, qr/42804/, $other);
}
$c->await_equal;

done_testing;
