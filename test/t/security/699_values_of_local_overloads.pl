# An error of values is not the result of replicated DDL if a local overload or cast can have caused it without being
# executed (src/apply/impostor.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
my @app = (user => 'app');
my $LOCAL = 'SET paxos.ddl = tables; SET paxos.read_consistency = local';
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
CREATE EXTENSION hstore;
CREATE TYPE pair AS (a int, b int);
CREATE FUNCTION changed(anycompatible, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT true';
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TABLE empty (k int PRIMARY KEY, p pair);
CREATE DOMAIN amount AS numeric;
ALTER DOMAIN amount OWNER TO app;
CREATE TABLE t (k int PRIMARY KEY, p pair, a amount[]);
INSERT INTO t VALUES (1, '(1,2)', '{1.5}');
SQL

my $hstore = q{FUNCTION hstore(pair, int DEFAULT 1/0) RETURNS hstore IMMUTABLE LANGUAGE sql AS 'SELECT NULL::hstore'};
for my $case (
	[ 'a default argument', 'FUNCTION hstore(pair, int)', $hstore,
		q{ALTER TABLE empty ADD CHECK (hstore(p) ? 'a'), ENABLE ROW LEVEL SECURITY}, q{SELECT relrowsecurity FROM pg_class WHERE relname = 'empty'} ],
	[ 'the type of a literal', 'FUNCTION changed(int, pair)', 'FUNCTION changed(int, pair) RETURNS bool RETURN true',
		q{CREATE TRIGGER audit BEFORE INSERT ON t FOR EACH ROW WHEN (changed(NEW.k, ROW(NEW.k, 'x'))) EXECUTE FUNCTION audit()},
		q{SELECT EXISTS (SELECT FROM pg_trigger WHERE tgname = 'audit')} ],
	[ 'an explicit cast', 'CAST (amount[] AS int[])', 'CAST (amount[] AS int[]) WITH INOUT',
		q{ALTER TABLE t ADD CONSTRAINT filled CHECK (a::int[] <> '{}')}, q{SELECT EXISTS (SELECT FROM pg_constraint WHERE conname = 'filled')} ])
{
	my ($cause, $object, $definition, $ddl, $has_definition) = @$case;
	$m->sql_after_barrier("$LOCAL; CREATE $definition", @app);
	my $at = $m->log_size;
	$n->sql("SET paxos.table_locks = local; $ddl");
	my $applied = $n->sql('SELECT applied FROM paxos.status');
	my $objects = sub { $m->log_since($at) =~ /A local object can have caused this/ };
	PaxosCluster::poll('node 2 to meet the command', sub { $objects->() || $m->sql("SELECT applied >= $applied FROM paxos.status") eq 't' });
	ok($objects->(), "the node names $cause as a possible cause");
	$m->sql("$LOCAL; DROP $object", @app);
	is($m->sql_after_barrier($has_definition), 't', 'and applies the statement without it');
}

$_->sql("$LOCAL; CREATE FUNCTION hstore(int, int, int) RETURNS int RETURN 1", @app) for $n, $m;
$n->sql('SELECT paxos_unreplicate_database()');
$n->fails(q{ALTER TABLE t ADD CHECK (hstore(p) ? 'z')}, '23514', qr/violated/, 'if all nodes have an overload, an error of the rows is the result');
is($m->sql_after_barrier('SELECT count(*) FROM t'), 1, 'and they go on');

done_testing;
