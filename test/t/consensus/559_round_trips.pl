# A single slow client on a follower: its inserts with a serial key soon need no message but the write.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 2, relay => 1);
my $leader = $cluster->await_followers;
my $follower = $cluster->node(3 - $leader->id);
$leader->sql('SELECT paxos_replicate_database()');
$leader->sql('CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES');

# At most 10 inserts fit into 300 ms.
$cluster->relay_command('rules 1>2=8,0 2>1=8,0');
my $session = $follower->session;
my $inserted = 1;
my $both_here = 'SELECT holder, paxos.row_lock_manager() FROM paxos.sequence_range';
ok( PaxosCluster::poll(
		'the sequence and the lock manager on the follower',
		sub {
			$session->query("INSERT INTO t DEFAULT VALUES;\n" x 10);
			$inserted += 10;
			return $session->query($both_here) eq join '|', ($follower->id) x 2;
		}),
	'the sequence and the lock manager move to it');
is($leader->sql('SELECT count(*), max(id) FROM t'), "$inserted|$inserted", 'without a gap');

done_testing();
