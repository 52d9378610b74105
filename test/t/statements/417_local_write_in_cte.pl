# A statement that is run again outside a subtransaction still counts as writing its local table (src/commit/writeset/repeat.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE TABLE shared (id int PRIMARY KEY) USING paxos');
$n->sql(q{CREATE TABLE here (id int); CREATE FUNCTION f() RETURNS void LANGUAGE plpgsql
	AS 'BEGIN PERFORM pg_export_snapshot(); INSERT INTO shared VALUES (1) ON CONFLICT DO NOTHING; END'});
my $mixed = 'WITH x AS (INSERT INTO here VALUES (1)) SELECT f()';
$n->fails($mixed, '0A000', qr/consensus tables and local tables/, 'mixed writes are rejected');
$n->sql("SET paxos.local_writes = allow; $mixed");
is($n->sql('SELECT count(*) FROM here, shared'), 1, 'unless they are allowed');
done_testing;
