# An overload that cannot capture a call neither fails DDL nor makes it conflict (src/features/ddl/bindings/unused_overloads.c, src/features/ddl/bindings/rebuilt_calls.c, src/features/ddl/bindings/reparse.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
my %app = (user => 'app');
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
CREATE FUNCTION two(anyelement, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
SQL
$n->sql(<<'SQL', %app);
CREATE TYPE mood AS ENUM ('a');
CREATE FUNCTION f(int) RETURNS int RETURN 1;
CREATE FUNCTION f(text) RETURNS int RETURN 2;
CREATE FUNCTION two(mood, text) RETURNS int RETURN 2;
CREATE FUNCTION two(date, int) RETURNS int RETURN 3;
CREATE FUNCTION own(anyelement, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION own(mood, text) RETURNS int RETURN 2;
CREATE TABLE t (i int CHECK (two(i, i) > 0), s text);
SQL

sub commit_beside
{
	my ($user, $statement, $other) = @_;
	my $session = $n->session(user => $user);
	my $error = $session->query("BEGIN; $statement");
	die $error if $error ne '';
	$n->sql($other, %app);
	$error = $session->query('COMMIT');
	$session->close;
	return $error;
}

my $unrelated = 'CREATE TABLE unrelated (); DROP TABLE unrelated';
my $cast = 'CREATE CAST (text AS mood) WITH INOUT AS IMPLICIT';
is(commit_beside('postgres', 'CREATE VIEW v AS SELECT f(1)', $unrelated), '', q{an overload of the callee's owner is no reason for a conflict});
like(commit_beside('postgres', 'CREATE VIEW w AS SELECT two(1, 1) + two(current_date, 1)', $unrelated), qr/40001/, 'unless another callee has another owner');
is(commit_beside($_, 'ALTER TABLE t ALTER i TYPE bigint', $unrelated), '', "nor is one of the table's owner, if $_ rebuilds a constraint") for qw(app postgres);
for my $case ([ 'postgres', 'CREATE VIEW w AS SELECT own(s, s) FROM t' ], [ 'app', 'ALTER TABLE t ALTER i TYPE text' ])
{
	like(commit_beside(@$case, $cast), qr/40001/, "a cast that leads to the overload conflicts with $case->[1]");
	$n->sql('DROP CAST (text AS mood)');
}
$n->sql(q{CREATE TYPE decoy AS ENUM (); SET paxos.ddl = tables; CREATE CAST (text AS decoy) WITH INOUT AS IMPLICIT}, %app);
like(commit_beside('app', 'ALTER TABLE t ALTER i TYPE text', 'ALTER TYPE decoy RENAME TO gone'), qr/40001/, 'so does renaming the type of a local cast');
$n->sql('DROP CAST (text AS gone)');

$n->sql('CREATE CAST (text[] AS mood[]) WITH INOUT AS ASSIGNMENT');
$n->sql(<<'SQL', %app);
CREATE FUNCTION has(anyarray) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION has(mood[], int) RETURNS int RETURN 2;
SQL
is($n->try('CREATE VIEW arrays AS SELECT has(ARRAY[s]) FROM t', %app)->{err}, '', 'an overload with more arguments cannot take a call');
like($n->try("CREATE OR REPLACE FUNCTION $_ RETURNS int RETURN 2", %app)->{err}, qr/array with a user-defined cast/, "$_ could")
  for 'has(mood[], int DEFAULT 0)', 'has(mood[], VARIADIC text[] DEFAULT NULL)';

done_testing;
