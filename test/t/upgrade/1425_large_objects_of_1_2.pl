# Large objects stay local in a database that version 1.2 has replicated, until paxos_replicate_database() is called again.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $release = $ENV{PAXOS_1_2_BINDIR} or die "PAXOS_1_2_BINDIR is not set (run scripts/test)\n";

my $c = PaxosCluster->new(nodes => 2, builds => [ $release, $release ]);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(q{SET paxos.ddl = tables; SELECT lo_from_bytea(1, 'old')});
$c->restart_all_with(undef);
$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL) for $c->nodes;

$n1->sql(q{SELECT lo_put(1, 3, 'er')});
$n1->fails('SELECT lo_create(0)', '0A000', qr/Call paxos_replicate_database\(\) again/, 'creating one is still rejected');
is($n2->sql('SELECT count(*) FROM pg_largeobject'), 0, 'the upgrade replicates nothing');

$n1->sql('SELECT paxos_replicate_database()');
$n2->sql('SELECT lo_from_bytea(2, lo_get(1))');
is($n1->sql(q{SELECT encode(lo_get(2), 'escape')}), 'older', 'the call replicates old objects, and new ones');
done_testing;
