# The extension is not installed with the OIDs of built-in objects (src/sql/1.2/00-server.sql).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 0, extension => 0);
my $n = $c->add_server;
my $output = qx(echo 'CREATE EXTENSION paxos_ext' | '$PaxosCluster::BINDIR/postgres' --single -D '@{[ $n->datadir ]}' postgres 2>&1);
like($output, qr/ERROR:  cannot install extension "paxos_ext" in single-user mode/, 'it is rejected in a new data directory');

$n->start;
$n->create_extension;
$c->form;
like($n->sql(q{SELECT paxos_lock('a')}), qr/^\d+$/, 'it works in an ordinary session');

done_testing();
