# An index changes how its functions run for everybody, so a role needs more than PUBLIC's privilege to use another's.
#
# Fails without check_new_functions() in gate/origin.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$c->await_leader;
$n->sql('SELECT paxos_replicate_database()');
$n->sql(<<'SQL');
CREATE ROLE alice LOGIN;
CREATE ROLE bob LOGIN;
GRANT CREATE ON SCHEMA public TO alice, bob;
CREATE FUNCTION day(timestamptz) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1::date; END';
CREATE FUNCTION distance(int, int) RETURNS float8 IMMUTABLE LANGUAGE sql RETURN $1 - $2;
SQL
$n->sql('CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN $1 * 2', user => 'alice');
$n->sql(<<'SQL', user => 'bob');
CREATE TABLE b (i int PRIMARY KEY, t timestamptz);
CREATE FUNCTION own(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN $1;
CREATE INDEX ON b (own(i));
SET paxos.ddl = tables; CREATE TABLE local (i int PRIMARY KEY) USING heap; RESET paxos.ddl;
CREATE INDEX ON local (twice(i));
SQL

for my $sql (
	'CREATE INDEX ON b (day(t))',
	'CREATE INDEX CONCURRENTLY ON b (i) WHERE twice(i) > 0',
	'CREATE STATISTICS s ON (twice(i)) FROM b',
	'CREATE TABLE p (i int) PARTITION BY RANGE (twice(i))',
	'CREATE TYPE r AS RANGE (SUBTYPE = int, SUBTYPE_DIFF = distance)',
	'CREATE OR REPLACE FUNCTION own(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN twice($1)',
	'ALTER TABLE local SET ACCESS METHOD paxos')
{
	like($n->try($sql, user => 'bob')->{err}, qr/42501: permission denied to use function/, $sql);
}
is($n->sql(q{SET TimeZone = 'Asia/Tokyo'; SELECT day('2020-01-01 20:00+00')}), '2020-01-02', "the function has its caller's settings");
is($n->try('REVOKE EXECUTE ON FUNCTION twice FROM PUBLIC', user => 'alice')->{err}, '', 'and its owner can revoke it');

$n->sql('GRANT EXECUTE ON FUNCTION twice TO bob', user => 'alice');
is($n->try('CREATE INDEX ON b (twice(i))', user => 'bob')->{err}, '', 'a grant allows the index');
$n->sql('CREATE INDEX ON b (day(t))');
is($n->try('ALTER TABLE b ALTER t TYPE timestamptz(3)', user => 'bob')->{err}, '', "an index that the function's owner has created can be rebuilt");
done_testing;
