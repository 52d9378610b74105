# What a subscription has not read is kept beyond its time, up to paxos.change_hold_size.  Beyond that the
# slowest one is told that it must begin anew, and the others go on.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.change_hold_size = '1MB'");
$c->await_leader;
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE item (id int PRIMARY KEY, what text) USING paxos');
my $since = $n1->sql("SELECT paxos_record_changes('item', '1s')");
$n1->sql("INSERT INTO paxos.subscription VALUES ('slow', $since), ('quick', $since)");
$n1->sql("INSERT INTO item VALUES (1, 'one')");
my $one = $n1->sql('SELECT paxos_snapshot_position()');
$n2->sql_after_barrier("BEGIN; INSERT INTO item VALUES (2, 'two'); COMMIT");

sub until_since
{
	my ($node, $condition, $what) = @_;
	return PaxosCluster::poll($what, sub {
		$n1->sql(q{SELECT paxos_kv_put('time', '1')});
		return $node->sql("SELECT since $condition FROM paxos.changes_kept WHERE tbl = 'item'::regclass") eq 't';
	});
}

# All of it is too old when another table's changes of the same time have gone.
$n1->sql("CREATE TABLE other (id int PRIMARY KEY) USING paxos");
$n1->sql("SELECT paxos_record_changes('other', '1s')");
my $read = sub { my ($node, $from) = @_; return $node->sql("SELECT string_agg(op || coalesce(new ->> 'id', ''), ' ') FROM paxos_changes('item', $from)") };
$n1->sql("UPDATE paxos.subscription SET position = $one WHERE name = 'slow'");
$n1->sql("UPDATE paxos.subscription SET position = paxos_position() WHERE name = 'quick'");
until_since($_, "> $since", 'what both have read goes') for $n1, $n2;
is($read->($_, $one), 'I2 P', 'what one has not read stays') for $n1, $n2;
is($_->sql("SELECT string_agg(name, ' ') FROM paxos.subscriptions WHERE behind > '0'"), 'slow', 'everybody sees which one is behind') for $n1, $n2;
is($n2->sql(q{BEGIN; INSERT INTO paxos.subscription VALUES ('negative', -9223372036854775808);
	SELECT behind < '1 day' FROM paxos.subscriptions WHERE name = 'negative'; ROLLBACK}), 't', 'no position is older than the first change');
is($n2->sql('CREATE ROLE other; SET ROLE other; SELECT count(*) FROM paxos.subscriptions'), 0, 'who may not read the table does not');
is($n1->sql("SELECT count(*) FROM paxos.alarms"), 0, 'and is no trouble');

# Rows of 64 kB that do not become smaller, as hexadecimal digits would with lz4.
my $large = q{(SELECT string_agg(encode(sha256(random()::text::bytea), 'base64'), '') FROM generate_series(1, 1455))};
$n1->sql("INSERT INTO item VALUES ($_, $large)") for 10 .. 22;
for my $node ($n1, $n2)
{
	PaxosCluster::poll('an alarm on node ' . $node->id, sub {
		$n1->sql(q{SELECT paxos_kv_put('time', '1')});
		return $node->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'changes held' AND detail LIKE '%"slow"%'}) eq '1';
	});
	is($read->($node, $one) =~ s/ .*//r, 'I2', 'an alarm comes first');
}
my $quick = $n1->sql("UPDATE paxos.subscription SET position = paxos_position() WHERE name = 'quick' RETURNING position");
$n1->sql("INSERT INTO item SELECT i, $large FROM generate_series(100, 110) i");
until_since($_, "> $one", 'the slow one has held too much') for $n1, $n2;
$_->fails("SELECT paxos_changes('item', $one)", '72000', qr/are no longer available/, 'it must begin anew') for $n1, $n2;
is($read->($_, $quick) =~ s/ .*//r, 'I100', 'the other one has missed nothing') for $n1, $n2;

$n1->sql('DELETE FROM paxos.subscription');
$_->poll_sql('SELECT count(*) FROM paxos.alarms', 0) for $n1, $n2;
until_since($_, "> $quick", 'nobody holds anything') for $n1, $n2;
done_testing;
