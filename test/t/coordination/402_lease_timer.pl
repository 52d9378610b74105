# A connection closes itself before its lease can expire, even if the keeper of its node is stopped
# (leases/deadline.c).  And a node renews long leases at once after a restart, however recently its machine was booted.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;

sub connection
{
	my (@sql) = @_;
	my $s = $n1->session;
	$s->query($_) for q{SET paxos.session_ttl = '4s'}, @sql;
	return $s;
}

my %closes = (
	'an idle holder' => connection('SELECT pg_advisory_lock(1)'),
	'a holder that has had an error' => connection('SELECT pg_advisory_lock(2)', 'BEGIN', 'SELECT 1/0', 'SELECT 1'),
	'a holder that computes' => connection('SELECT pg_advisory_lock(3)'),
	'a connection with a session' => connection('SELECT paxos_session()'));
my %stays = (
	'a former holder' => connection('SELECT pg_advisory_lock(4)', 'SELECT pg_advisory_unlock(4)'),
	'paxos.session_loss = keep' => connection('SET paxos.session_loss = keep', 'SELECT paxos_session()'),
	'a connection that has closed its session' => connection('SELECT paxos_session()', 'SELECT paxos_session_close()'));
sub is_open { my ($s) = @_; return $n1->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $s->{pid}"); }

my $beat = $n1->sql('SELECT beat FROM paxos.keeper WHERE node = 1');
$n1->poll_sql("SELECT beat > $beat + 5 FROM paxos.keeper WHERE node = 1");
is(is_open($closes{$_}), 1, "$_ outlives the time to live while the keeper runs") for sort keys %closes;

$closes{'a holder that computes'}->ask('DO $$BEGIN LOOP END LOOP; END$$');
my $keeper = $n1->worker_pid('keeper');
PaxosCluster::stand_still($keeper);
$n2->sql('SELECT pg_advisory_lock(1), pg_advisory_lock(2), pg_advisory_lock(3)');
$n2->poll_sql(q{SELECT count(*) FROM paxos.session WHERE node = 1 AND ended = ''}, 0);
is(is_open($closes{$_}), 0, "$_ is closed when another node has ended its session") for sort keys %closes;
is(is_open($stays{$_}), 1, "$_ stays") for sort keys %stays;
like($n1->log_since(0), qr/terminated because this node could not renew the lease/, 'the log says why');
kill 'CONT', $keeper;
$_->close for values %closes, values %stays;

# This can only fail within a fifth of a day after the boot.
my $id = $n3->sql(q{SELECT paxos_session_open('1 day')});
$n3->restart;
$c->await_followers;
$n3->poll_sql("SELECT vouched > '23h' FROM paxos.sessions WHERE session = $id");
pass('a lease of one day is renewed after a restart');
done_testing;
