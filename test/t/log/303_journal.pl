# The youngest entries of the log stand in a file, and move to the table later (acceptor/journal.c).  They are
# as durable as those in the table, and as well guarded against damage.  Tests 440 to 443 have more kinds of damage.
#
# Fails without each of these:
#	the file is read at the start ("what only the journal had is not lost")
#	a record is flushed before it is answered ("an answer waits for the flush")
#	a record that is missing before a good one counts as damaged ("it promises nothing")
#	what is applied and in no log counts as damaged ("a base backup knows what it lacks")
#	a file of another cluster is not read ("what was cut off does not come back")
use strict;
use warnings;
use File::Basename;
use PaxosCluster;
use Test::More;

my $BLOCK = 4096;
my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '2s'");
$c->node(1)->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
my $database = $c->node(1)->sql('SELECT oid FROM pg_database WHERE datname = current_database()');
my $rows = 0;
my ($leader, $x, $away);

sub file { my ($node) = @_; return $node->datadir . "/pg_wal/paxos_ext.journal.$database"; }
sub insert { return 'INSERT INTO t VALUES (' . ++$rows . ');'; }
sub in_journal
{
	my ($node) = @_;
	return $node->sql('SELECT count(*) FROM paxos.log WHERE slot > (SELECT max(slot) FROM paxos.log_entry)');
}

sub overwrite
{
	my ($file, $at, $bytes) = @_;
	open my $f, '+<:raw', $file or die "$file: $!\n";
	seek $f, $at, 0;
	print {$f} $bytes;
	close $f or die "$file: $!\n";
	return;
}

# All are there.  Then one goes, so that nothing is decided without $x.
sub leave_two
{
	$_->start for grep { !$_->{running} } $c->nodes;
	$leader = $c->await_followers;
	$c->await_equal;
	($x, $away) = grep { $_ != $leader } $c->nodes;
	$away->stop;
	return;
}

# So many writes are acknowledged, and $x has them in its journal alone, a record for each.  Its learner
# stands still.  Returns the first slot.
sub write_to_journal
{
	my ($n) = @_;
	my $learner = $x->worker_pid('learner');
	PaxosCluster::poll("$n entries in the journal", sub {
		kill 'CONT', $learner;
		$c->await_equal;
		$x->await_log_table;
		$x->poll_sql('SELECT salt <> 0 FROM paxos.journal_file');
		PaxosCluster::stand_still($learner);
		$leader->sql(join "\n", map { insert() } 1 .. $n);
		return in_journal($x) == $n;
	});
	return $x->sql('SELECT max(slot) + 1 FROM paxos.log_entry');
}

# ---- one log ----
leave_two();
my $first = write_to_journal(3);
$x->poll_sql("SELECT chosen = $first + 2 FROM paxos.status");
my $cluster = $x->sql('SELECT cluster_id FROM paxos.status');
is($x->sql("SELECT string_agg((slot - $first)::text, ' ') FROM paxos.fetch('$cluster', $PaxosCluster::PROTOCOL, ${\$away->id}, $first - 2, $first + 9, 100000)"),
	'-2 -1 0 1 2', 'a member fetches from table and journal at once');

$_->kill9 for $leader, $x;
$_->start for $x, $away;
is($away->sql_after_barrier('SELECT count(*) FROM t'), $rows, 'what only the journal had is not lost');
$x->await_log_table;
$x->restart;
is($x->sql('SELECT count(*) - count(DISTINCT slot), max(slot) - min(slot) + 1 - count(*) FROM paxos.log'), '0|0',
	'and is in the log once, when it has moved');

# More entries than the journal holds, with values from a few bytes to more than it takes: within a block and
# across several, in the row and in TOAST.
leave_two();
sub put { my ($n) = @_; return "SELECT paxos_kv_put('$n', (SELECT jsonb_agg(md5(g::text)) FROM generate_series(1, $n) g));"; }
my @sizes = map { int(1.35**$_) } 3 .. 30;
$leader->sql(join "\n", (map { insert() } 1 .. 600), map { (put($_), insert()) } @sizes);
$_->kill9 for $leader, $x;
$_->start for $x, $away;
is($away->sql_after_barrier('SELECT count(*) FROM t'), $rows, 'nothing is lost where table and journal take turns');
is($away->sql('SELECT count(*) FROM paxos.kv WHERE jsonb_array_length(value) = key::int'), scalar @sizes, 'whatever its size');

# ---- a record that the disk has damaged ----
leave_two();
$first = write_to_journal(3);
$_->kill9 for $leader, $x;
overwrite(file($x), 2 * $BLOCK + 60, 'rot');
$_->start for $x, $away;
$x->poll_sql("SELECT alarm || ' ' || slot - $first FROM $PaxosCluster::OWN_ALARMS", 'corrupt value 1');
is($away->try("SET paxos.statement_timeout = '5s'; SELECT paxos_kv_put('a', '1')")->{sqlstate}, '57P03',
	'a record is damaged before a good one: it promises nothing');
$leader->start;
$x->sql('SELECT paxos_barrier()');
is($c->same_everywhere('SELECT count(*) FROM t', 'with the third member all go on'), $rows, 'and nothing is lost');
$x->poll_sql('SELECT count(*) FROM paxos.alarms', 0);
is($x->sql("SELECT kind FROM paxos.log WHERE slot = $first + 1"), 'commands', 'its log is whole again');

# ---- a table that does not take it, as on a full disk ----
leave_two();
$first = write_to_journal(1);
my $as_system = 'SET allow_system_table_mods = on;';
my $logged = $x->log_size;
$x->sql("$as_system INSERT INTO paxos.log_entry VALUES ($first, 0, false, '')");
kill 'CONT', $x->worker_pid('learner');
PaxosCluster::poll('it has tried', sub { $x->log_since($logged) =~ /could not move the journal/ });
cmp_ok($x->sql("SET paxos.statement_timeout = '8s'; SELECT paxos_truncate_log(10)"), '>', $first - 20,
	'the log can be cut while the journal cannot move');
$x->sql("$as_system DELETE FROM paxos.log_entry WHERE slot = $first");
$leader->sql(insert());
is($x->sql("SELECT length(value) > 0 FROM paxos.log_entry WHERE slot = $first"), 't', 'it moves with the next write');

# ---- no journal ----
leave_two();
$x->conf('paxos.journal = off');
$x->await_log_table;
$x->restart;
$leader = $c->await_leader;
$x->sql(insert());
PaxosCluster::poll('the file is removed', sub { !-e file($x) });
is(in_journal($x), 0, 'paxos.journal = off: the table takes all');

mkdir file($x) or die "$!\n";
$logged = $x->log_size;
$x->conf('paxos.journal = on');
$x->reload;
PaxosCluster::poll('it has tried the file', sub {
	$x->sql(insert());
	return $x->log_since($logged) =~ /could not write file "pg_wal\/paxos_ext\.journal/;
});
is(in_journal($x), 0, 'and so it does while the file cannot be written');
rmdir file($x) or die "$!\n";
$x->kill9;
$x->start;
is($x->sql_after_barrier('SELECT count(*) FROM t'), $rows, 'nothing is lost by that');

# ---- a base backup ----
leave_two();
my $copy;
PaxosCluster::poll('a backup of tables that are ahead of the log table', sub {
	$leader->await_log_table;
	my $learner = $leader->worker_pid('learner');
	$leader->sql(insert());
	PaxosCluster::stand_still($learner);
	$copy = in_journal($leader) == 1 && $leader->copy('backup', sub {
		$_[0]->run('base backup', 'pg_basebackup', '-D', $_[0]->datadir, '-c', 'fast', '-d', $leader->conninfo);
		chmod oct 700, $_[0]->datadir;
	});
	kill 'CONT', $learner;
	return $copy;
});
$copy->start;
$copy->poll_sql('SELECT state FROM paxos.status', 'fenced');
is($copy->sql('SELECT kind FROM paxos.log WHERE slot = (SELECT applied FROM paxos.replicated)'), 'unreadable',
	'a base backup knows what it lacks');
is($copy->sql('SET paxos.read_consistency = local; SELECT count(*) FROM t'), $rows, 'and has the rows');
$copy->stop;

# ---- a damaged record, and a lost majority ----
$first = write_to_journal(3);
$_->kill9 for $leader, $x;
overwrite(file($x), 2 * $BLOCK + 60, 'rot');
$x->conf('paxos.journal = off');
$x->start;
$x->poll_sql('SELECT state FROM paxos.status', 'member');
is($x->sql("SELECT kept - $first FROM paxos_recover_from_majority_loss(true)"), 0, 'a survivor keeps its journal up to the damage');
$x->poll_sql('SELECT ready FROM paxos.status');
is($x->sql_after_barrier('SELECT count(*) FROM t'), $rows - 2, 'and applies that');
$x->sql('SELECT paxos_leave_cluster(true)');
$x->restart;
$x->sql("SELECT paxos_create_cluster(ARRAY['${\$x->conninfo}'])");
$x->sql('SELECT paxos_barrier()');
is($x->sql("SELECT count(*) FROM paxos.log WHERE slot >= $first"), 0, 'what was cut off does not come back');
$c->stop_all;

# ---- the flush ----
my $durable = PaxosCluster->new(nodes => 1, fsync => 1);
my $alone = $durable->node(1);
my $delay = "$alone->{dir}/delay";
open my $f, '>:raw', $delay or die "$delay: $!\n";
print {$f} pack 'i', 0;
close $f or die "$delay: $!\n";
{
	local $ENV{LD_PRELOAD} = dirname($PaxosCluster::LOAD) . '/slow_disk.so';
	local $ENV{TORTURE_DISK} = $delay;
	$alone->restart;
}
$durable->await_leader;
$alone->conf("paxos.election_timeout = '20s'");
$alone->reload;
$alone->poll_sql('SHOW paxos.election_timeout', '20s');
my $took;
PaxosCluster::poll('a write through the journal', sub {
	$alone->sql("SELECT paxos_kv_put('a', '1')");
	$alone->await_log_table;
	my $writer = $alone->session;
	overwrite($delay, 0, pack 'i', 1000);
	my $began = PaxosCluster::now();
	my $answer = $writer->query("SELECT FROM paxos_kv_put('a', '2') WHERE NOT applied;
		SELECT count(*) FROM paxos.log WHERE slot > (SELECT max(slot) FROM paxos.log_entry)");
	$took = PaxosCluster::now() - $began;
	overwrite($delay, 0, pack 'i', 0);
	$writer->close;
	return $answer eq '1';
});
cmp_ok($took, '>=', 1, 'an answer waits for the flush');
done_testing;
