# Indexes on SQL functions that are not declared IMMUTABLE, which PostgreSQL accepts because it inlines them.
#
# Fails without each of these:
#	a body is inlined only where it has its meaning (paxos_function_means) ("whatever the search path is")
#	a rebuild forgets the old body, and does not cache the new one (paxos_index_rebuild) ("in one transaction")
#	a learner must be able to inline it (paxos_code_check) ("costly arguments")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$n[0]->sql($_)
  for 'CREATE ROLE app LOGIN', 'CREATE ROLE stranger', 'GRANT CREATE ON SCHEMA public TO app', 'CREATE SCHEMA own AUTHORIZATION app',
  'CREATE EXTENSION citext', q{CREATE FUNCTION early(text) RETURNS text LANGUAGE sql AS 'SELECT upper($1)'},
  'CREATE TABLE old (name text)', 'CREATE UNIQUE INDEX ON old (early(name))', q{INSERT INTO old VALUES ('a')},
  'SELECT paxos_replicate_database()';
$c->await_equal;
my ($app, $other) = map { $_->session } @n[ 0, 1 ];
$_->query('SET client_min_messages = warning; SET ROLE app') for $app, $other;

sub works
{
	my ($session, @statements) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($session->query($_), '', substr($_, 0, 100)) for @statements;
	return;
}

sub by_index
{
	my ($query, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $settings = 'SET enable_seqscan = off;';
	my @found = map { $_->sql("$settings $query") . ($_->sql("$settings EXPLAIN $query") =~ /Index Cond/ ? '' : ' without index') } @n;
	return is_deeply(\@found, [ ($expected) x 3 ], $name);
}

sub define
{
	my ($body) = @_;
	return "CREATE OR REPLACE FUNCTION canon(text) RETURNS text LANGUAGE sql AS \$\$SELECT $body\$\$";
}

by_index(q{SELECT name FROM old WHERE early(name) = 'A'}, 'a', 'such an index is converted');
works($app, define(q{replace(lower($1), '-', '_')}), 'CREATE TABLE crate (id int PRIMARY KEY, name text)', q{INSERT INTO crate VALUES (1, 'A-b')},
	'CREATE UNIQUE INDEX crate_name ON crate (canon(name))', 'ALTER TABLE crate ALTER name TYPE varchar(50)',
	'CREATE FUNCTION even(int) RETURNS boolean LANGUAGE sql STABLE RETURN $1 % 2 = 0', 'CREATE INDEX ON crate (name) WHERE even(id)',
	'CREATE TABLE copy (LIKE crate INCLUDING ALL)', 'ALTER TABLE copy ADD EXCLUDE (canon(id::text) WITH =)', 'DROP TABLE copy');
like($other->query(q{INSERT INTO crate VALUES (2, 'a_B')}), qr/23505/, 'the index holds on another node');
works($other, q{INSERT INTO crate VALUES (2, 'C-d')});
by_index(q{SELECT id FROM crate WHERE canon(name) = canon('c-D')}, 2, 'every node maintains it, and queries use it');
is($n[2]->sql(q{SELECT provolatile FROM pg_proc WHERE proname = 'canon'}), 'v', 'the function stays as it was declared');

# ---- sessions in which the body would mean something else ----

works($app, q{CREATE FUNCTION own.lower(text) RETURNS text LANGUAGE sql IMMUTABLE RETURN 'other'});
my $odd = $n[1]->session;
$odd->query('SET ROLE app; SET search_path = own, pg_catalog, public');
like($odd->query(q{INSERT INTO crate VALUES (3, 'a-b')}), qr/23505/, 'whatever the search path is');

# The session has cached the call.  The first row prepares it with the usual path, and the second executes it.
works($app, 'CREATE TABLE late (n int, name text)', 'CREATE UNIQUE INDEX ON late ((CASE WHEN n > 0 THEN canon(name) END))',
	q{INSERT INTO late VALUES (1, 'x')});
works($odd, q{INSERT INTO late VALUES (0, 'y')}, 'RESET search_path');
like($odd->query(q{INSERT INTO late VALUES (0, 'z'), (length(set_config('search_path', 'own, pg_catalog, public', true)), 'X')}),
	qr/23505/, 'nor if the path changes during the statement');
$odd->close;

# ---- what cannot be inlined on every node ----

works($app, q{CREATE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower($1)'});
for my $case (
	[ '$1 || (random() > 0)::text', qr/random\(\), which is not immutable/ ],
	[ q{concat($1, '')}, qr/concat.*not immutable/ ],
	[ 'folded($1)', qr/folded\(text\), which is user-defined/ ],
	[ '$1::bytea::text', qr/depend on settings/ ],
	[ '(SELECT $1)', qr/not known to give the same/ ])
{
	like($other->query(define($case->[0])), qr/0A000.*$case->[1]/s, "refused: $case->[0]");
}
like($other->query(define('$1::citext::text')), qr/42704/, 'names outside pg_catalog need their schema');
like($other->query($_), qr/0A000/, "refused: $_")
  for 'ALTER FUNCTION canon SET search_path = public', 'ALTER FUNCTION canon SECURITY DEFINER', 'REVOKE ALL ON FUNCTION canon FROM PUBLIC, app',
  q{CREATE OR REPLACE FUNCTION canon(text) RETURNS text LANGUAGE plpgsql AS 'BEGIN LOOP END LOOP; END'},
  'CREATE TABLE word (w text) PARTITION BY LIST (canon(w))';
works($app, q{CREATE FUNCTION twice(text) RETURNS text LANGUAGE sql AS 'SELECT $1 || $1'}, 'SET cpu_operator_cost = 0');
like($app->query('CREATE INDEX ON crate (twice(' . ('lower(' x 12) . 'name' . (')' x 14)), qr/0A000|42P17/, 'costly arguments');
works($app, 'RESET cpu_operator_cost', q{CREATE FUNCTION label(int) RETURNS text LANGUAGE sql AS $$SELECT 'n' || $1$$},
	'CREATE INDEX ON crate (label(id))');

# ---- a new body ----

like($other->query(define(q{'x'::text})), qr/23505/, 'the rows must allow a new body');
works($other, q{INSERT INTO crate VALUES (3, 'e')}, define('upper($1)'), q{INSERT INTO crate VALUES (4, 'a_b')});
by_index(q{SELECT sum(id) FROM crate WHERE canon(name) IN ('A-B', 'A_B', 'E')}, 8, 'which rebuilds the index');
like($other->query(q{SET enable_seqscan = off; EXPLAIN SELECT FROM crate WHERE canon(name) = 'E'}), qr/Index Cond/, 'also for its own session');

works($app, 'BEGIN', 'CREATE TABLE tag (name text)', 'CREATE UNIQUE INDEX ON tag (canon(name))', q{INSERT INTO tag VALUES ('a')},
	define('lower($1)'), q{INSERT INTO tag VALUES ('B')}, 'SAVEPOINT s', define('$1'), q{INSERT INTO tag VALUES ('b')}, 'ROLLBACK TO s',
	q{INSERT INTO tag VALUES ('C')}, 'COMMIT');
by_index(q{SELECT count(*) FROM tag WHERE canon(name) IN ('a', 'b', 'c')}, 3, 'several bodies in one transaction');
works($other, 'ALTER FUNCTION canon IMMUTABLE', q{INSERT INTO tag VALUES ('D')}, 'ALTER FUNCTION canon VOLATILE');

$_->close for $app, $other;
PaxosSchema::same_after_snapshot($c);
$n[2]->sql(q{INSERT INTO tag VALUES ('E')});
by_index(q{SELECT count(*) FROM tag WHERE canon(name) IN ('a', 'd', 'e')}, 3, 'a node that joins has the index');

done_testing();
