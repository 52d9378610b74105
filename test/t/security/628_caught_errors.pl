# An index function cannot turn an error that only the writer gets into a value (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN';
$n->sql(<<'SQL');
CREATE FUNCTION fold(w text) RETURNS text IMMUTABLE RETURN lower(w);
REVOKE ALL ON FUNCTION fold FROM PUBLIC;
CREATE FUNCTION key_of(how text, w text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
	CASE how
		WHEN 'fold' THEN RETURN fold(w);
		WHEN 'parse' THEN RETURN jsonb_typeof(w::jsonb);
		WHEN 'overload' THEN RETURN upper(w::varchar);
		WHEN 'match' THEN RETURN '' ~ w;
		WHEN 'raise' THEN RAISE insufficient_privilege;
	END CASE;
EXCEPTION WHEN others THEN
	RETURN NULL;
END $$;
CREATE TABLE words (how text, w text);
CREATE UNIQUE INDEX ON words (key_of(how, w));
GRANT INSERT ON words TO app;
INSERT INTO words VALUES ('fold', 'a');
SQL

sub insert
{
	my ($values) = @_;
	return $n->try("INSERT INTO words VALUES ($values)", user => 'app');
}

is(insert(q{'parse', '['})->{err}, '', 'an error that the value causes can be caught');
is(insert(q{'raise', ''})->{err}, '', 'and so can one that the function raises');
is(insert(q{'parse', repeat('[', 1000000)})->{sqlstate}, '54001', 'a lack of stack cannot');
is(insert(q{'match', repeat('(?:', 1000000)})->{sqlstate}, '2201B', 'not even in a regular expression');
like(insert(q{'fold', 'A'})->{err}, qr/permission denied for function fold.*cannot catch this error/s, 'nor can a missing privilege');

$n->sql('GRANT CREATE ON SCHEMA public TO app');
$n->sql(q{SET paxos.ddl = tables; CREATE FUNCTION upper(varchar) RETURNS text IMMUTABLE RETURN ''}, user => 'app');
is(insert(q{'overload', 'a'})->{sqlstate}, '42501', 'nor the refusal of a local overload');
$n->sql(q{SET paxos.ddl = tables; CREATE FUNCTION upper(varchar, int = 0) RETURNS text IMMUTABLE RETURN ''}, user => 'app');
is(insert(q{'overload', 'a'})->{sqlstate}, '42725', 'nor an ambiguous name');
$c->await_equal;

done_testing;
