# A member loads a snapshot in which names have passed to other objects, or objects have ceased to depend on tables.
#
# Fails without free_old_name() in src/features/snapshot/objects.c, or names_change or can_meet_old_tables() in snapshot/compare.c.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, undef, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', <<'END';
CREATE SCHEMA a; CREATE SCHEMA b; CREATE TABLE a.t AS SELECT 'of a' AS v; CREATE TABLE b.t AS SELECT 'of b' AS v;
CREATE SEQUENCE first START 1000; CREATE SEQUENCE second;
CREATE SCHEMA c; CREATE SCHEMA d; CREATE SEQUENCE c.moved; CREATE SEQUENCE c.taken;
CREATE VIEW v AS SELECT 1 AS one; CREATE SEQUENCE s;
CREATE SCHEMA e; CREATE TYPE e.kept AS ENUM ('a');
CREATE SCHEMA dropped; SET paxos.sequences = interleaved; CREATE SEQUENCE dropped.drawn; RESET paxos.sequences;
CREATE DOMAIN numbered AS bigint; CREATE SEQUENCE replaced
END
$_->sql('SET paxos.ddl = tables; CREATE SCHEMA x; CREATE SCHEMA y') for $c->nodes;
$n1->sql(q{CREATE FUNCTION x.f() RETURNS text RETURN 'of x'; CREATE FUNCTION y.f() RETURNS text RETURN 'of y'; CREATE TABLE uses (v text DEFAULT x.f())});
$c->await_equal;
my $drawn = $n3->sql(q{SELECT nextval('dropped.drawn')});
$c->misses_the_log($n3, sub {
	$c->await_leader;
	$n1->sql(<<'END');
ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA aside RENAME TO b;
ALTER SEQUENCE second RENAME TO third; ALTER SEQUENCE first RENAME TO second;
ALTER SEQUENCE c.moved SET SCHEMA d; ALTER SEQUENCE d.moved RENAME TO taken;
ALTER SEQUENCE s RENAME TO s2; ALTER VIEW v RENAME TO s;
ALTER SCHEMA e RENAME TO old; CREATE SCHEMA e; ALTER TYPE old.kept SET SCHEMA e;
ALTER SEQUENCE dropped.drawn SET SCHEMA public; DROP SCHEMA dropped;
CREATE SCHEMA IF NOT EXISTS x; CREATE SCHEMA IF NOT EXISTS y; ALTER SCHEMA x RENAME TO aside; ALTER SCHEMA y RENAME TO x; ALTER SCHEMA aside RENAME TO y;
ALTER SEQUENCE replaced RENAME TO former; CREATE SEQUENCE replaced; ALTER DOMAIN numbered SET DEFAULT nextval('replaced')
END
});
$c->await_equal;
is(PaxosSchema::differences($n3, [$n1]), '', 'the node has the same schema');
is($n3->sql(q{SELECT v, nextval('second') >= 1000 FROM a.t}), 'of b|t', 'rows and positions have stayed with their objects');
is($n3->sql('INSERT INTO uses DEFAULT VALUES RETURNING v'), 'of x', 'a default calls the same function');
cmp_ok($n3->sql(q{SELECT nextval('drawn')}), '>', $drawn, 'a sequence that has left a dropped schema continues');

$_->sql('SET paxos.ddl = tables; CREATE ROLE alice; CREATE SCHEMA z') for $c->nodes;
$n1->sql('CREATE ROLE guest; GRANT CREATE ON DATABASE ' . $n1->sql('SELECT current_database()') . ' TO guest');
for my $case ([ 'CREATE VIEW shown AS SELECT v FROM a.t', q{CREATE OR REPLACE VIEW shown AS SELECT 'nothing' AS v; GRANT SELECT ON shown TO PUBLIC} ],
	[ 'CREATE FUNCTION f() RETURNS text RETURN (SELECT v FROM a.t)', q{DROP FUNCTION f; CREATE FUNCTION f() RETURNS text RETURN ''} ],
	[ 'CREATE TABLE spans (x int)', 'DROP TABLE spans; CREATE TYPE span AS RANGE (subtype = int, multirange_type_name = spans)' ],
	[ 'CREATE VIEW ruled AS SELECT 1 AS x; CREATE RULE r AS ON INSERT TO ruled DO INSTEAD DELETE FROM a.t', 'DROP RULE r ON ruled; CREATE RULE r AS ON INSERT TO ruled DO INSTEAD NOTHING' ],
	[ 'CREATE FUNCTION h(x int, y int DEFAULT 0) RETURNS int RETURN (SELECT count(*) FROM a.t)', 'DROP FUNCTION h; CREATE FUNCTION h(x int) RETURNS int RETURN x; CREATE TABLE calls (x int DEFAULT h(1))' ],
	[ 'CREATE TYPE ints AS RANGE (subtype = int, multirange_type_name = z.many)', 'CREATE SCHEMA IF NOT EXISTS z; ALTER SCHEMA z RENAME TO zz; CREATE TABLE sets (s zz.many)' ],
	[ 'CREATE TABLE cube (x int)', 'DROP TABLE cube; CREATE EXTENSION cube; CREATE TABLE cubes (c cube)' ],
	[ 'SET ROLE guest; CREATE SCHEMA left_behind; CREATE EXTENSION hstore SCHEMA left_behind',
		'CREATE SCHEMA target; ALTER EXTENSION hstore SET SCHEMA target; DROP SCHEMA left_behind; CREATE TABLE maps (m target.hstore)' ],
	[ 'SET ROLE guest; CREATE EXTENSION pg_trgm SCHEMA public', 'ALTER EXTENSION pg_trgm SET SCHEMA target; CREATE INDEX ON a.t USING gin (v target.gin_trgm_ops)' ],
	[ 'CREATE SCHEMA gone; CREATE EXTENSION citext SCHEMA gone; CREATE DOMAIN gone.d AS gone.citext', 'DROP SCHEMA gone CASCADE; CREATE SCHEMA gone' ],
	[ 'SET ROLE guest; CREATE SCHEMA of_guest; CREATE EXTENSION ltree SCHEMA of_guest', 'DROP SCHEMA of_guest CASCADE; CREATE EXTENSION ltree' ],
	[ 'GRANT USAGE ON TYPE e.kept TO alice', 'ALTER ROLE alice NOLOGIN; ALTER ROLE alice RENAME TO bob' ],
	[ 'CREATE TABLE gives_way (x int); CREATE VIEW reader AS TABLE gives_way; CREATE TYPE p AS (x int, y int); CREATE FUNCTION g(v p) RETURNS int RETURN (v).y',
		'ALTER TABLE gives_way RENAME TO other; CREATE VIEW gives_way AS SELECT 1 AS x; CREATE OR REPLACE VIEW reader AS TABLE gives_way;'
		  . ' ALTER TYPE p DROP ATTRIBUTE x; ALTER TYPE p RENAME ATTRIBUTE y TO x; ALTER TYPE p ADD ATTRIBUTE y int' ])
{
	$n1->sql($case->[0]);
	$c->await_equal;
	$c->misses_the_log($n3, sub { $c->await_leader; $n1->sql($case->[1]) });
	$c->await_equal;
	is(PaxosSchema::differences($n3, [$n1]), '', $case->[1]);
}

done_testing;
