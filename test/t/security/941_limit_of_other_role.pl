# A role's leases are limited by its own paxos.max_sessions_per_role, whichever role has logged in.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.max_sessions_per_role = 4\n");
my ($node) = $c->nodes;
$node->sql(<<'END');
CREATE ROLE alice LOGIN;
CREATE ROLE bob LOGIN;
CREATE ROLE carol LOGIN;
CREATE ROLE pool LOGIN IN ROLE bob;
ALTER ROLE bob SET paxos.max_sessions_per_role = 1;
ALTER ROLE carol SET paxos.max_sessions_per_role = 6;
GRANT CREATE ON SCHEMA public TO alice, bob;
END
$node->sql('GRANT INSERT ON paxos.session TO alice, bob');
$node->sql("CREATE FUNCTION lease_of_$_() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS \$\$SELECT public.paxos_session_open('1h')\$\$", user => $_)
  for qw(alice bob);

sub close_all
{
	$node->sql('SELECT paxos_session_close(id) FROM paxos.session');
	$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
	return;
}

# How many of eight calls succeed.
sub opens
{
	my ($user, $sql) = @_;
	my $count = grep { $node->try($sql, user => $user)->{ok} } 1 .. 8;
	close_all();
	return $count;
}

is(opens('alice', 'SELECT lease_of_bob()'), 1, 'the limit of a role holds in its function');
is(opens('pool', q{SET ROLE bob; SELECT paxos_session_open('1h')}), 1, 'and after SET ROLE');
is(opens('carol', 'SELECT lease_of_alice()'), 4, "a caller's higher limit does not replace that of the server");

# ---- nor does a lower one, for a call that is under way
$node->sql('SELECT lease_of_alice()', user => 'alice');
my ($alice, $bob) = map { $node->session(user => $_) } qw(alice bob);
$node->held_back(sub {
	$alice->ask('SELECT lease_of_alice()');
	$node->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $alice->{pid}", 'Extension');
	$bob->ask('SELECT lease_of_alice()');
	PaxosCluster::poll('the second call has been checked', sub {
		$bob->answered || $node->sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $bob->{pid}") eq 'Extension';
	});
});
like($alice->answer, qr/^\d+$/, "a caller's lower limit does not make the owner's own call fail");
$bob->answer;
close_all();

# ---- the usual precedence
$node->sql('ALTER DATABASE postgres SET paxos.max_sessions_per_role = 3');
is(opens('carol', 'SELECT lease_of_alice()'), 3, 'the setting of the database comes before that of the server');
$node->sql('ALTER ROLE bob IN DATABASE postgres SET paxos.max_sessions_per_role = 2');
is(opens('carol', 'SELECT lease_of_bob()'), 2, "and a role's setting in the database before all others");
done_testing();
