# An exiting session cannot be canceled or terminated.  So it must not wait for the log while it drops its temporary
# objects, whatever paxos.fence is set to (src/features/leases/fence.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1, conf => 'autovacuum = off')->nodes;
$n->sql('CREATE ROLE app LOGIN');
$n->sql(q{SELECT paxos_session_open('1h', session => 1)});
my %tokens = (held => $n->sql(q{SELECT paxos_lock('job', session => 1)}), unknown => 77);

for my $kind (sort keys %tokens)
{
	my $s = $n->session(user => 'app');
	is($s->query("CREATE TEMP TABLE scratch (); SET paxos.statement_timeout = 0; SET paxos.fence = $tokens{$kind}"), '', "a token that is $kind");
	$n->held_back(sub {
		$s->close;
		ok(eval { PaxosCluster::poll('its exit', sub { !kill 0, $s->{pid} }, 30) }, '... the session ends without the apply worker');
	});
	is($n->sql(q{SELECT count(*) FROM pg_class WHERE relpersistence = 't'}), 0, '... and drops its table');
}
done_testing;
