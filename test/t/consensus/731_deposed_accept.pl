# An acceptor can fetch a chosen slot without having promised the ballot that chose it.  After a crash it
# has forgotten its watermark, and still takes Accepts of the deposed leader, with another value for that
# slot.  It must acknowledge them, and keep what is chosen (put() in src/log/acceptor/log.c).
#
# The other nodes are down, and a session plays the deposed leader.  The fetched entries are inserted by hand.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql("SELECT paxos_kv_put('a', '1')");
$c->await_equal;
$_->kill9 for $n2, $n3;
$n1->restart('fast');
$n1->poll_sql("SELECT state = 'member' FROM paxos.status");
$n1->await_log_table;

my $cluster = $n1->sql("SELECT cluster_id FROM paxos.node");
my $w = $n1->sql("SELECT max(slot) FROM paxos.log_entry");
my $noop = $n1->sql("SELECT value FROM paxos.log_entry WHERE length(value) = 16 ORDER BY slot LIMIT 1");
my $batch = $n1->sql("SELECT value FROM paxos.log_entry WHERE length(value) > 16 ORDER BY slot DESC LIMIT 1");
(my $damaged = $noop) =~ s/(.)$/$1 eq '0' ? '1' : '0'/e;
my ($deposed, $chooser) = (100 * 65536 + 2, 101 * 65536 + 3);

$n1->sql("SET allow_system_table_mods = on;
	INSERT INTO paxos.log_entry VALUES ($w + 1, $chooser, true, '$noop'), ($w + 2, $chooser, true, '$noop')");
$n1->restart('fast');
$n1->poll_sql("SELECT state = 'member' FROM paxos.status");

my $leader = $n1->session(user => 'node');
my $caller = "'$cluster', $PaxosCluster::PROTOCOL, 2";

sub prepare { return $leader->query("CALL paxos.prepare($caller, $_[0], 1, $w, 0" . ', NULL' x 10 . ')'); }

sub accept_value
{
	my ($ballot, $slot, $value) = @_;
	return $leader->query("CALL paxos.accept($caller, $ballot, 1, $slot, ARRAY['$value'::bytea], $w, 1, 0, false, 0, 0, 0, 0" . ', NULL' x 8 . ')');
}

sub entry { return $n1->sql("SELECT ballot, chosen, value FROM paxos.log_entry WHERE slot = $_[0]"); }

like(prepare($deposed), qr/^0\|/, 'the deposed leader opens a stream');
like(accept_value($deposed, $w + 1, $batch), qr/^0\|/, 'its Accept for a fetched slot is acknowledged');
is(entry($w + 1), "$chooser|t|$noop", 'and the chosen value stays');

$n1->sql("SET allow_system_table_mods = on; UPDATE paxos.log_entry SET value = '$damaged' WHERE slot = $w + 2");
like(accept_value($deposed, $w + 2, $batch), qr/^0\|/, 'an Accept for a fetched slot that is damaged');
is(entry($w + 2), "$chooser|t|$damaged", 'does not repair it with a value that was not chosen');

done_testing;
