# The alarms about other members: one is down, frozen or quarantined, or this node cannot log in to it.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($x, $y) = grep { $_ != $leader } $c->nodes;
my $alarms = "SELECT string_agg(alarm || ': ' || detail, '; ' ORDER BY alarm) FROM paxos.alarms";
my $last_voter = 'no failure tolerated: 2 of 3 voters are available to this node: no further failure is tolerated';
my $y_name = '"node' . $y->id . '"';

sub expect
{
	my ($what, $expected, @nodes) = @_;
	$_->poll_sql($alarms, $expected) for @nodes;
	return pass($what);
}

sub write_file
{
	my ($path, $text) = @_;
	open my $f, '>', $path or die "$path: $!\n";
	print $f $text;
	close $f or die "$path: $!\n";
	chmod 0600, $path;
	return;
}

$y->sigstop;
is($x->sql($alarms), '', 'no alarm within the grace period');
expect('a frozen member, on the leader and on a follower', "member unreachable: this node cannot reach $y_name; $last_voter", $leader, $x);
$_->poll_sql('SELECT can_write AND can_read FROM paxos_health()') for $leader, $x;
pass('their health checks stay green');
is($x->sql('SELECT alarms FROM paxos.cluster WHERE node_id = ' . $leader->id), '{"member unreachable","no failure tolerated"}',
	'paxos.cluster shows the alarms of the leader');

$y->sigcont;
$y->conf('paxos.allow_fsync_off = off');
$y->restart;
expect('a quarantined voter is reachable, but does not count', $last_voter, $leader, $x);
$y->conf('paxos.allow_fsync_off = on');
$y->restart;
expect('the alarms clear', '', $c->nodes);

# ---- a wrong password ----

my $passfile = "$c->{dir}/pgpass";
write_file($passfile, "*:*:*:node:wrong\n");
$x->stop;
for my $node ($leader, $y)
{
	my $hba = $node->datadir . '/pg_hba.conf';
	$node->sql("ALTER ROLE node PASSWORD 'right'");
	write_file($hba, "host all node all scram-sha-256\n" . PaxosCluster::Node::slurp($hba));
	$node->reload;
}
{
	local $ENV{PGPASSFILE} = $passfile;
	$x->start;
}
my $others = join ', ', map { '"node' . $_->id . '"' } grep { $_ != $x } $c->nodes;
expect('a node that cannot log in to the others',
	"login failed: this node cannot log in to $others; no failure tolerated: 1 of 3 voters are available to this node: that is not a majority", $x);
like($x->sql('SELECT last_error FROM paxos.members WHERE node_id = ' . $y->id),
	qr/FATAL:  password authentication failed for user "node"\z/, 'last_error has the cause');
like($x->sql('SELECT error FROM paxos.cluster WHERE node_id = ' . $y->id),
	qr/password authentication failed.*password retrieved from file "\Q$passfile\E"\z/s, 'and paxos.cluster also names the password file');

write_file($passfile, "*:*:*:node:right\n");
expect('the right password clears the alarms', '', $x);

$y->stop;
expect('a member that is down is not taken for a failed login', "member unreachable: this node cannot reach $y_name; $last_voter", $x);

done_testing;
