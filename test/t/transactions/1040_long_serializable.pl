# A SERIALIZABLE transaction that is older than the window commits, unless something that it has read was changed.
#
# Fails without each of these:
#	the snapshot's slot is advanced (advance_snapshot) ("commits")
#	the history has the sets that sessions commit (paxos_execute_set) ("a transaction of the same node")
#	a learner that starts leaves a gap (paxos_learner_load) ("unknown")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $WINDOW_SLOTS = 4096;

my $c = PaxosCluster->new(nodes => 2);
my $near = $c->await_followers;
my ($far) = grep { $_ != $near } $c->nodes;
$near->sql("CREATE TABLE $_ (id int PRIMARY KEY, v text) USING paxos; INSERT INTO $_ SELECT generate_series(1, 10)") for qw(busy quiet scanned loaded);
$near->sql('CREATE TABLE done (v text) USING paxos');
$c->await_equal;

sub reader
{
	my ($sql) = @_;
	my $session = $near->session;
	my $said = $session->query("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO done VALUES (''); $sql");
	BAIL_OUT($said) if $said =~ /ERROR/;
	return $session;
}

sub row { my ($id) = @_; return "SELECT FROM busy WHERE id = $id"; }
sub update { my ($id) = @_; return "UPDATE busy SET v = 'x' WHERE id = $id"; }
my $in_parts = q{INSERT INTO done SELECT repeat('x', 200000) FROM generate_series(1, 4)};

my %valid = (
	'a reader of another row' => reader(row(2)),
	'a reader of another table' => reader('SELECT count(*) FROM quiet'),
	'a set in parts' => reader(row(2) . "; $in_parts"));

# What is read, and who changes it how.
my @conflicts = (
	[ 'the fast path', row(3), $far, update(3) ],
	[ 'a transaction of another node', row(4), $far, 'BEGIN; ' . update(4) . '; COMMIT' ],
	[ 'a transaction of the same node', row(5), $near, 'BEGIN; ' . update(5) . '; COMMIT' ],
	[ 'a new row', row(11), $far, 'INSERT INTO busy VALUES (11)' ],
	[ 'a row of a scan', 'SELECT count(*) FROM scanned', $far, 'DELETE FROM scanned WHERE id = 1' ],
	[ 'a reader in parts', row(6) . "; $in_parts", $far, update(6) ],
	[ 'a writer in parts', 'SELECT FROM loaded WHERE id = 1', $far, q{UPDATE loaded SET v = repeat('x', 100000)} ]);
my %outdated = map { $_->[0] => reader($_->[1]) } @conflicts;
$outdated{'a change while no window is kept'} = reader(row(7));
my $late = $outdated{'a read after the change'} = reader('SELECT');
my $interrupted = reader(row(2));

$_->[2]->sql($_->[3]) for @conflicts;
my $writes = (update(1) . ";\n") x ($WINDOW_SLOTS / 8 + 1);
$near->sql($writes) for 1 .. 8;
is($near->sql('SELECT window_from FROM paxos.replicated'), 0, 'the window has ended');
$near->sql(update(7));
$late->query(row(3));

is($valid{$_}->end, '', "$_ commits") for sort keys %valid;
like($outdated{$_}->end, qr/40001.*has read was changed/s, "conflict: $_") for sort keys %outdated;

my $recent = reader(row(2));
$near->sql(update(1));
my $learner = $near->worker_pid('learner');
$near->sql("SELECT pg_terminate_backend($learner)");
$near->poll_sql("SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND pid <> $learner");
$near->sql(update(1));
like($interrupted->end, qr/40001.*no longer known/s, 'changes before a restart of the learner are unknown');
is($recent->end, '', 'unless the window has them');

is($c->same_everywhere('SELECT count(*) FROM done', 'the rows'), 8, 'are those of the transactions that have committed');
done_testing;
