# A lock goes from node to node: whoever waits sends nothing to the log and holds nothing of
# PostgreSQL's, and the change of hands is the former holder's one command.
#
# Fails without: waiting in line (leases/lock_request.c), which a look at the log would replace.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my @n = $c->nodes;
my @id = map { $n[$_]->sql("SELECT paxos_session_open('10min', 'client $_')") } 0 .. 2;
my $token = $n[0]->sql("SELECT paxos_lock('a', session => $id[0])");

# All but the beats of nodes, which go on for sessions, whether anybody waits or not.
my $beats = '(SELECT sum(beat) FROM paxos.keeper)';
my $commands = "SELECT applied_commands - $beats FROM paxos.stats";

my @s = map { $_->session } @n;
for my $round (1 .. 6)
{
	my $next = $round % 3;
	my $event = $n[$next]->sql('SHOW server_version_num') >= 170000 ? 'PaxosLock' : 'Extension';
	$s[$next]->ask("SELECT paxos_lock('a', '10min', $id[$next])");
	$n[$next]->poll_sql("SELECT wait_event = '$event' FROM pg_stat_activity WHERE pid = $s[$next]->{pid}");
	$n[0]->poll_sql("SELECT count(*) = 2 FROM paxos.locks");
	is($n[$next]->sql("SELECT count(*) FROM pg_locks WHERE pid = $s[$next]->{pid} AND locktype IN ('relation', 'tuple', 'advisory')"), 0, 'who waits locks nothing')
	  if $round == 1;
	my $before = $c->await_equal && $n[0]->sql($commands);
	is($n[0]->sql("SELECT paxos_unlock($token)"), 't', "round $round");
	my $got = $s[$next]->answer;
	cmp_ok($got, '>', $token, 'the next node has it');
	$c->await_equal;
	is($n[0]->sql($commands) - $before, 1, 'for one command');
	$token = $got;
}

# Many who wait, on all nodes, for longer than they look after themselves: nothing but beats.
my @many = map { $n[ $_ % 3 ]->session } 1 .. 12;
my $wanted = 1;
for my $i (0 .. $#many)
{
	$many[$i]->ask("SELECT paxos_lock('a', '10min', " . $n[ ($i + 1) % 3 ]->sql("SELECT paxos_session_open('10min')") . ')');
	$wanted++;
}
$n[0]->poll_sql("SELECT count(*) = $wanted FROM paxos.locks");
$c->await_equal;
my $before = $n[0]->sql($commands);
my $since = $n[0]->sql('SELECT sum(beat) FROM paxos.keeper');
my $looked = $n[0]->sql('SELECT clock_timestamp()');
$n[0]->poll_sql("SELECT clock_timestamp() > '$looked'::timestamptz + interval '3s'");
$c->await_equal;
is($n[0]->sql($commands) - $before, 0, 'who waits sends nothing');
for my $i (0 .. $#many)
{
	$n[0]->sql("SELECT paxos_unlock($token)");
	my $got = $many[$i]->answer;
	cmp_ok($got, '>', $token, 'one after the other');
	$token = $got;
}
$c->same_everywhere('SELECT name, token, session FROM paxos.lock', 'one is left');
done_testing;
