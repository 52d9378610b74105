# An implicit cast does not lead another role's calls to an existing overload (src/features/ddl/bindings/loadable.c, src/features/ddl/bindings/snapshot_calls.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, form => 0);
my ($n, $m) = $c->nodes;
$n->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n) . '])');
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
CREATE TABLE t (s text);
CREATE FUNCTION pick(anyelement, anyelement, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE VIEW v AS SELECT pick(s, s, '[]'::text) FROM t;
SQL
$n->sql(q{CREATE TYPE mine AS ENUM ('a'); CREATE TYPE pick AS RANGE (subtype = mine)}, user => 'app');
like($n->try("$_ CREATE CAST (text AS mine) WITH INOUT AS IMPLICIT", user => 'app')->{err}, qr/0A000.*would invalidate rule _RETURN on view/, 'the cast is rejected')
  for '', 'BEGIN;';

# The changed catalog stands for a capture that the origin does not foresee.
$n->sql('CREATE CAST (text AS mine) WITH INOUT', user => 'app');
$n->sql(<<'SQL');
CREATE VIEW meant AS SELECT pick('a'::mine, 'a'::mine, '[]'::text);
SET paxos.ddl = tables;
UPDATE pg_cast SET castcontext = 'i' WHERE casttarget = 'mine'::regtype;
SQL
$n->sql('SELECT paxos_add_member(' . $c->members($m) . ')');
my $outcome = q{SELECT CASE state WHEN 'loaded' THEN state ELSE last_error END FROM paxos.snapshot_progress};
like(PaxosCluster::poll('a snapshot', sub { $m->sql($outcome) }), qr/view public.v would use function public.pick/, q{a snapshot compares the calls of a range's constructors});
$m->stop;
$n->sql('CREATE DOMAIN other AS text', user => 'app');
$n->sql(<<'SQL');
DROP VIEW v;
CREATE FUNCTION mask(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE VIEW v AS SELECT mask(s) FROM t;
SET paxos.ddl = tables;
UPDATE pg_type SET typname = 'mask' WHERE typname = 'other';
SQL
$m->start;
like(PaxosCluster::poll('a snapshot', sub { $m->sql($outcome) }), qr/would use type public.mask/, 'and a domain that has replaced a call');
$m->stop;
$n->sql('DROP VIEW v');
$m->start;
$c->await_equal;
is($m->sql('TABLE meant'), '[a,a]', 'and accepts those of the source');

$n->sql(<<'SQL');
CREATE FUNCTION two(anyelement, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION many(VARIADIC "any") RETURNS text LANGUAGE internal AS 'text_concat';
SQL
$n->sql(<<'SQL', user => 'app');
CREATE TYPE late AS ENUM ('a');
CREATE FUNCTION two(late, text) RETURNS int RETURN 2;
CREATE FUNCTION many(anyelement, date, date) RETURNS int LANGUAGE sql AS 'SELECT 2';
CREATE FUNCTION many(anyelement, text, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 2';
SQL
my $cast = 'CREATE CAST (text AS late) WITH INOUT AS IMPLICIT';
for my $case ([ 'postgres', 'two(s, s)', $cast ], [ 'app', 'two(s, s)', $cast ])
{
	my ($user, $call, $change) = @$case;
	my $session = $n->session(user => $user);
	is($session->query("BEGIN; CREATE VIEW v AS SELECT $call FROM t"), '', "$user calls $call");
	$m->sql_after_barrier($change, user => 'app');
	like($session->query('COMMIT'), qr/40001/, "and conflicts with $change");
	$session->close;
	$n->sql_after_barrier('DROP VIEW IF EXISTS v; DROP CAST IF EXISTS (text AS late)');
}

like($n->try(q{CREATE VIEW v AS SELECT many(1, '1', '2')})->{err}, qr/0A000.*literal without a cast/s, 'overloads that lose could decide a call with literals');
is($n->try(q{CREATE VIEW v AS SELECT many(1, 2, '3'::text); DROP VIEW v})->{err}, '', 'but not one with types');

# The nodes compare local casts by the names of their types.
$n->sql('CREATE TABLE rebuilt (s int CHECK (two(s, s) > 0))');
$n->sql(q{CREATE TYPE decoy AS ENUM ('a'); SET paxos.ddl = tables; CREATE CAST (text AS decoy) WITH INOUT AS IMPLICIT}, user => 'app');
$m->sql_after_barrier("SET paxos.ddl = tables; $cast", user => 'app');
my $admin = $n->session;
$admin->query('BEGIN; ALTER TABLE rebuilt ALTER s TYPE text');
$m->sql('ALTER TYPE decoy RENAME TO gone; ALTER TYPE late RENAME TO decoy', user => 'app');
like($admin->query('COMMIT'), qr/40001/, 'a constraint that is rebuilt beside an overload conflicts with any DDL');

$n->sql('CREATE FUNCTION t(int) RETURNS int RETURN 1; CREATE FUNCTION t(text) RETURNS int RETURN 1', user => 'app');
$admin->query('BEGIN; ALTER TABLE t ADD k int');
$m->sql('CREATE TABLE unrelated (i int)');
is($admin->query('COMMIT'), '', 'a table with the name of one does not');

$n->sql(q{CREATE FUNCTION __mask(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1'; DROP DOMAIN mask});
$m->sql_after_barrier('CREATE DOMAIN mask AS text; SET paxos.ddl = tables; CREATE TABLE _mask () USING heap', user => 'app');
is($m->sql(q{SELECT to_regtype('__mask')}), '', 'a local table does not push an array type onto the name of a function');
$m->sql(q{SET paxos.ddl = tables; UPDATE pg_type SET typname = '__mask' WHERE typelem = 'mask'::regtype});
$n->sql_after_barrier(q{CREATE VIEW v AS SELECT __mask('{a}'::text)});
is($m->sql_after_barrier('TABLE v'), 1, 'one that has got there gives way before a statement is parsed');

$n->sql(q{CREATE VIEW arrays AS SELECT two(ARRAY[s], ARRAY[s]) FROM t});
$n->sql('SET paxos.ddl = tables; CREATE CAST (text[] AS mask[]) WITH INOUT', user => 'app');
my $overload = 'CREATE FUNCTION two(mask[], text[]) RETURNS int RETURN 2';
like($n->try($overload, user => 'app')->{err}, qr/array with a user-defined cast/, 'a local cast does not hide that an overload matches');
$n->sql("DROP VIEW arrays; SET ROLE app; $overload");
like($n->try($_)->{err}, qr/array with a user-defined cast/, "nor from $_")
  for 'CREATE VIEW arrays AS SELECT two(ARRAY[s], ARRAY[s]) FROM t', 'ALTER TABLE rebuilt ALTER s TYPE text[] USING NULL';

$n->sql('CREATE DOMAIN tags AS text[]; CREATE FUNCTION one(anyarray) RETURNS int LANGUAGE sql AS $$SELECT 1$$');
$n->sql('CREATE DOMAIN masks AS mask[]; CREATE FUNCTION two(masks[], tags[]) RETURNS int RETURN 2; CREATE FUNCTION one(int, int) RETURNS int RETURN 2', user => 'app');
like($n->try('CREATE VIEW arrays AS SELECT two(NULL::tags[], NULL::tags[])')->{err}, qr/array with a user-defined cast/, 'nor within another array');
is($n->try('CREATE VIEW arrays AS SELECT one(NULL::text[])')->{err}, '', 'a cast that leads to no overload does not matter');

$n->sql('CREATE TYPE pair AS (a int, b int); CREATE FUNCTION pairs(pair, pair, text[]) RETURNS int RETURN 1');
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION pairs(record, record, mask[]) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 2; END';
CREATE FUNCTION many(anycompatible, anycompatible, anycompatible, text) RETURNS int LANGUAGE sql AS 'SELECT 2';
CREATE TYPE a AS ENUM ();
CREATE TYPE b AS ENUM ();
CREATE TYPE c AS ENUM ();
CREATE CAST (b AS a) WITH INOUT AS IMPLICIT;
CREATE CAST (c AS a) WITH INOUT AS IMPLICIT;
SET paxos.ddl = tables;
CREATE CAST (a AS b) WITH INOUT AS IMPLICIT;
SQL
like($n->try("CREATE VIEW inexact AS SELECT $_; DROP VIEW inexact")->{err}, qr/could come to mean/, "a local cast decides $_")
  for 'pairs(ROW(1, 2), ROW(1, 2), NULL::text[])', 'many(NULL::b, NULL::a, NULL::c, NULL::text)';

done_testing;
