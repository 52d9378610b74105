# A member that was away applies the log of release 1.3 with this build, and comes to the results that 1.3 had.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $release = $ENV{PAXOS_1_3_BINDIR} or die "PAXOS_1_3_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($release) x 3 ], conf => 'wal_level = logical');
my ($n1, undef, $away) = $c->nodes;
$_->poll_sql('SELECT protocol_version FROM paxos.status', 5) for $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$away->stop;
$c->await_followers;

# Between 'a' and 'z', it is in no summary.
my $long = $n1->sql(q{SELECT 'm' || string_agg(md5(i::text), '') FROM generate_series(1, 200) i});
$n1->sql($_)
  for 'CREATE TABLE note (id int PRIMARY KEY, v text); CREATE INDEX ON note USING brin (v)', q{INSERT INTO note VALUES (1, 'a'), (2, 'z')},
  "INSERT INTO note VALUES (3, '$long')", 'CREATE INDEX ON note USING brin (v)', 'CREATE TABLE sale AS SELECT generate_series(1, 3) AS id',
  'ALTER TABLE sale ADD receipt serial', 'ALTER TABLE sale ADD coin int DEFAULT random() * 0 + 1';
$c->restart_all_with(undef);

is($away->sql_after_barrier('SELECT count(*) FROM note'), 3, 'a value that is too long for BRIN is applied as 1.3 did');
is($away->sql('SELECT state FROM paxos.snapshot_progress'), 'none', '... from the log');
is($c->same_everywhere('SELECT count(DISTINCT receipt), sum(coin) FROM sale', 'rewrites'), '3|3', 'and so are rewrites');
$away->fails("INSERT INTO note VALUES (4, '$long')", '54000', qr/index row size/, 'a new such value is rejected');
is($away->try('REINDEX TABLE note')->{err}, '', 'the stored one does not hinder maintenance');
done_testing;
