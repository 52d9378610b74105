# Only changes that a subscription holds count toward paxos.change_hold_size (src/features/feed/trim.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.change_hold_size = '1MB'");
my ($node) = $c->nodes;
$node->sql('CREATE ROLE bob LOGIN; CREATE ROLE amy LOGIN; GRANT ALL ON paxos.subscription TO bob, amy');
$node->sql("CREATE TABLE $_ (id int PRIMARY KEY, what text) USING paxos") for qw(first second);
$node->sql('ALTER TABLE first OWNER TO bob');
my %bob = (user => 'bob');

# Rows of 64 kB that do not compress.
sub insert
{
	my ($table, $n) = @_;
	return $node->sql("INSERT INTO $table SELECT i, (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2000)) FROM generate_series(1, $n) i");
}

sub await
{
	my ($sql) = @_;
	return PaxosCluster::poll($sql, sub { $node->sql(q{SELECT paxos_kv_put('time', '1')}); return $node->sql($sql) eq 't' });
}

# ---- a recording is stopped and started between two looks of the keeper ----

my $ALARM = q{FROM paxos.alarms WHERE alarm = 'changes held'};
my $since = $node->sql(q{SELECT paxos_record_changes('first', '1ms')}, %bob);
$node->sql("INSERT INTO paxos.subscription VALUES ('bob', $since)", %bob);
insert('first', 14);
await("SELECT count(*) > 0 $ALARM");

# The keeper does not trim while this table is locked.
my $holder = $node->session(%bob);
$holder->query('BEGIN; LOCK paxos.subscription');
$node->sql(q{SELECT paxos_record_changes('first', NULL)}, %bob);
$since = $node->sql(q{SELECT paxos_record_changes('first', '1ms')}, %bob);
$node->sql('INSERT INTO first VALUES (100)', %bob);
is($holder->query("UPDATE paxos.subscription SET position = $since; COMMIT"), '', 'the subscription begins anew');
await('SELECT count(*) < 5 FROM paxos.change');
is($node->sql("SELECT detail $ALARM"), '', 'one small change raises no alarm');

$holder->close;
$node->sql(q{SELECT paxos_record_changes('first', NULL); TRUNCATE first; DELETE FROM paxos.subscription});

# ---- more changes expire than the keeper passes at once ----

$since = $node->sql(q{SELECT paxos_record_changes('second', '1ms')});
$node->sql("INSERT INTO paxos.subscription VALUES ('amy', $since)", user => 'amy');
$node->sql('INSERT INTO second VALUES (1)');

# This table is recorded later, so that subscription has no claim on it.  The other one has read all of it.
$node->sql(q{SELECT paxos_record_changes('first', '1 day')}, %bob);
$node->sql(join('', map { qq{SELECT FROM paxos_upsert('first', '{"id": -$_}');} } 1 .. 10_001), %bob);
insert('first', 20);
my $end = $node->sql('SELECT paxos_snapshot_position()');
$node->sql("INSERT INTO paxos.subscription VALUES ('bob', $end)", %bob);
$node->sql(q{SELECT paxos_record_changes('first', '1ms')}, %bob);
await('SELECT count(*) < 5 FROM paxos.change');
is($node->try("SELECT FROM paxos_changes('second', $since)")->{sqlstate}, '00000', 'a subscription keeps its one unread change');
done_testing;
