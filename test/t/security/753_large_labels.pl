# The keeper ends leases and deletes locks of many roles in one command.  No label or value may make that fail.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE ROLE bob LOGIN', 'GRANT INSERT ON paxos.session, paxos.lock TO bob';

sub becomes_empty
{
	my ($table, $name) = @_;
	return ok(eval { $n->poll_sql("SELECT count(*) FROM $table", 0, 30) }, $name);
}

$n->sql(<<'SQL', user => 'bob');
SELECT paxos_session_open('1 day', session => 1);
SELECT count(paxos_lock(g::text, session => 1, value => to_jsonb(repeat('x', 1000000)))) FROM generate_series(1, 20) g;
SELECT paxos_session_close(1);
SQL
becomes_empty('paxos.lock', 'locks with large values are deleted');

$n->sql(q{SELECT count(paxos_session_open('2s', repeat(chr(1), 1000000))) FROM generate_series(1, 10)}, user => 'bob');
$n->sql(q{SELECT paxos_session_open('4s', 'of another role')});
becomes_empty(q{paxos.session WHERE ended = '' AND label = 'of another role'}, "a lease expires beside leases with large labels");
becomes_empty(q{paxos.session WHERE ended = ''}, 'and so do those');

$n->sql(q{SELECT paxos_session_open('1 day', 'small', 2)});
like($n->sql(q{SELECT paxos_txn('[]', '[{"op": "get", "table": "paxos.session", "key": {"id": 2}}]', '[]')}), qr/"label": "small"/,
	'paxos_txn() can still read a lease');
done_testing;
