# A new column rewrites its table if its domain has a constraint, so workers add it.
use strict;
use warnings;
use PaxosCluster;
use PaxosParallel;
use Test::More;

my $c = parallel_cluster();
my ($n1, $n2) = $c->nodes;

$n1->sql(q{SET paxos.ddl = 'all'; CREATE DOMAIN plain AS int; CREATE DOMAIN positive AS int CHECK (VALUE > 0)});
by_workers($c, 'ALTER TABLE big ADD b positive');

$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE DOMAIN required AS plain NOT NULL');
by_workers($c, 'ALTER TABLE big ADD c required DEFAULT 1');

my $from = $n2->log_size;
$n1->sql('ALTER TABLE big ADD d plain, ADD e positive[]');
nothing_left($c, 'no rewrite');
unlike($n2->log_since($from), qr/parallel apply/, 'a column that needs no rewrite needs no worker');

done_testing();
