# A large part of a write set is stored once, in the log, and paxos.set_part refers to it.  The part outlives
# truncation, crashes and damage, and reaches a node that loads a snapshot.
#
# Fails without each of these:
#	parts refer to the log ("the rows go through the WAL once more than in a local table")
#	truncation spares their entries, also after a restart ("its entries stay")
#	a snapshot carries the bytes ("a snapshot brings the parts themselves")
#	spared entries are deleted later ("nothing stays below the watermark")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $ROWS = 12_000;
my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '3s'\n");
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql("CREATE TABLE $_->[0] (id int PRIMARY KEY, t text) USING $_->[1]") for [ 'big', 'paxos' ], [ 'plain', 'heap' ];

# They hardly compress.
my $rows = "SELECT i, md5(i::text) || md5(i || 'a') || md5(i || 'b') FROM generate_series(1, $ROWS) i";
my $contents = q{SELECT count(*), md5(string_agg(b::text, '' ORDER BY id))};
my $expected = $n1->sql("$contents FROM ($rows) b (id, t)");
my $references = 'SELECT count(*) FROM paxos.set_part WHERE length(command) = 24 AND get_byte(command, 0) = 0';
my $spared = 'SELECT count(*) FROM paxos.log_entry WHERE slot <= (SELECT truncated FROM paxos.status)';

sub wal_of_copy
{
	my ($table) = @_;
	my $from = $n1->sql('SELECT pg_current_wal_insert_lsn()');
	$n1->sql("COPY $table FROM '$n1->{dir}/rows'");
	$n1->poll_sql('SELECT count(*) FROM paxos.set_part', 0);
	return $n1->sql("SELECT pg_current_wal_insert_lsn() - '$from'");
}

# Returns a session that has sent the parts of its transaction, but not the set.  DDL sends the earlier rows.
sub send_parts
{
	my ($name) = @_;
	$n1->sql('TRUNCATE big');
	my $s = $n1->session;
	$s->query("BEGIN; INSERT INTO big $rows; CREATE TABLE $name (id int PRIMARY KEY) USING paxos") eq '' or die "no parts\n";
	$_->sql('SELECT paxos_barrier()') for $c->alive;
	return $s;
}

sub cut_beyond_parts
{
	my ($node) = @_;
	my $slot = $node->sql(q{SELECT paxos_kv_put('k', '1'); SELECT applied FROM paxos.status}) =~ s/.*\n//sr;
	PaxosCluster::poll('the log is cut', sub { $node->sql('SELECT paxos_truncate_log(0)') >= $slot });
	return;
}

sub damage
{
	my ($node) = @_;
	$node->sql('SET allow_system_table_mods = on; UPDATE paxos.log_entry SET value = set_byte(value, 5000, get_byte(value, 5000) # 1)
		WHERE slot = (SELECT max(slot) FROM paxos.log_entry WHERE length(value) > 65536)');
	return;
}

sub commits
{
	my ($s, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($s->query('COMMIT'), '', "$name: the transaction commits");
	$s->close;
	$c->await_equal;
	is($c->same_everywhere("$contents FROM big b", "$name: the nodes are equal"), $expected, "$name: and have all rows");
	$_->poll_sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS", 0) for $c->nodes;
	return;
}

$n1->sql("COPY ($rows) TO '$n1->{dir}/rows'");
my $copies = (wal_of_copy('big') - wal_of_copy('plain')) / -s "$n1->{dir}/rows";
cmp_ok($copies, '<', 1.7, 'the rows go through the WAL once more than in a local table');

# ---- truncation, a snapshot and a crash between the parts and their set ----
$c->await_equal;
$n3->stop;
my $s = send_parts('first');
my $n_parts = $n2->sql($references);
cmp_ok($n_parts, '>=', 2, 'parts refer to the log');
cut_beyond_parts($_) for $n1, $n2;
is($n2->sql($spared), $n_parts, 'its entries stay, and no others');

$n3->start;
$n3->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
is($n3->sql('SELECT count(*) FROM paxos.set_part WHERE length(command) > 8192'), $n_parts, 'a snapshot brings the parts themselves');

$n2->kill9;
$n2->start;
$c->await_followers;
cut_beyond_parts($n2);
is($n2->sql($spared), $n_parts, 'its entries stay after a crash');
my $from = $n2->log_size;
commits($s, 'truncated');
unlike($n2->log_since($from), qr/snapshot|is missing/, 'the node has applied its own parts');
$_->poll_sql($spared, 0) for $c->nodes;
pass('nothing stays below the watermark');

# ---- a damaged entry ----
$s = send_parts('second');
damage($n2);
$from = $n2->log_size;
commits($s, 'damaged');
like($n2->log_since($from), qr/a part of a write set in slot \d+ of this node's log fails its checksum/, 'the damage was noticed');

$s = send_parts('third');
cut_beyond_parts($n2);
damage($n2);
commits($s, 'damaged and truncated');
$n2->poll_sql($spared, 0);
done_testing;
