# An overload must not capture any name that a definition looks up by the types of its arguments (src/features/ddl/bindings/call.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1) = $c->nodes;
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app; CREATE EXTENSION citext');

# A definition, the operator that an overload for its domain could capture, and any other type of its left operand.
# In the statements, % is the name of the case.
my %cases = (
	rows => [ 'CREATE VIEW %_v AS SELECT (a, a) < (b, b) FROM %_t', '<' ],
	sort => [ 'CREATE VIEW %_v AS SELECT a FROM %_t ORDER BY a USING ~<~', '~<~' ],
	frame => [ 'CREATE VIEW %_v AS SELECT rank() OVER (ORDER BY a USING ~<~) FROM %_t', '~<~' ],
	aggregate => [ 'CREATE VIEW %_v AS SELECT array_agg(a ORDER BY a USING ~<~) FROM %_t', '~<~' ],
	exclusion => [ 'ALTER TABLE %_t ADD EXCLUDE (a WITH =)', '=' ],
	expression => [ 'ALTER TABLE %_t ADD EXCLUDE ((id + 1) WITH =, id WITH =, (coalesce(a, b)) WITH =)', '=' ],
	subquery => [ 'CREATE VIEW %_v AS SELECT a IN (SELECT b FROM %_t) FROM %_t', '=', 'citext' ],
	subquery_row => [ 'CREATE VIEW %_v AS SELECT (a, a) < (SELECT b, b FROM %_t) FROM %_t', '<', 'citext' ],
	default_sort => [ 'CREATE VIEW %_v AS SELECT a FROM %_t ORDER BY a', '<' ]);
for my $name (sort keys %cases)
{
	my $left = $cases{$name}[2] // '%_d';
	my ($table, $definition, $function, $overload) = map { s/%/$name/gr }
	  'CREATE DOMAIN %_d AS citext; CREATE TABLE %_t (id int PRIMARY KEY, a %_d, b %_d)', $cases{$name}[0],
	  "CREATE FUNCTION %_f($left, %_d) RETURNS boolean RETURN true",
	  "CREATE OPERATOR $cases{$name}[1] (LEFTARG = $left, RIGHTARG = %_d, FUNCTION = %_f)";
	$n1->sql($_) for $table, $definition;
	$n1->sql($function, user => 'app');

	# In a row comparison, the conversion of the operands is part of the text.
	is($n1->try($overload, user => 'app')->{sqlstate}, $name =~ /^(rows|default_sort)$/ ? '00000' : '0A000', $definition);
}

$n1->sql(<<'SQL');
CREATE FUNCTION last(anyelement) RETURNS text LANGUAGE sql AS $$SELECT 'original'$$;
CREATE FUNCTION combine(anyelement, anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
CREATE FUNCTION undo(anyelement, anyelement) RETURNS anyelement STRICT LANGUAGE sql AS 'SELECT $1';
CREATE FUNCTION moving(anyelement, int) RETURNS text LANGUAGE sql AS $$SELECT 'original'$$;
CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int, FINALFUNC = last, COMBINEFUNC = combine,
	MSFUNC = int4pl, MINVFUNC = undo, MSTYPE = int, MFINALFUNC = moving, MFINALFUNC_EXTRA);
CREATE FUNCTION step(anyelement, text) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
CREATE FUNCTION pick(anyelement, date) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
CREATE AGGREGATE ordered(date ORDER BY text) (SFUNC = step, STYPE = int, FINALFUNC = pick);
SQL
$n1->fails("CREATE FUNCTION $_ STRICT RETURN 0", '0A000', qr/would mean/, $_, user => 'app')
  for (map { "$_ RETURNS text" } 'last(int)', 'moving(int, int)'),
  map { "$_ RETURNS int" } 'combine(int, int)', 'undo(int, int)', 'step(int, text)', 'pick(int, date)';
is($n1->try('CREATE FUNCTION last(date) RETURNS int RETURN 0', user => 'app')->{err}, '', 'an overload that captures nothing');

# ---- Implicit casts that the text of a query does not show (src/features/ddl/bindings/common_type.c)
$n1->sql(<<'SQL');
CREATE TYPE a AS ENUM ('1');
CREATE TYPE b AS ENUM ('1');
CREATE TABLE t (id int, a a, b b, v varchar, n numeric);
CREATE CAST (a AS b) WITH INOUT AS IMPLICIT;
CREATE CAST (a AS int) WITH INOUT AS IMPLICIT;
CREATE VIEW ordinary AS SELECT id, v FROM t UNION SELECT n, 'x'::text FROM t UNION ALL VALUES (1, NULL), (2.5, 'y'::varchar), ('3', 'z'::name)
	UNION SELECT id, CASE v WHEN 'a' THEN v END FROM t FULL JOIN (SELECT 1::bigint AS id, ''::text AS v) u USING (id, v);
SQL
for my $query ('SELECT a FROM t UNION ALL SELECT b FROM t', 'SELECT ARRAY[a] FROM t UNION ALL SELECT ARRAY[b] FROM t', q{VALUES ('1'::a), ('1'::b)})
{
	$n1->sql("CREATE VIEW v AS $query");
	$n1->fails('DROP CAST (a AS b)', '2BP01', qr/view (public\.)?v/, $query);
	$n1->fails('CREATE CAST (b AS a) WITH INOUT AS IMPLICIT', '0A000', qr/common type/, '... and the reverse cast');
	$n1->sql('DROP VIEW v');
}
$n1->sql('CREATE VIEW v AS SELECT CASE a WHEN id THEN 1 END FROM t');
$n1->fails('CREATE CAST (a AS bigint) WITH INOUT AS IMPLICIT', '0A000', qr/ambiguous/, 'a second cast for a simple CASE');

$n1->sql(<<'SQL');
CREATE TYPE c AS ENUM ('1');
CREATE FUNCTION c_to_b(c) RETURNS b RETURN '1'::b;
CREATE CAST (c AS b) WITH FUNCTION c_to_b AS IMPLICIT;
CREATE VIEW w AS SELECT NULL::c UNION ALL SELECT NULL::b;
SQL
$n1->fails('DROP FUNCTION c_to_b CASCADE', '2BP01', qr/common type/, 'a cast that would go with its function');
is($n1->try('DROP TYPE c CASCADE')->{sqlstate}, '00000', '... unless the view goes, too');

PaxosSchema::same_after_snapshot($c);
done_testing;
