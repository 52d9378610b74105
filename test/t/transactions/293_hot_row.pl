# Clients of three nodes change one row in transactions, and begin again when they lose: none of them
# starves, whether it is one of many on the node that leads or alone on another.
# With paxos.row_locks = local, under which transactions of different nodes conflict instead of waiting.
#
# Fails without paxos_hand_over(): the learner ends one transaction after the other until it has the row.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.row_locks = local");
my $leader = $c->await_leader;
my @other = grep { $_ != $leader } $c->nodes;
my %clients = ($leader->id => 12, $other[0]->id => 3, $other[1]->id => 1);
my $all = 0;
$all += $_ for values %clients;

$leader->sql('CREATE TABLE hot (id int PRIMARY KEY, v int NOT NULL) USING paxos');
$leader->sql('CREATE TABLE client (id int PRIMARY KEY, n int NOT NULL) USING paxos');
$leader->sql('INSERT INTO hot VALUES (1, 0)');
$leader->sql("INSERT INTO client SELECT i, 0 FROM generate_series(1, $all) i");
$c->await_equal;

my $script = "$ENV{PAXOS_WORK}/hot-row-$$.sql";
open my $to, '>', $script or die "$script: $!\n";
print $to <<'END';
\set id :first + :client_id
BEGIN;
UPDATE hot SET v = v + 1 WHERE id = 1;
UPDATE client SET n = n + 1 WHERE id = :id;
COMMIT;
END
close $to or die "$script: $!\n";

# Until they are ended: whoever waits for the others to stop has starved.
my $first = 1;
my @running;
for my $node ($leader, @other)
{
	my $n = $clients{ $node->id };
	my $pid = open my $out, '-|', "exec $PaxosCluster::BINDIR/pgbench -n --max-tries=0 -T 3600 -D first=$first -c $n"
	  . " -h 127.0.0.1 -p $node->{port} -U postgres -f $script postgres 2>&1"
	  or die "pgbench: $!\n";
	push @running, [ $pid, $out ];
	$first += $n;
}
# Counted in commits of the others, not in seconds.
my $counts = "SELECT string_agg(n::text, ' ' ORDER BY id) FROM client";
my @n;
PaxosCluster::poll("each of $all clients has committed 20 times, or one of them 1000 times",
	sub { @n = sort { $a <=> $b } split ' ', $leader->sql($counts); $n[0] >= 20 || $n[-1] >= 1000 }, 600);
cmp_ok($n[0], '>=', 20, "each of $all clients has its turn");
my ($commits, $lost) = (0, 0);
$commits += $_ for @n;
$lost += $_->sql('SELECT conflicts FROM paxos.stats') for $c->nodes;
note "commits: @n; transactions that lost: $lost";
cmp_ok($lost, '<', 1.7 * $commits, 'most of those that begin again succeed then');
kill 'TERM', map { $_->[0] } @running;
close $_->[1] for @running;

$_->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pgbench'", 0) for $c->nodes;
my $sum = $c->same_everywhere('SELECT v FROM hot', 'the row is the same on all nodes');
is($leader->sql('SELECT sum(n) FROM client'), $sum, 'and has every change once');
is($_->sql('SELECT count(*) FROM paxos.alarms'), 0, 'no alarm on node ' . $_->id) for $c->nodes;
unlink $script;
$c->stop_all;
done_testing;
