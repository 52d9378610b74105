# An upgrade from 1.0, and a member that has not heard of its end: it writes definitions in the old
# format while others change theirs in transactions.  The two see each other nevertheless, though
# the old format says nothing that the other could be compared with: of both at once one is lost,
# and no node is stuck.  Release 1.1 writes such a log; node 3 applies it after an upgrade to this build.
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $first = $ENV{PAXOS_FIRST_BINDIR} or die "PAXOS_FIRST_BINDIR is not set (run scripts/test)\n";
my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";

my $c = PaxosCluster->new(nodes => 3, relay => 1, prepare => sub { $_[0]->run_build($first) });
my ($n1, $n2, $n3) = $c->nodes;
my $all = q(SET paxos.ddl = 'all');

$_->sql('CREATE ROLE clerk; GRANT CREATE ON SCHEMA public TO clerk') for $c->nodes;
$n1->sql("$all; CREATE TYPE $_ AS ENUM ('apple')") for qw(fruit berry);
$_->restart_with($released) for $n2, $n1;
$c->await_followers;
$n2->sql("SELECT paxos_transfer_leadership('1')") if $n1->sql('SELECT leader FROM paxos.status') != 1;
$c->await_equal;

# Only node 1 reaches all from here on, so it must remain the leader.
for my $n ($c->nodes) { $n->conf("paxos.election_timeout = '20s'"); $n->reload; }
$c->cut([2], [3]);
$n3->restart_with($released);
$n1->poll_sql('SELECT protocol_version = 3 FROM paxos.status');
$n3->stop;
is($n2->sql('SELECT protocol_version FROM paxos.status'), 2, 'node 2 has not heard that the last one is upgraded');
$_->sql('ALTER DATABASE postgres SET default_table_access_method = paxos') for $c->alive;

# The format version of the newest definition in the log.
sub newest_format
{
	my ($n) = @_;
	$n->await_log_table;
	return $n->sql('SELECT get_byte(value, 56) FROM paxos.log_entry WHERE length(value) > 57 AND get_byte(value, 1) = 2 AND get_byte(value, 22) > 0 AND get_byte(value, 57) = 2 ORDER BY slot DESC LIMIT 1');
}

# A transaction of node 1 with definitions, and one that node 2 decides between its base and its slot.
sub meet
{
	my ($begin, $old, $name) = @_;
	my $s = $n1->session;
	$s->query($_) for $all, 'BEGIN', @$begin;
	my $learner = $n1->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	my $r = $n2->try("$all; $old");
	is($r->{err}, '', "$name: done by node 2");
	is(newest_format($n2), 2, 'in the old format');
	my $applied = $n2->sql('SELECT applied FROM paxos.status');
	$s->ask('COMMIT');
	$n2->poll_sql("SELECT applied > $applied OR EXISTS (SELECT FROM paxos.alarms WHERE alarm = 'stuck') FROM paxos.status");
	kill 'CONT', $learner;
	like($s->answer, qr/40001/, "$name: the transaction is told to try again");
	is(join(' ', map { $_->sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'stuck'") } $c->alive), '0 0', "$name: no node is stuck") or BAIL_OUT('nodes are stuck');
	$c->await_equal;
	return;
}

# Changed keys are remembered since the first transaction; those of definitions not yet.
$n2->sql('CREATE TABLE busy (id int PRIMARY KEY)');
$n2->sql("BEGIN; INSERT INTO busy VALUES ($_); COMMIT") for 1, 2;
meet([ 'CREATE TABLE basket (id int PRIMARY KEY, f fruit)', "INSERT INTO basket VALUES (1, 'apple')" ], 'DROP TYPE fruit', 'a type that is dropped');
is($n1->sql("SELECT to_regclass('basket')"), '', 'no table of it');

# Again, now that they are.
meet([ 'CREATE TABLE basket (id int PRIMARY KEY, b berry)' ], 'DROP TYPE berry', 'a second one');

# What leaves no trace among the definitions.
$n1->sql('CREATE TABLE parent (id int PRIMARY KEY); GRANT REFERENCES ON parent TO clerk');
$c->await_equal;
meet([ 'SET ROLE clerk', 'CREATE TABLE child (id int PRIMARY KEY REFERENCES parent)' ], 'REVOKE REFERENCES ON parent FROM clerk', 'a privilege that is taken away');

# Nobody has to wait, and nobody loses for nothing.
$n1->sql('BEGIN; CREATE TABLE basket (id int PRIMARY KEY); INSERT INTO basket VALUES (1); COMMIT');
$c->await_equal;
$n2->sql('ALTER TABLE basket ADD a int');
$c->heal;
for my $n ($c->nodes) { $n->conf("paxos.election_timeout = '2s'"); }
$c->restart_all_with(undef);
$c->same_everywhere(q{SELECT to_regclass('child'), to_regtype('fruit'), to_regtype('berry')}, 'this build comes to the same verdicts');
is($n3->sql('SELECT state FROM paxos.snapshot_progress'), 'none', '... from the log');
$n2->sql('BEGIN; ALTER TABLE basket ADD b int; UPDATE basket SET a = 1, b = 2; COMMIT');
is($c->same_everywhere('TABLE basket', 'all nodes are equal'), '1|1|2', 'definitions go on');
done_testing();
