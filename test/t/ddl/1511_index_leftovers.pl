# What concurrent statements leave of an index is gone when they return, or can be dropped (src/features/indexes/concurrently.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'autovacuum = off');
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE TABLE t (id int PRIMARY KEY, a int); INSERT INTO t VALUES (1, 1), (2, 1)';
my ($s, $here, $there) = ($n1->session, $n1->session, $n2->session);
my $invalid = 'SELECT indexrelid::regclass FROM pg_index WHERE NOT indisvalid';

sub indexes
{
	my ($table) = @_;
	return join '|', map { $_->query("SELECT count(*) FROM pg_index WHERE indrelid = '$table'::regclass") } $s, $there;
}

$s->query('CREATE INDEX i ON t (a)');
is($s->query('DROP INDEX CONCURRENTLY i; CREATE TABLE copy (LIKE t INCLUDING INDEXES)') . indexes('t') . indexes('copy'), '1|11|1', 'a dropped index is not copied');
like($s->query('CREATE UNIQUE INDEX CONCURRENTLY ON t (a)') . indexes('t'), qr/23505.*1\|1$/s, 'a failed build leaves nothing');
is($s->query('REINDEX TABLE CONCURRENTLY t') . indexes('t'), '1|1', 'nor does REINDEX');

# Returns when the statement has dropped the index, and waits for a transaction of the other node that has begun meanwhile.
sub drop_beside_reader
{
	$s->query('CREATE INDEX i ON t (a)');
	$here->query('BEGIN; TABLE t');
	$s->ask('DROP INDEX CONCURRENTLY i');
	$n2->poll_sql(q{SELECT state = 'idle' AND query ~ 'await_lockers' FROM pg_stat_activity WHERE application_name = 'paxos_ext drop index'});
	$there->query('BEGIN; TABLE t');
	$here->query('COMMIT');
	$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE application_name = 'paxos_ext drop index' AND wait_event_type = 'Lock'});
	return;
}

drop_beside_reader();
$there->query('COMMIT');
is($s->answer . indexes('t'), '1|1', 'the statement waits until a node that has kept the index has dropped it');

drop_beside_reader();
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/40003.*canceled after/s, 'that wait can be canceled');
$there->query('COMMIT');
$_->poll_sql("SELECT NOT EXISTS ($invalid)") for $n1, $n2;

for my $statement ('REINDEX INDEX CONCURRENTLY t_pkey', 'CREATE INDEX CONCURRENTLY ON t (a)')
{
	$here->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t');
	$s->ask($statement);
	$n1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'});
	$n1->sql("SELECT pg_cancel_backend($s->{pid})");
	$s->answer;
	$s->ask('DROP INDEX CONCURRENTLY ' . $s->query($invalid));
	PaxosCluster::poll('a wait', sub { $s->answered || $n1->sql("SELECT wait_event = 'virtualxid' FROM pg_stat_activity WHERE pid = $s->{pid}") eq 't' });
	$here->query('COMMIT');
	is($s->answer . indexes('t'), '1|1', "the index of a canceled $statement can be dropped");
}

done_testing();
