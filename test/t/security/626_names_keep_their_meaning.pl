# The names in an index function mean the same for every writer, and DDL cannot take their meaning away.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n) = $c->nodes;
$n->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
  'CREATE SCHEMA ext AUTHORIZATION app', 'CREATE EXTENSION citext SCHEMA ext', 'CREATE EXTENSION fuzzystrmatch SCHEMA ext';

sub index_on
{
	my ($name, $type, $body, $role) = @_;
	$n->sql(<<"SQL", user => $role // 'app');
CREATE FUNCTION f_$name(x $type) RETURNS text IMMUTABLE $body;
CREATE TABLE $name (x $type);
CREATE UNIQUE INDEX ON $name (f_$name(x));
GRANT INSERT ON $name TO guest;
SQL
	return;
}

index_on('sounds', 'text', q{LANGUAGE sql AS 'SELECT ext.soundex(x)'});
is($n->try('BEGIN; ALTER SCHEMA ext RENAME TO other; ROLLBACK')->{sqlstate}, '3F000', "the schema of an extension's function keeps its name");

index_on('compared', 'ext.citext', q{LANGUAGE sql SET search_path = ext AS $$SELECT (x = 'a')::text$$});
index_on('caught', 'text', q{LANGUAGE plpgsql AS 'BEGIN RETURN ext.soundex(x); EXCEPTION WHEN others THEN RETURN NULL; END'}, 'postgres');
index_on('nested', 'ext.citext', q{LANGUAGE plpgsql AS 'BEGIN RETURN f_compared(x); EXCEPTION WHEN others THEN RETURN NULL; END'}, 'postgres');
index_on('plain', 'text', q{LANGUAGE sql SET search_path = ext AS $$SELECT (x = 'a')::text$$});
is($n->try("INSERT INTO $_ VALUES ('A')", user => 'guest')->{sqlstate}, '42501', "$_: a writer needs USAGE") for qw(compared caught nested);
is($n->try(q{INSERT INTO plain VALUES ('A')}, user => 'guest')->{err}, '', 'but not for an operator that the body cannot mean');

$n->sql(<<'SQL', user => 'app');
CREATE TYPE mood AS ENUM ('good');
CREATE FUNCTION counted(x mood[]) RETURNS int IMMUTABLE RETURN cardinality(x);
CREATE CAST (mood[] AS int) WITH FUNCTION counted;
SQL
index_on('moods', 'mood[]', q{LANGUAGE sql AS 'SELECT x::int::text /* counted() */'});
is($n->try('DROP CAST (mood[] AS int)', user => 'app')->{sqlstate}, '42846', 'a cast from an array type stays');
$c->await_equal;

done_testing;
