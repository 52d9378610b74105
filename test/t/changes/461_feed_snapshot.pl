# Loading a snapshot gives every table a new OID.  Functions that have looked up a table before must not
# report it as dropped.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'paxos.statement_timeout = 1h');
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE item (id int PRIMARY KEY) USING paxos');
my $since = $n1->sql(q{SELECT paxos_record_changes('item', '1 day')});
$n1->sql('INSERT INTO item VALUES (1)');

sub load_snapshot
{
	my $old = $n2->sql(q{SELECT 'item'::regclass::oid});
	$n2->sql('SELECT paxos_resync()');
	return $n2->poll_sql("SELECT 'item'::regclass::oid <> $old");
}

sub await_waiting
{
	my ($type, $n) = @_;
	return $n2->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'reader' AND wait_event_type = '$type'", $n);
}

# ---- readers that wait ----
my $position = $n2->sql_after_barrier('SELECT paxos_snapshot_position()');
my $reader = $n2->start_sql("SELECT op, new FROM paxos_changes('item', $position, wait => '5min')", name => 'reader');
my $waiter = $n2->start_sql("SELECT paxos_wait('item', $position, '5min') > $position", name => 'reader');
await_waiting('Extension', 2);
load_snapshot();
$n1->sql('INSERT INTO item VALUES (2)');
is($n2->finish_sql($reader)->{out}, qq(I|{"id": 2}\nP|), 'paxos_changes() goes on waiting, and returns the next change');
is($n2->finish_sql($waiter)->{out}, 't', 'paxos_wait() returns');

# ---- calls whose table is replaced after its name was looked up ----
my @calls = (
	"paxos_changes(%s, $since)",
	'paxos_wait(%s)',
	q{paxos_upsert(%s, '{"id": 3}')},
	q{paxos_record_changes(%s, '1 day')},
	'paxos_verify(%s)');
$n2->sql(<<~'END');
	CREATE TABLE gate ();
	CREATE FUNCTION held_up(t regclass) RETURNS regclass LANGUAGE plpgsql AS 'BEGIN LOCK gate IN SHARE MODE; RETURN t; END';
	END
my $gate = $n2->session;
$gate->query('BEGIN; LOCK gate');
my @running = map { $n2->start_sql('SELECT * FROM ' . sprintf($_, q{held_up('item')}), name => 'reader') } @calls;
await_waiting('Lock', scalar @calls);
load_snapshot();
$gate->query('COMMIT');
is($n2->finish_sql($running[$_], 60)->{sqlstate}, '40001', $calls[$_] =~ s/\(.*/() asks for a retry/r) for 0 .. $#calls;

# ---- a table that really is dropped ----
$n2->fails("SELECT paxos_changes(1, $since)", '42P01', qr/does not exist/, 'an unknown OID is still an undefined table');
$position = $n2->sql_after_barrier('SELECT paxos_snapshot_position()');
$reader = $n2->start_sql("SELECT * FROM paxos_changes('item', $position, wait => '5min')", name => 'reader');
await_waiting('Extension', 1);
$n1->sql('DROP TABLE item');
is($n2->finish_sql($reader)->{sqlstate}, '42P01', 'and so is a table dropped during the wait');
done_testing;
