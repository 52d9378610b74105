# A table that the search path makes temporary is a heap table, whatever the default (hooks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
my $kind = q{SELECT relpersistence, amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE c.oid = 't'::regclass};
for my $default ('default_table_access_method = paxos', 'paxos.ddl = database')
{
	$n->sql('SELECT paxos_replicate_database()') if $default =~ /database/;
	for my $create (
		'CREATE TABLE t (id serial PRIMARY KEY)', 'CREATE TABLE t AS SELECT 1', 'SELECT 1 INTO t',
		q{DO $$BEGIN EXECUTE 'EXPLAIN ANALYZE CREATE TABLE t AS SELECT 1'; END$$},
		q{DO $$BEGIN EXECUTE format('CREATE TABLE %I.t ()', current_schema); END$$})
	{
		my $r = $n->try("SET $default; SET search_path = pg_temp; $create; $kind");
		is("$r->{out}$r->{err}", 't|heap', "$default: $create");
	}
}
$n->sql('CREATE TABLE kept (id int PRIMARY KEY)');
is($n->try('BEGIN; INSERT INTO kept VALUES (1); SET search_path = pg_temp; CREATE TABLE t (); COMMIT')->{err},
	'', 'in a transaction that writes');
done_testing;
