# Members that a recovery has given up return (src/log/acceptor/lineage.c, src/workers/proposer/split_brain.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 4);
my ($n1, $n2, $n3, $n4) = $c->nodes;
my $alarms = 'SELECT alarm FROM paxos.alarms';
my $write = q{INSERT INTO seat VALUES (2, 'bob')};
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE TABLE seat (id int PRIMARY KEY, holder text)', q{INSERT INTO seat VALUES (1, 'eve')};
$c->await_equal;
$_->stop for $n2, $n3, $n4;
$n1->sql('SELECT paxos_recover_from_majority_loss(true)');
$n1->poll_sql('SELECT can_write FROM paxos_health()');
$n1->sql(q{INSERT INTO seat VALUES (2, 'ada')});

# ---- an old member that cannot hear of it ----
my $hba = $n1->datadir . '/pg_hba.conf';
my $open = PaxosCluster::Node::slurp($hba);

sub set_hba
{
	my ($text) = @_;
	open my $file, '>', $hba or die "$hba: $!\n";
	print $file "$text\n";
	close $file;
	$n1->reload;
	return;
}
set_hba("host all node all reject\n$open");
PaxosCluster::poll('the new rules', sub { !$n1->try('SELECT 1', user => 'node')->{ok} });
$n2->start;
$n1->poll_sql($alarms, 'split brain');
like($n1->sql('SELECT detail FROM paxos.alarms'), qr/: "node2"$/, 'the recovered node names an old member that is not quarantined');

# ---- it hears ----
set_hba($open);
$n2->poll_sql($alarms, 'superseded');
$n1->poll_sql('SELECT count(*) = 0 FROM paxos.alarms');
$n2->fails($_, '55000', qr/quarantined/, "then it refuses $_") for $write, 'TABLE seat';
is($n2->sql('SET paxos.read_consistency = local; TABLE seat'), '1|eve', 'its rows can be saved');
$n2->fails('SELECT paxos_trust_node(true)', '55000', qr/cannot be overridden/, 'it cannot be trusted');
$n2->fails('CALL paxos_rejoin()', '55000', qr/superseded/, 'nor rejoin');
ctl_fails($n2, ['status'], 5, qr/0 of 4 voters up.*superseded/, 'status does not count the recovered node');
my $advice = ctl_fails($n2, ['doctor'], 5, qr/superseded.*paxosctl leave --force/s, 'doctor advises to leave');
unlike($advice->{out}, qr/start|recover_from/, 'and not to revive the old cluster');

# ---- it tells the others, even after a crash ----
$_->kill9 for $n1, $n2;
$_->start for $n2, $n3;
$n3->poll_sql($alarms, 'superseded');
$n3->fails($write, '55000', qr/quarantined/, 'an old member hears it from another');

# ---- so does a node that has joined the recovered cluster later ----
$n3->kill9;
$n1->start;
$n1->poll_sql('SELECT can_write FROM paxos_health()');
$n2->sql('SELECT paxos_leave_cluster(force => true)');
$n1->sql("SELECT paxos_add_member('${\$n2->member_conninfo}')");
$n2->poll_sql('SELECT can_write FROM paxos_health()');
is($n2->sql("SELECT holder FROM seat WHERE id = 2; $alarms"), 'ada', 'an old member joins as a new node');
$n1->kill9;
$n4->start;
$n4->poll_sql($alarms, 'superseded');
$n4->fails($write, '55000', qr/quarantined/, 'and tells the last one');
done_testing;
