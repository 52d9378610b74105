# No node and no standby shows an ordered sequence behind the numbers that it has returned.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 3);
my $leader = $cluster->await_followers;
my ($follower) = grep { $_ != $leader } $cluster->nodes;
$leader->sql(q{SELECT paxos_replicate_database(); CREATE ROLE stranger; CREATE SEQUENCE s; SELECT nextval('s')});
my @queries = map { "SELECT last_value FROM $_" } 's', q{pg_sequences WHERE sequencename = 's'}, q{paxos.sequence_data('s')};

sub draw { my ($count) = @_; return $leader->sql("SELECT max(nextval('s')) FROM generate_series(1, $count)"); }

is($leader->sql($_), 1, "exact: $_") for @queries;
is($follower->sql('SELECT i FROM generate_series(1, 40) i WHERE (SELECT true FROM s WHERE last_value = i)'), 1, 'in a subquery');
$leader->sql(<<'SQL');
CREATE FUNCTION returned() RETURNS bigint RETURN pg_sequence_last_value('s');
CREATE FUNCTION listed() RETURNS SETOF bigint STABLE LANGUAGE sql AS 'SELECT last_value FROM pg_sequences';
SQL
is($follower->sql("SELECT * FROM $_"), 1, "in a function that could be inlined: $_") for 'returned()', 'listed()';
is($leader->try("SET ROLE stranger; $_")->{out}, '', "not without privileges: $_") for @queries, q{SELECT pg_sequence_last_value('s')};
my $parallel = 'SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0';
is($follower->try("$parallel; SET parallel_leader_participation = $_; $queries[0] UNION ALL $queries[0]")->{out},
	"1\n1", "in a parallel plan, leader participation $_")
  for qw(on off);

# This leaves the exact position in the relation.
$leader->fails('ALTER SEQUENCE s MINVALUE 5 START 5', '22023', qr/\(1\)/, 'new bounds are checked against the exact position');
my $drawn = draw(9);
my $standby = $leader->copy('standby', sub {
	my ($copy) = @_;
	$copy->run('base backup', 'pg_basebackup', '-D', $copy->datadir, '-d', $leader->conninfo, '-R', '-c', 'fast', '--no-sync');
	chmod oct 700, $copy->datadir;
});
$standby->start;
cmp_ok($standby->sql($_), '>=', $drawn, "on a standby: $_") for @queries;
$standby->stop;

# ---- on a node that lags ----
my ($monitor, @readers) = map { $follower->session } 0 .. @queries;
$monitor->query('SELECT paxos_barrier(); SET paxos.read_consistency = local');
$follower->held_back(sub {
	$leader->sql(q{SELECT setval('s', 1000)});
	$drawn = draw(1);
	$readers[$_]->ask($queries[$_]) for 0 .. $#queries;
	PaxosCluster::poll('all wait or have answered', sub {
		return $monitor->query('SELECT queue_cells FROM paxos.stats') + (grep { $_->answered } @readers) >= @readers;
	});
	like($monitor->query($queries[0]), qr/^\d+$/, 'a local read does not wait');
});
is($readers[$_]->answer, $drawn, "on a node that lags: $queries[$_]") for 0 .. $#queries;

done_testing();
