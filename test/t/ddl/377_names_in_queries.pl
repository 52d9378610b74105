# The text of a stored query must refer to the same columns as its tree (src/features/ddl/deparse/round_trip.c, src/features/ddl/bindings/references.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my %app = (user => 'app');
my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my $tables = 'CREATE TABLE t (a int PRIMARY KEY); CREATE TABLE u (b int); CREATE TYPE c AS (a int); CREATE TABLE w (x c[])';
my $captured = 'SELECT 1 AS n FROM t FULL JOIN t t2 USING (a) AS j WHERE EXISTS (SELECT FROM t t3 WHERE t3.a = j.a)';

$n1->sql("CREATE SCHEMA s; SET search_path = s; $tables; CREATE VIEW v AS $captured");
like($n1->sql('SELECT * FROM paxos_conversion_obstacles()'), qr/s\.v.*other columns/s, 'a faulty view is not converted');
$n1->sql('DROP SCHEMA s CASCADE');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');
$n1->sql("$tables; CREATE FUNCTION rows_of_t() RETURNS t RETURN NULL::t", %app);

sub rejected
{
	my ($setup, $sql) = @_;
	my $text = defined $setup ? "BEGIN; $setup; DO 'BEGIN RAISE WARNING ''ready''; END'; $sql; ROLLBACK" : $sql;
	my $ready = defined $setup ? 'ready' : '';
	return like($n1->try($text, %app)->{err}, qr/$ready.*0A000.*(?:would invalidate|cannot be replicated).*HINT/s, $sql);
}

for my $case (
	[ '', "CREATE VIEW v AS $captured" ],
	[ '', "CREATE MATERIALIZED VIEW v AS $captured" ],
	[ '', "CREATE POLICY p ON u USING (b IN ($captured))" ],
	[ '', "CREATE RULE r AS ON DELETE TO u DO $captured" ],
	[ 'CREATE VIEW v AS SELECT 1 AS n', "CREATE OR REPLACE VIEW v AS $captured" ],
	[ 'CREATE POLICY p ON u USING (true)', "ALTER POLICY p ON u USING (b IN ($captured))" ],
	[ 'CREATE FUNCTION f() RETURNS int RETURN 1', "CREATE OR REPLACE FUNCTION f() RETURNS int RETURN ($captured)" ],
	[ 'CREATE FUNCTION f(int[]) RETURNS int RETURN 1; ALTER TABLE t ALTER a SET DEFAULT f(ARRAY[1])',
		'CREATE OR REPLACE FUNCTION f(VARIADIC int[]) RETURNS int RETURN 1' ],
	[ 'CREATE FUNCTION f(int, int[]) RETURNS int RETURN 1; CREATE AGGREGATE g(int[]) (SFUNC = f, STYPE = int); CREATE VIEW v AS SELECT g(ARRAY[1])',
		'CREATE OR REPLACE AGGREGATE g(VARIADIC int[]) (SFUNC = f, STYPE = int)' ],
	[ 'CREATE PROCEDURE f() BEGIN ATOMIC INSERT INTO t VALUES (1) ON CONFLICT (a) DO UPDATE SET a = excluded.a; END', 'ALTER TABLE t RENAME TO excluded' ],
	[ 'CREATE RULE r AS ON UPDATE TO u DO INSERT INTO t SELECT new.b', 'ALTER TABLE t RENAME TO new' ],
	[ 'CREATE VIEW v AS SELECT x.a FROM t JOIN t t2 USING (a) AS x', 'ALTER TABLE t RENAME TO x' ],
	[ 'CREATE VIEW v AS SELECT to_json(j) FROM (t CROSS JOIN u) j', 'ALTER TABLE t ADD z int' ],
	[ 'CREATE VIEW v AS SELECT (x.r).a FROM (SELECT j AS r FROM (t CROSS JOIN u) j) x', 'ALTER TABLE t RENAME a TO z' ],
	[ 'CREATE PROCEDURE f() BEGIN ATOMIC UPDATE t SET a = 1 FROM u FULL JOIN u u2 USING (b) WHERE b = a; END', 'ALTER TABLE t ADD b int' ],
	[ 'CREATE VIEW v AS SELECT * FROM rows_of_t(); ALTER TABLE t RENAME a TO z', 'ALTER TABLE t ADD a text' ],
	[ 'CREATE VIEW v AS SELECT * FROM rows_of_t() WITH ORDINALITY', 'ALTER TABLE t ADD z text' ],
	[ 'CREATE VIEW v AS SELECT -coalesce(t.a, t2.a) AS n FROM t FULL JOIN t t2 USING (a) ORDER BY a', 'ALTER VIEW v RENAME n TO a' ],
	[ 'CREATE FUNCTION f(p int) RETURNS int RETURN (SELECT 1 FROM w, unnest(x) f WHERE a = p)', 'ALTER TYPE c ADD ATTRIBUTE p int' ],
	[ 'CREATE VIEW v AS SELECT q FROM w, unnest(x, x) f(p, q)', 'ALTER TYPE c ADD ATTRIBUTE z int' ])
{
	rejected(@$case);
}

# The trees of these differ from those of their texts, or come to do so.
$n1->sql(<<'SQL', %app);
CREATE VIEW listed (n) AS VALUES (1), (2);
CREATE RECURSIVE VIEW counted (n) AS VALUES (1) UNION SELECT n + 1 FROM counted WHERE n < 3;
CREATE VIEW repeated AS SELECT a, a AS b, rank() OVER (ORDER BY a) + rank() OVER (ORDER BY t.a) AS r FROM t GROUP BY 1, 2 ORDER BY 1, 2;
CREATE VIEW joined AS SELECT j.* FROM (t CROSS JOIN u) j;
CREATE VIEW called AS SELECT * FROM rows_of_t();
CREATE VIEW merged AS SELECT a FROM t FULL JOIN t t2 USING (a) WHERE EXISTS (SELECT FROM u WHERE b = a);
CREATE VIEW numbered AS SELECT n FROM w, unnest(x) WITH ORDINALITY f(a, n);
CREATE RULE r AS ON UPDATE TO u WHERE new.b > old.b DO INSERT INTO t SELECT a + new.b FROM rows_of_t() ON CONFLICT (a) DO UPDATE SET a = excluded.a;
CREATE FUNCTION output_first(OUT o int, i int) RETURN $1;
CREATE TABLE parted (a int, PRIMARY KEY (a) WITH (fillfactor = 50) DEFERRABLE) PARTITION BY LIST (a);
SQL
is($n1->try($_, %app)->{err}, '', $_) for 'ALTER TABLE t ADD z int', 'ALTER TABLE t DROP z', 'ALTER TYPE c RENAME ATTRIBUTE a TO z';
rejected(undef, $_) for 'ALTER TABLE u ADD a int', 'ALTER TYPE c ADD ATTRIBUTE y bigint';

# An earlier version can have accepted a change that makes a view faulty.
$n1->sql('ALTER TABLE u ADD hidden int');
$c->await_equal;
$_->sql(q{SET paxos.ddl = tables; UPDATE pg_attribute SET attname = 'a' WHERE attrelid = 'u'::regclass AND attname = 'hidden'}) for $n1, $n2;
is($n1->try($_, %app)->{err}, '', "with a faulty view: $_")
  for 'ALTER TABLE u ADD other int', 'ALTER VIEW merged RENAME TO faulty', 'ALTER VIEW faulty SET (security_barrier)', 'ALTER TABLE u DROP a';

PaxosSchema::resync($c, $n2);
is($n2->sql(q{SELECT reloptions FROM pg_class WHERE relname = 'parted_pkey'}), '{fillfactor=50}', 'a snapshot has the parameters of a partitioned key');
done_testing;
