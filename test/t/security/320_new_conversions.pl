# A new parent, OF type or cast must not change what a stored definition means to a node that joins
# (src/features/ddl/bindings/stored_call.c, src/features/ddl/bindings/loadable.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');

# ---- An overload and a conversion together capture a call.  In the statements, % is the name of the case.
my %cases = (
	typed => [ 'CREATE TYPE %_p AS (a int)', 'ALTER TABLE %_t OF %_p' ],
	child => [ 'CREATE TABLE %_p (a int)', 'ALTER TABLE %_t INHERIT %_p' ],
	partition => [ 'CREATE TABLE %_p (a int) PARTITION BY LIST (a)', 'ALTER TABLE %_p ATTACH PARTITION %_t DEFAULT' ],
	cast => [ 'CREATE TYPE %_p AS (a int)', 'CREATE CAST (%_t AS %_p) WITH INOUT AS IMPLICIT' ]);
my ($one, $other) = map { $_->session(%app) } $n1, $n2;
$other->query(q{SET lock_timeout = '300ms'});
my @views;
for my $kind (sort keys %cases)
{
	for my $order (qw(serial overload_open conversion_open))
	{
		my $name = "${kind}_$order";
		my ($target, $conversion, $table, $view, $overload) = map { s/%/$name/gr } @{ $cases{$kind} },
		  'CREATE TABLE %_t (a int); INSERT INTO %_t VALUES (1)',
		  q{CREATE FUNCTION %_f(anyelement, anycompatible) RETURNS text LANGUAGE sql AS $$SELECT 'original'$$;
			CREATE VIEW % AS SELECT %_f(t, 1) FROM %_t t},
		  q{CREATE FUNCTION %_f(%_p, int) RETURNS text LANGUAGE sql AS $$SELECT 'overload'$$};
		$n1->sql("$target; $table", %app);
		$n1->sql($view);
		push @views, $name;
		if ($order eq 'serial')
		{
			$n1->sql($overload, %app);
			$n1->fails($conversion, '0A000', qr/would invalidate/, $conversion, %app);
			is($n1->try("DROP FUNCTION ${name}_f(${name}_p, int); $conversion", %app)->{err}, '', '... but not without the overload');
			next;
		}
		my ($first, $second) = $order eq 'overload_open' ? ($overload, $conversion) : ($conversion, $overload);
		is($one->query("BEGIN; $first"), '', "$name: one statement is harmless");
		like($other->query($second) . $one->end, qr/ERROR:  (40001|55P03)/, '... and a concurrent one conflicts with it');
	}
}
$_->close for $one, $other;

# ---- Stored conversions
$n1->sql(<<'SQL', %app);
CREATE TYPE c AS (a int);
CREATE TYPE d AS (a int);
CREATE TABLE typed OF c;
CREATE VIEW converts AS SELECT (typed::c).a FROM typed;
CREATE TYPE mood AS ENUM ('a');
SQL
$n1->fails('ALTER TABLE typed OF d', '0A000', qr/converts a row/, 'another OF type', %app);
$n1->fails('ALTER TABLE typed ADD CHECK ((typed::c).a > 0)', '0A000', qr/cannot convert the row/, 'a conversion in a constraint', %app);
$n1->fails("CREATE CAST ($_) WITH INOUT", '42501', qr/replace the conversion/, "a cast of $_", %app) for 'typed AS c', 'mood[] AS text[]';
is($n1->try('CREATE CAST (mood AS text) WITH INOUT AS IMPLICIT', %app)->{err}, '', 'a cast that converts as before');

# ---- Not even a superuser's cast may replace one.
$n1->sql(<<'SQL');
CREATE TYPE color AS ENUM ('a');
CREATE TABLE shown (one color, many color[]);
CREATE FUNCTION show(color) RETURNS text RETURN $1::text;
SQL
for ([ 'one::text', '(color AS text) WITH FUNCTION show' ], [ 'many::varchar[]', '(color[] AS varchar[]) WITH INOUT' ])
{
	my ($view, $cast) = ("CREATE VIEW shows AS SELECT $_->[0] FROM shown", "CREATE CAST $_->[1]");
	$n1->sql("DROP VIEW IF EXISTS shows; $view");
	$n1->fails($cast, '0A000', qr/without the cast/, "$cast after a view");
	is($n1->try("DROP VIEW shows; $cast; $view")->{err}, '', '... but before it');
}

PaxosSchema::same_after_snapshot($c);
is($n2->sql(join ' UNION ', map { "TABLE $_" } @views), 'original', 'and its views call the same functions');
done_testing;
