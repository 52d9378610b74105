# A name or an address that a member has already is found before join changes anything.  Node ids and
# default names do not clash.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
ctl_ok($n1, [ 'init', @here, qw(-d app --name node2 --restart) ], 'the first member has the default name of the second');
my @tokens = (invite($n1), invite($n1));

my @join = ('join', '--restart');
ctl_fails($n2, [ @join, @here, qw(--name node2) ], 1, qr/already named "node2".*--name/s, 'the name of a member', input => $tokens[0]);
ctl_fails($n2, [ @join, @here, qw(--name 1) ], 2, qr/taken for a node id/, 'the id of a member', input => $tokens[0]);
ctl_fails($n2, [ @join, '--address', "127.0.0.1:$n1->{port}" ], 1, qr/"node2" already has the address.*--address.*paxosctl replace node2/s,
	'the address of a member', input => $tokens[0]);
ok(!-e $n2->datadir . '/paxosctl', 'none of these has used the token');

my @runs = map { start_program($_, [ 'paxosctl', @join, @here ], input => shift @tokens) } $n2, $n3;
for my $r (map { finish_program($_) } @runs)
{
	is($r->{code}, 0, 'two servers join at the same time') or diag($r->{err});
}
is(psql($n1, 'app', "SELECT string_agg(node_id || ' ' || name, ', ' ORDER BY node_id) FROM paxos.members"), '1 node2, 3 node3, 4 node4',
	'and get ids whose names are free');

done_testing;
