# A new leader does not refuse a change of members because a voter has not answered it yet (src/entry/admin/member_change.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '5s'");
my $old = $c->await_followers;
my ($new, $slow) = grep { $_ != $old } $c->nodes;
my $s = $new->session;
$new->sql("ALTER ROLE node SET log_statement = 'all'");

$slow->sigstop;
$s->query("SELECT paxos_transfer_leadership('$new->{number}')");
$s->query('SELECT paxos_barrier()');
my $logged = $new->log_size;
$s->ask("SELECT paxos_remove_member('$old->{number}') > 0");
PaxosCluster::poll('the leader has refused once', sub { $s->answered || $new->log_since($logged) =~ /paxos\.configure.*paxos\.configure/s });
$slow->sigcont;
is($s->answer, 't', 'the call waits for the voter');
is($slow->sql_after_barrier('SELECT count(*) FROM paxos.members'), 2, 'the member is removed');
$s->close;
done_testing;
