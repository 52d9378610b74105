# A snapshot is retried if a lock keeps it from creating an extension (src/features/extensions/snapshot.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('SET paxos.ddl = tables; CREATE EXTENSION dict_int');
$c->await_equal;

my $locker = $n2->session;
$locker->query('BEGIN; LOCK pg_ts_template IN SHARE MODE');
my $offset = $n2->log_size;
$n2->sql('SELECT paxos_resync()');
PaxosCluster::poll('the snapshot waits in vain', sub { scalar($n2->log_since($offset) =~ /lock timeout/) });
$locker->end;
$n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extname = 'dict_int'}), 1, 'the next attempt creates it');
done_testing;
