# Every node parses the body of an index function, so what the parser discards is verified, too
# (src/tables/function_rules.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app';
$n->sql(<<'SQL', user => 'app');
CREATE TABLE t (v text);
CREATE TYPE nothing AS ();
CREATE TYPE mood AS ENUM ('good');
CREATE FUNCTION _same(text) RETURNS text IMMUTABLE RETURN $1;
SET paxos.ddl = tables;
CREATE COLLATION local_order FROM "C";
CREATE TYPE local_empty AS ();
CREATE TYPE local_row AS (a text);
SQL

my $number = 0;

sub index_on
{
	my ($body) = @_;
	$number++;
	$n->sql("CREATE FUNCTION f$number(v text) RETURNS text IMMUTABLE LANGUAGE sql SET search_path = public AS \$\$SELECT $body\$\$", user => 'app');
	return $n->try("CREATE INDEX ON t (f$number(v))", user => 'app')->{err};
}

like(index_on($_), qr/0A000: not every node could execute/, $_)
  for 'v || cardinality(_mood(NULL::mood[]))', 'v, (NULL::local_empty).*', 'v, (SELECT NULL::nothing FROM t).*', '(v COLLATE local_order)::bytea::text',
  '(v COLLATE local_order COLLATE "C")::varchar', '(ROW(v)::local_row IS DISTINCT FROM ROW(v))::text', '(ROW(v)::local_row IN (ROW(v)))::text';
is(index_on($_), '', $_) for '_same(v)', 'lower(v COLLATE "C")', '(v COLLATE "C")::varchar', q{v || 'a' COLLATE "C"};

done_testing;
