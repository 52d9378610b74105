# pgvector: columns and indexes through all nodes, and on one that joins.
# Needs the system's PostgreSQL.
#
# Debian 12 has no package.  PGVECTOR names the prefix of a build for the server's major version.  For PostgreSQL 15,
# scripts/test gets one from conda-forge if micromamba is installed.
use strict;
use warnings;
use File::Find;
use PaxosCluster;
use PaxosExtensions qw(private_installation install_files same_dumps);
use Test::More;

plan skip_all => 'PGVECTOR is not set' if !$ENV{PGVECTOR};

my (%files, $library);
find(sub {
	$files{$_} = PaxosCluster::Node::slurp($_) if /^vector(--.*\.sql|\.control)$/;
	$library = $File::Find::name if $_ eq 'vector.so';
}, $ENV{PGVECTOR});
$files{'vector.control'} =~ s/^module_pathname.*/module_pathname = '$library'/m;
my $bindir = private_installation();
install_files($bindir, %files);

my $c = PaxosCluster->new(nodes => 3, builds => [ ($bindir) x 4 ]);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE EXTENSION vector';
$n2->sql('CREATE TABLE item (id serial PRIMARY KEY, v vector(3)); CREATE INDEX ON item USING hnsw (v vector_l2_ops)');
$n3->sql('INSERT INTO item (v) SELECT ARRAY[i, i % 7, 1] FROM generate_series(1, 300) i');
$n1->sql('CREATE INDEX ON item USING ivfflat (v vector_cosine_ops) WITH (lists = 2)');
my $n4 = $c->add_newcomer('four', cut => -1);
$n4->sql(q{UPDATE item SET v = '[1000, 0, 0]' WHERE id = 7});

my $nearest = q{SELECT id FROM item ORDER BY v <-> '[990, 0, 0]' LIMIT 1};
like($n2->sql("SET enable_seqscan = off; EXPLAIN $nearest"), qr/Index Scan/, 'the query uses the index');
is($c->same_everywhere("SET enable_seqscan = off; $nearest", 'the nearest neighbor'), 7, '... is the updated row');
same_dumps($c, 'at the end');

done_testing;
