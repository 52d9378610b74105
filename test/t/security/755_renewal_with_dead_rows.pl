# The keeper renews leases while it scans tables that are full of dead rows (changes/paced_scan.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "autovacuum = off\n");
my ($node) = $c->nodes;
$node->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', q{SELECT paxos_record_changes('t', '1h')};

# Sparse files stand for what a role leaves behind when it inserts gigabytes of rows, and rolls back.
my $file = $node->datadir . '/' . $node->sql(q{SELECT pg_relation_filepath('paxos.subscription')});
$node->stop;
for my $segment ($file, map { "$file.$_" } 1 .. 7)
{
	open my $f, '>>', $segment or die "$segment: $!";
	truncate $f, 1024**3 or die "$segment: $!";
	close $f;
	chown((stat $file)[ 4, 5 ], $segment);
}
$node->start;

my $holder = $node->session;
PaxosCluster::poll('the node is ready', sub { $node->try('SELECT paxos_barrier()')->{ok} });
$holder->query(q{SELECT paxos_session('2s')});
my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
my $scans = q{(SELECT seq_scan FROM pg_stat_all_tables WHERE relid = 'paxos.subscription'::regclass)};
my $before = $node->sql("SELECT $scans");
$node->poll_sql("SELECT $scans >= $before + 2 OR NOT $connected", 't', 180);
is($node->sql("SELECT $connected"), 't', 'a short lease is renewed meanwhile');
done_testing;
