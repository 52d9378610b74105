# Connecting to another node holds nothing up (src/log/net/login.c): a name whose first address
# drops packets, and a password whose hash takes seconds to compute.
use strict;
use warnings;
use Digest::SHA qw(hmac_sha256 sha256);
use IO::Socket::INET;
use MIME::Base64;
use PaxosCluster;
use Test::More;

# Every member has a name with two addresses; at the first nobody listens.
my $hosts = "$ENV{PAXOS_WORK}/hosts-$$";
open my $f, '>', $hosts or die "$hosts: $!\n";
print $f "127.0.0.77 two.example\n127.0.0.1 two.example\n";
close $f;
$ENV{NSS_WRAPPER_HOSTS} = $hosts;
$ENV{LD_PRELOAD} = 'libnss_wrapper.so';
my $c = PaxosCluster->new(nodes => 3, form => 0, conf => "paxos.connect_timeout = '1s'\npaxos.election_timeout = '2s'\nauthentication_timeout = '10min'");
my @n = $c->nodes;
my $passfile = $n[0]->{dir} . '/passfile';
open $f, '>', $passfile or die "$passfile: $!\n";
print $f "*:*:*:*:secret\n";
close $f;
chmod 0600, $passfile;
my $members = join ', ', map { "'host=two.example port=$_->{port} dbname=postgres user=node passfile=$passfile'" } @n;
$n[0]->sql("SELECT paxos_create_cluster(ARRAY[$members])");
$c->await_followers;
my $connected = "SELECT count(*) = 3 FROM paxos.members WHERE connected";
my $end_nodes = "SELECT count(pg_terminate_backend(pid)) > 0 FROM pg_stat_activity WHERE usename = 'node'";

# A listener whose queue is full answers no further packet.
sub black_hole
{
	my ($port) = @_;
	my $l = IO::Socket::INET->new(LocalAddr => '127.0.0.77', LocalPort => $port, Listen => 1, ReuseAddr => 1) or die "127.0.0.77: $!\n";
	my @waiting;
	while (@waiting < 100)
	{
		my $s = IO::Socket::INET->new(PeerAddr => '127.0.0.77', PeerPort => $port, Timeout => 0.3) or last;
		push @waiting, $s;
	}
	cmp_ok(scalar @waiting, '<', 100, 'its first address drops packets');
	return [ $l, @waiting ];
}
my @holes = map { black_hole($_->{port}) } @n;
is($_->sql($end_nodes), 't', 'node ' . $_->id . ' loses its connections') for @n;
$_->poll_sql($connected) for @n;
pass('all are connected again, by the second address');
is($_->sql("SELECT applied FROM paxos_kv_put('k', '1')"), 't', 'node ' . $_->id . ' writes') for @n;
$n[1]->sql("CREATE TABLE t (id int PRIMARY KEY) USING paxos");
pass('so do connections that ask for something');
close $_ for map { @$_ } splice @holes;
$c->await_followers;

# The role's password on node 3 is hashed so many times that a login takes longer than an
# election time-out.  What the client computes is all of the same kind, so any key derivation
# makes the verifier.
my ($iterations, $salt) = (2_000_000, '0123456789abcdef');
my $salted = pack 'H*', `openssl kdf -keylen 32 -kdfopt digest:SHA256 -kdfopt pass:secret -kdfopt hexsalt:@{[unpack 'H*', $salt]} -kdfopt iter:$iterations PBKDF2` =~ tr/0-9A-Fa-f//cdr;
my @keys = (sha256(hmac_sha256('Client Key', $salted)), hmac_sha256('Server Key', $salted));
my ($salt64, @keys64) = map { encode_base64($_, '') } $salt, @keys;
$n[2]->sql("ALTER ROLE node PASSWORD 'SCRAM-SHA-256\$$iterations:$salt64\$$keys64[0]:$keys64[1]'");
my $hba = $n[2]->datadir . '/pg_hba.conf';
my $trust = PaxosCluster::Node::slurp($hba);
open $f, '>', $hba or die "$hba: $!\n";
print $f "host all node all scram-sha-256\n$trust\n";
close $f;
$n[2]->reload;
$n[2]->poll_sql("SELECT count(*) = 1 FROM pg_hba_file_rules WHERE auth_method = 'scram-sha-256'");

# A proposer that waited for its login would cost an election each time; a machine that has too
# much to do costs one now and then.
my $elections = "SELECT elections_started FROM paxos.stats";
my ($leader, $seconds, $before, $after, $writes);
local $PaxosCluster::PATIENCE = 400;    # all logins compute their hashes at once
for (1 .. 5)
{
	$leader = $c->await_followers;
	$before = join ' ', map { $_->sql($elections) } @n;
	my $begun = PaxosCluster::now();
	$n[2]->sql($end_nodes);
	$writes = $leader == $n[2] ? 't' : $leader->sql("SELECT applied FROM paxos_kv_put('k', '2')");
	$_->poll_sql($connected) for @n;
	$seconds = PaxosCluster::now() - $begun;
	$after = join ' ', map { $_->sql($elections) } @n;
	last if $after eq $before;
}
is($writes, 't', 'writes go on meanwhile');
cmp_ok($seconds, '>', 2, sprintf 'a login takes longer than an election time-out (%.1f s)', $seconds);
is($after, $before, 'and costs no election');
is($c->leader, $leader, 'nor its place the leader');
done_testing;
