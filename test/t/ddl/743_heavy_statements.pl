# Statements that read or fill large tables in less obvious ways are applied by workers, too.
use strict;
use warnings;
use PaxosCluster;
use PaxosParallel;
use Test::More;

my $c = parallel_cluster();
my ($n1, $n2, $n3) = $c->nodes;

$n1->sql('CREATE TABLE short (id int PRIMARY KEY) USING paxos');
by_workers($c, 'INSERT INTO short SELECT generate_series(1, 1000)');

# ---- CREATE TABLE AS ----

$_->sql('CREATE ROLE maker; GRANT CREATE ON SCHEMA public TO maker; REVOKE TEMPORARY ON DATABASE ' . $_->sql('SELECT current_database()') . ' FROM PUBLIC')
  for $c->nodes;
$n3->sql('GRANT SELECT ON gate TO PUBLIC');
$n1->sql('CREATE SEQUENCE calls; GRANT ALL ON calls TO maker');
by_workers($c, q{SET ROLE maker; CREATE TABLE made (n, t) USING paxos WITH (fillfactor = 70) AS
	SELECT nextval('calls'), repeat('x', 100) COLLATE "C" FROM generate_series(1, 2000)});
is($c->same_everywhere(q{SELECT count(*), max(n), pg_collation_for(max(t)),
	(SELECT (relowner::regrole, reloptions) FROM pg_class WHERE relname = 'made') FROM made}, 'the new table'),
	'2000|2000|"C"|(maker,{fillfactor=70})', 'its query has run once');
is($n1->sql(q{SELECT count(*) FROM pg_class WHERE relname LIKE 'paxos\_rows%'}), 0, 'no other table is left');
like($n1->sql("\\set QUIET off\nCREATE TABLE counted USING paxos AS TABLE big"), qr/^SELECT 2000$/, 'it reports its rows');
$n1->fails('CREATE TABLE refused USING paxos AS SELECT filler, 1::regclass FROM big', '0A000', qr/regclass/, 'a type that is not supported');
is($n1->sql(q{SELECT to_regclass('refused') IS NULL}), 't', 'leaves no table');

# ---- domains ----

$n1->sql(q{SET paxos.ddl = 'all'; CREATE DOMAIN amount AS int;
	CREATE TABLE paid (a amount, filler text) USING paxos; INSERT INTO paid SELECT id, filler FROM big});
nothing_left($c, 'a domain');
by_workers($c, 'ALTER DOMAIN amount ADD CHECK (VALUE > 0)');
by_workers($c, 'ALTER DOMAIN amount SET NOT NULL');
$n1->sql('ALTER DOMAIN amount ADD CONSTRAINT limited CHECK (VALUE < 5000) NOT VALID');
by_workers($c, 'ALTER DOMAIN amount VALIDATE CONSTRAINT limited');
is($n1->try('ALTER DOMAIN amount ADD CHECK (VALUE > 5)')->{sqlstate}, '23514', 'a constraint that the rows violate');
is($n2->try('INSERT INTO paid VALUES (0)')->{sqlstate}, '23514', 'the others are enforced');

# ---- partitions ----

$n1->sql(q{CREATE TABLE tree (id int, filler text) PARTITION BY RANGE (id) USING paxos;
	CREATE TABLE rest PARTITION OF tree DEFAULT; INSERT INTO tree SELECT id, filler FROM big;
	CREATE TABLE branch (LIKE tree) USING paxos; INSERT INTO branch SELECT -id, filler FROM big;
	ALTER TABLE tree ADD CONSTRAINT filled CHECK (filler <> '') NOT VALID});
nothing_left($c, 'a partitioned table');
by_workers($c, 'ALTER TABLE tree VALIDATE CONSTRAINT filled');
$n1->sql(q{ALTER TABLE branch ADD CONSTRAINT filled CHECK (filler <> '')});
nothing_left($c, 'a future partition');
by_workers($c, 'ALTER TABLE tree ATTACH PARTITION branch FOR VALUES FROM (MINVALUE) TO (0)');
by_workers($c, 'CREATE TABLE twig PARTITION OF tree FOR VALUES FROM (5000) TO (6000)');
is($n3->sql(q{INSERT INTO tree VALUES (5000, 'x') RETURNING tableoid::regclass}), 'twig', 'the new partition takes rows');
is($n1->try('CREATE TABLE clash PARTITION OF tree FOR VALUES FROM (1) TO (10)')->{sqlstate}, '23514', 'one that rows of the default partition belong to');

$n1->sql('SELECT paxos_replicate_database()');
by_workers($c, 'CREATE TABLE again AS TABLE big');
by_workers($c, 'ALTER DOMAIN amount ADD CHECK (VALUE <> 7000)');

done_testing();
