# A statement that turns out too large for the single-row fast path starts over, and calls no function with
# side effects twice.  A single row keeps its values, and several rows fail.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE TABLE t (id serial PRIMARY KEY, v text) USING paxos');

sub large_insert
{
	my ($call) = @_;
	return "INSERT INTO t (v) VALUES (${call}::text), (repeat('x', 600000)), (repeat('y', 600000))";
}

my $objects = 'SELECT count(*) FROM pg_largeobject_metadata';
my $create = large_insert(q{lo_from_bytea(0, 'abc')});
$n->fails($create, '54000', qr/too large/, 'a statement that has created a large object does not start over');
is($n->sql("BEGIN; $create; COMMIT;\n$objects"), 1, 'in a transaction block it creates one');

my $session = $n->session;
$session->ask(large_insert('pg_try_advisory_lock(7)'));
like($session->answer, qr/54000/, 'nor does one that has acquired an advisory lock');
$session->ask('SELECT pg_advisory_unlock(7)');
$session->answer;
is($n->sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 7}), 0, 'which one call releases');
$session->close;

my $one_row = q{INSERT INTO t (v) VALUES (lo_from_bytea(0, 'abc') || repeat($1, 2000000))};
is($n->sql("PREPARE one_row (text) AS $one_row RETURNING id = currval('t_id_seq'), right(v, 1); EXECUTE one_row('x'); EXECUTE one_row('y');\n$objects"),
	"t|x\nt|y\n3", 'a single row takes the ordinary path, and its function runs once');
is($n->sql(q{SELECT count(*) FROM t JOIN pg_largeobject_metadata m ON v = m.oid || repeat(right(v, 1), 2000000)}), 2, 'it has the results of those calls');

is($n->try(large_insert($_))->{err}, '', "a statement that calls $_ starts over") for 'random()', 'gen_random_uuid()';

done_testing();
