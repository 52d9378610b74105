# What a local object or row has meant so far does not make nodes differ (src/features/ddl/bindings/loadable.c, src/features/convert/converted_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
my $escape = 'SET bytea_output = escape;';
my $convert = 'SELECT paxos_replicate_database()';

$n->sql(qq{$escape CREATE TABLE g (a bytea, s text GENERATED ALWAYS AS (a::text) STORED); INSERT INTO g VALUES ('a')});
like($n->try($_)->{err}, qr/55000.*outdated values/, "a generated value from other settings: $_") for 'ALTER TABLE g SET ACCESS METHOD paxos', $convert;
$n->sql(<<"SQL");
DROP TABLE g;
$escape
CREATE TABLE p (a bytea) PARTITION BY LIST ((a::text));
CREATE TABLE p1 PARTITION OF p FOR VALUES IN ('a');
INSERT INTO p VALUES ('a');
SQL
like($n->try($convert)->{err}, qr/partition constraint of relation "p1"/, 'a row that other settings have routed');
$n->sql(qq{DROP TABLE p; $escape CREATE TABLE i (a bytea CHECK (a::text = 'a')); CREATE INDEX ON i ((a::text)); INSERT INTO i VALUES ('a'); $convert});
is($_->sql_after_barrier(q{SET enable_seqscan = off; SELECT count(*) FROM i WHERE a::text = '\x61'}), 1, 'an index is rebuilt, and a constraint keeps no row from a node') for $n, $m;

$n->sql(<<'SQL');
CREATE FUNCTION general(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
SET paxos.ddl = tables;
CREATE VIEW v AS SELECT general(1);
RESET paxos.ddl;
CREATE FUNCTION general(int) RETURNS int RETURN 2;
CREATE OR REPLACE VIEW v AS SELECT general(1);
CREATE TYPE mood AS ENUM ('good');
CREATE FUNCTION one(mood) RETURNS int RETURN 1;
CREATE FUNCTION two(mood) RETURNS int RETURN 2;
SQL
is($_->sql_after_barrier('TABLE v'), 2, 'OR REPLACE replaces a local view with the same text') for $n, $m;

my $function = 'CREATE FUNCTION f(x mood) RETURNS int RETURN x::int';
$m->sql("SET paxos.ddl = tables; CREATE CAST (mood AS int) WITH FUNCTION one; $function; DROP CAST (mood AS int)");
like($n->try("CREATE CAST (mood AS int) WITH FUNCTION two; $function")->{err}, qr/local function public.f\(public.mood\) blocks/, 'a function that uses a former cast is not taken over');

$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n->sql(q{CREATE TYPE mine AS ENUM ('a'); CREATE FUNCTION code(mine) RETURNS text RETURN 'code of app'}, user => 'app');
$m->sql_after_barrier('SET paxos.ddl = tables; CREATE CAST (mine AS text) WITH FUNCTION code(mine)', user => 'app');
my $view = q{CREATE VIEW shown AS SELECT 'a'::mine::text};
$m->sql("SET paxos.ddl = tables; $view");
$n->sql("SET paxos.row_locks = local; $view");
$m->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE detail LIKE '%local view public.shown blocks%'}, 1);
$m->sql('SET paxos.ddl = tables; SET paxos.read_consistency = local; DROP VIEW shown; DROP CAST (mine AS text)');
is($m->sql_after_barrier('TABLE shown'), 'a', 'nor is a view that uses a cast which the origin lacks');

done_testing;
