# Opening a table takes as long as its owner likes, and the keeper could renew no lease meanwhile.  So it leaves tables
# with large definitions to a sweeper (keeper/definition_size.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "autovacuum = off\nlog_min_messages = debug1\n");
my ($node) = $c->nodes;
my %bob = (user => 'bob');
$node->sql('CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO bob');
$node->sql('GRANT INSERT, REFERENCES ON paxos.session TO bob');
$node->sql('CREATE TABLE t (id int PRIMARY KEY, n int, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos', %bob);

# Ends a lease, and returns whether that took a sweeper.
sub needs_sweeper
{
	my ($with_row) = @_;
	my $log = $node->log_size;
	my $lease = $node->sql(q{SELECT paxos_session_open('1h')}, %bob);
	$node->sql("INSERT INTO t VALUES (1, 1, $lease)", %bob) if $with_row;
	$node->sql("SELECT paxos_session_close($lease)", %bob);
	$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
	return scalar($node->log_since($log) =~ /starting background worker process "paxos sweeper"/);
}

my $large = 'ARRAY[' . join(',', ('1') x 15000) . '] IS NOT NULL';
my $function = 'suppress_redundant_updates_trigger()';
for (
	[ policy => "CREATE POLICY p ON t USING ($large)", 'DROP POLICY p ON t' ],
	[ trigger => "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN ($large) EXECUTE FUNCTION $function", 'DROP TRIGGER g ON t' ],
	[ constraint => "ALTER TABLE t ADD CONSTRAINT c CHECK ($large)", 'ALTER TABLE t DROP CONSTRAINT c' ],
	[ default => "ALTER TABLE t ALTER n SET DEFAULT ($large)::int", 'ALTER TABLE t ALTER n DROP DEFAULT' ])
{
	my ($kind, $create, $drop) = @$_;
	$node->sql($create, %bob);
	ok(needs_sweeper(), "a table with a large $kind is left to a sweeper");
	needs_sweeper(1);
	is($node->sql('SELECT count(*) FROM t'), 0, 'its rows are deleted');
	$node->sql($drop, %bob);
}
done_testing;
