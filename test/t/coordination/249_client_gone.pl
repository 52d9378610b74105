# Runs as root (scripts/test), or not at all: in a network of its own packets of single connections are dropped.
#
# A client whose machine has gone closes no connection.  Its locks are free soon all the same, also if a
# connection of it waits for another lock.
#
# Fails without: keepalives for a connection that has a session, and for one that waits in the name of a
# session (look_after_client() in leases/session.c).
use strict;
use warnings;
use File::Basename;
use lib dirname(__FILE__) . '/../../torture';
use Test::More;

plan skip_all => 'only root may make namespaces' if $> != 0 || system('unshare', '--net', '--', 'true') != 0;
if (!$ENV{PAXOS_OWN_NETWORK})
{
	local $ENV{PAXOS_OWN_NETWORK} = 1;
	exec 'unshare', '--net', '--', $^X, map({ "-I$_" } @INC), $0 or die "unshare: $!";
}
require PaxosCluster;
require TortureGround;
TortureGround::must('ip', 'link', 'set', 'lo', 'up');
my ($user, $group) = (getpwnam $ENV{PAXOS_USER})[ 0, 3 ];
my $c = PaxosCluster->new(nodes => 1, ground => TortureGround::Loopback->new(user => $user, group => $group));
my ($n) = $c->nodes;

my $T = 3;
my ($patient, $other, $named) = map { $n->sql("SELECT paxos_session_open('$_')") } '1 day', '1 day', "$T s";
like($n->sql("SELECT paxos_lock('taken', session => $patient)"), qr/^\d+$/, 'somebody has a lock');
my ($idle, $waiting, @next) = map { $n->session } 1 .. 4;
$idle->query("SELECT paxos_session('$T s'), paxos_lock('a')");
$waiting->query("SELECT paxos_lock('b', session => $named)");
$waiting->ask("SELECT paxos_lock('taken', '10min', $named)");
$n->poll_sql('SELECT count(*) = 4 FROM paxos.locks');

my $ports = $n->sql("SELECT string_agg(client_port::text, ', ') FROM pg_stat_activity WHERE pid IN ($idle->{pid}, $waiting->{pid})");
TortureGround::must('nft', "add table ip gone; add chain ip gone in { type filter hook input priority 0; }; add rule ip gone in tcp sport { $ports } drop; add rule ip gone in tcp dport { $ports } drop");
kill 'KILL', map { $_->{psql} } $idle, $waiting;
$next[0]->ask("SELECT paxos_lock('a', '10min', $other)");
$next[1]->ask("SELECT paxos_lock('b', '10min', $other)");
like($next[0]->answer(60), qr/^\d+$/, 'the lock of a connection that says nothing is free');
like($next[1]->answer(60), qr/^\d+$/, 'and so is that of a session in whose name one waits');
$n->poll_sql('SELECT count(*) = 3 FROM paxos.locks');
done_testing;
