# Sessions whose clients or keepers have gone end, in time and not before: nobody who was told that his
# session lives for another while is wrong (core/px_keeper.c).
#
# Fails without each of these:
#	the keeper ends a session whose client is silent
#	others end those of a silent node
#	they do so only if its beat is still the same, and their own are decided: no majority, no end
#	the keeper of a restarted server ends sessions of connections, and keeps the others
#	nor does it begin to count anew: no judge takes a beat for an old one (beat() in leases/keeper.c)
#	a node that cannot vouch for a session ends its connection, unless that is to stay
#	nor can one that has been removed
#	what is promised to a client is counted from the last proof (px_kept_left()) ("vouched")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($n, $other) = grep { $_ != $leader } $c->nodes;
my $T = 3;
my $living = "SELECT count(*) FROM paxos.session WHERE ended = ''";
my $now = \&PaxosCluster::now;

# Opens one; its number, and until when it certainly lives.
sub opened
{
	my ($node, $ttl) = @_;
	my $before = $now->();
	my $id = $node->sql("SELECT paxos_session_open('$ttl s')");
	return ($id, $before);
}

# The moment at which a session is seen to be over on a node, which may be later than it was.
sub over
{
	my ($node, $id) = @_;
	$node->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id AND ended = ''", 0);
	return $now->();
}

# ---- the client is silent ---------------------------------------------------------------
my ($kept) = opened($n, 3600);
my ($id, $before) = opened($n, $T);
$leader->sql('SELECT paxos_barrier()');
my $lived = over($leader, $id) - $before;
cmp_ok($lived, '>', $T, 'a session lives for as long as its client was told');
cmp_ok($lived, '<', 10 * $T, 'and not for ever');
is($leader->sql($living), 1, 'and no other has ended');
$n->fails("SELECT paxos_session_keep($id)", '55000', qr/session $id has ended/, 'its client is told');

# ---- the node is silent -----------------------------------------------------------------
my $own = $n->session;
my $own_id = $own->query("SELECT paxos_session('$T s')");
($id) = opened($n, $T);
$before = $now->();
$n->sql("SELECT paxos_session_keep($id)");
$n->kill9;
$leader->sql('SELECT paxos_barrier()');
$lived = over($leader, $id) - $before;
cmp_ok($lived, '>', $T, 'the others end sessions of a node that is gone, not before their time');
cmp_ok($lived, '<', 10 * $T, 'and soon after it');
over($other, $own_id);
is($leader->sql($living), 1, 'one with a longer time to live is there still');
is($other->sql("SELECT paxos_session_keep($kept) > '30min'"), 't', 'and goes on at another node');
$n->start;
$n->poll_sql('SELECT learner_running AND leader IS NOT NULL FROM paxos.status');

# ---- no majority: nobody is silent -----------------------------------------------------------
$own = $leader->session;
$own_id = $own->query("SELECT paxos_session('$T s')");
my $stays = $leader->session;
my $stays_id = $stays->query("SET paxos.session_loss = keep; SELECT paxos_session('$T s')");
my $waited = $leader->sql("SELECT paxos_session_open('$T s')");
my $lock = $leader->sql("SELECT paxos_lock('a', session => $waited)");

# The time before and after the outage counts, so the clients call right before it, and right after it.
my %clients = map { $_->id => $_->session } $c->nodes;
my %leases = map { $_->id => $clients{ $_->id }->query("SELECT paxos_session_open('$T s')") } $n, $other;
$leases{ $leader->id } = $waited;
$clients{$_}->query("SELECT paxos_session_keep($leases{$_})") for keys %leases;
$_->sigstop for $n, $other;
$leader->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $own->{pid}", 0);
pass('a connection ends when its node cannot vouch for its session');
is($stays->query('SELECT 1'), 1, 'unless it is to stay');
$leader->poll_sql("SET paxos.read_consistency = local; SELECT vouched = '0' FROM paxos.sessions WHERE session = $waited");
is($leader->sql("SELECT paxos_session_keep($waited)"), '00:00:00', 'a client is told that nothing is certain');
my $until = $now->() + 2 * $T;
PaxosCluster::poll('more than a time to live passes', sub { $now->() > $until });
$_->sigcont for $n, $other;
my $client = $clients{ $leader->id };
$c->await_leader;
is($client->query("SELECT paxos_session_keep($_) IS NOT NULL"), 't', 'an hour without a majority ends nothing') for values %leases;
is($client->query("SELECT paxos_holds($lock)"), 't', 'nor a lock');
is($stays->query("SELECT paxos_session() = $stays_id"), 't', 'the session of a connection that stayed neither');
$_->close for $stays, values %clients;

# ---- the server starts again --------------------------------------------------------------------
$own = $n->session;
$own_id = $own->query("SELECT paxos_session('1 day')");
($id) = opened($n, 3600);
opened($n, 20);
$n->kill9;
my $beat = 'SELECT beat FROM paxos.keeper WHERE node = ' . $n->id;
my $last = $leader->sql_after_barrier($beat);
$n->start;
$leader->poll_sql("SELECT ($beat) <> $last");
cmp_ok($leader->sql($beat), '>', $last, 'a node that was killed counts its beats on');
over($leader, $own_id);
pass('sessions of connections end when the server is back, whatever their time to live');
is($n->sql("SELECT paxos_session_keep($id) IS NOT NULL"), 't', 'those of clients are kept');
$c->await_equal;

# ---- the node is removed ------------------------------------------------------------------------
$own = $other->session;
$own_id = $own->query("SELECT paxos_session('1 day')");
$leader->sql("SELECT paxos_remove_member('node$other->{number}')");
$other->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $own->{pid}", 0);
pass('a node that is removed ends connections that have sessions');
done_testing;
