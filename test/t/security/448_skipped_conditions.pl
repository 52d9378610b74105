# The nesting limit applies to what PostgreSQL evaluates, and its check reveals nothing (src/formats/values/nesting.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my $node = $c->node(1);
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$node->sql(
	q{SET paxos.ddl = 'all'; CREATE FUNCTION body(s text) RETURNS text IMMUTABLE LANGUAGE plpgsql
	AS $$BEGIN IF s = 'hunter2' THEN RAISE 'not a document: %', s; END IF; RETURN s; END$$});
my $deep = q{repeat('[', 1001) || repeat(']', 1001)};

sub create_table
{
	my ($predicate) = @_;
	$node->sql($_)
	  for 'DROP TABLE IF EXISTS t', 'CREATE TABLE t (id int PRIMARY KEY, kind text, raw text) USING paxos',
	  'GRANT SELECT (id), UPDATE (kind) ON t TO app', "CREATE INDEX ON t (id) WHERE $predicate";
	return;
}

for my $predicate (q{kind = 'json' AND body(raw)::jsonb ? 'a'}, q{NOT (kind <> 'json' OR body(raw)::jsonb ? 'a')})
{
	create_table($predicate);
	$node->sql(q{INSERT INTO t VALUES (1, 'plain', 'hunter2')});
	is($node->try($_, user => 'app')->{err}, '', "$predicate: $_")
	  for 'UPDATE t SET kind = NULL WHERE id = 1', 'BEGIN; UPDATE t SET kind = NULL; COMMIT';
}

create_table(q{kind = 'json' AND raw::jsonb ? 'a'});
is($node->try("INSERT INTO t VALUES (1, NULL, $deep)")->{err}, '', 'text that is not parsed has no limit');

for my $predicate (q{(raw::int > 0 AND raw::jsonb ? 'a') OR raw::jsonb ? 'a'}, q{cardinality(ARRAY[kind, raw]::text[]::jsonb[]) > 0})
{
	create_table($predicate);
	is($node->try(q{INSERT INTO t VALUES (1, NULL, '[]')})->{err}, '', $predicate);
	is($node->try($_)->{sqlstate}, '54001', 'has the limit') for "INSERT INTO t VALUES (2, NULL, $deep)", "BEGIN; UPDATE t SET raw = $deep; COMMIT";
}

done_testing;
