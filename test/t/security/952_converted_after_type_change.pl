# ALTER TYPE and ALTER DOMAIN can leave a local table with contents that no node could load.  Its conversion finds that
# out, even if there is no other member yet (src/features/convert/converted_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %app = (user => 'app');
my $convert = 'SELECT paxos_replicate_database()';
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');

my $rows = q{INSERT INTO t VALUES ('(1,1)'), ('(1,2)')};
my ($add, $drop) = map { "ALTER TYPE c $_" } 'ADD ATTRIBUTE n int', 'DROP ATTRIBUTE b';
my $generated = 'CREATE TABLE t (v c, g boolean GENERATED ALWAYS AS (v IS NOT NULL) STORED)';

for (
	[ "CREATE TABLE t (v c UNIQUE); $rows", $drop, '23505', qr/could not create unique index/ ],
	[ "$generated; $rows", $add, '55000', qr/has outdated values/ ],
	[ q{CREATE TYPE r AS RANGE (subtype = c); CREATE TABLE t (v r); INSERT INTO t VALUES (r('(1,2)', '(2,1)'))},
		'ALTER TYPE c DROP ATTRIBUTE a', '22000', qr/range lower bound/ ],
	[ "CREATE TABLE t (v c) PARTITION BY LIST ((v IS NOT NULL)); CREATE TABLE p PARTITION OF t FOR VALUES IN (true); $rows",
		$add, '23514', qr/partition constraint/ ],
	[ 'CREATE DOMAIN d AS int; CREATE TABLE t (n int); CREATE INDEX ON t ((n::d + 1)); INSERT INTO t VALUES (1)',
		'ALTER DOMAIN d ADD CHECK (VALUE > 5)', '23514', qr/value for domain/ ])
{
	my ($setup, $change, @error) = @$_;
	$n1->sql("CREATE SCHEMA s; SET search_path = s; CREATE TYPE c AS (a int, b int); $setup", %app);
	$n1->sql("SET search_path = s; $change", %app);
	$n1->fails($convert, @error, sprintf('%.70s', $setup));
	$n1->sql('DROP SCHEMA s CASCADE', %app);
}

$n1->sql("CREATE SCHEMA s; SET search_path = s; CREATE TYPE c AS (a int, b int); $generated; $rows; CREATE INDEX ON t (v)", %app);
$n1->sql($convert);
is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 's.t'::regclass}), 1, 'a table without such contents is converted');

$n1->sql('SET search_path = s; DROP TABLE t', %app);
$n1->sql("SET search_path = s; $_", %app) for "SET paxos.ddl = tables; $generated USING heap", $rows, $add;
$n1->fails('ALTER TABLE s.t SET ACCESS METHOD paxos', '55000', qr/has outdated values/, 'SET ACCESS METHOD', %app);

done_testing;
