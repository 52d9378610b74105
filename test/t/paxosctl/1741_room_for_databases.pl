# The settings of "paxosctl init --replicate-server" suffice for the number of databases that the manual states.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
$c->{database} = 'app';
ctl_ok($n1, [ 'init', @here, qw(-d app --replicate-server --restart) ], 'init');
join_cluster($n2, invite($n1));
join_cluster($n3, invite($n1), '--witness');
is(psql($n3, 'postgres', 'SHOW paxos.closed'), 'on', 'a witness admits a superuser to "postgres"');

sub fill
{
	my ($from, $to) = @_;
	for my $i ($from .. $to)
	{
		$n1->sql("CREATE DATABASE d$i");
		psql($n2, "d$i", "CREATE TABLE t AS SELECT $i AS i");
	}
	is(join(' ', map { psql($n1, "d$_", 'TABLE t') } 1 .. $to), join(' ', 1 .. $to), "$to databases work beside \"postgres\"");
	is($n2->try('CREATE DATABASE more')->{sqlstate}, '53400', '... and no more');
	return ok(PaxosCluster::poll('a healthy cluster', sub { paxosctl($n1, ['doctor'])->{code} == 0 }), '... without a problem');
}

fill(1, 15);
for my $n ($c->nodes)
{
	ctl_fails($n, [qw(init -d app --max-databases 18)], 3, qr/must be restarted/, "server $n->{number} gets room for 18");
	ctl_ok($n, ['restart'], '... with a restart');
}
fill(16, 17);

done_testing;
