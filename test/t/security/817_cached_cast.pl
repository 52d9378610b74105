# PostgreSQL makes a commit visible before it invalidates caches.  The function of an index does not use a local cast that has
# been dropped, but is still in the cache of its process (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql(q{CREATE TYPE grade AS ENUM ('a')}, user => 'guest');
$n1->sql($_)
  for q{CREATE FUNCTION ratio(g grade) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1 / (length(g::text) - 1)'},
  'CREATE TABLE t (v grade)', 'CREATE INDEX ON t (ratio(v))', 'GRANT INSERT ON t TO guest';

my ($dropper, $writer) = map { $n1->session(user => 'guest') } 1, 2;
$dropper->query(q{SET paxos.ddl = 'tables'; CREATE CAST (grade AS text) WITH FUNCTION pg_column_compression("any")});
is($writer->query(q{SELECT 'a'::grade::text IS NULL}), 't', 'a session has used the cast');

# The debugger holds the session between the two, until its input ends.
my $output = "$n1->{dir}/gdb.out";
$dropper->query('BEGIN; DROP CAST (grade AS text)');
open my $gdb, '|-', "gdb -nx -q -readnever -p $dropper->{pid} -ex 'break AtEOXact_Inval' -ex continue >$output 2>&1" or die "gdb: $!\n";
my $said = sub { PaxosCluster::Node::slurp($output) };
PaxosCluster::poll('gdb to start', sub { -e $output && $said->() =~ /Continuing|not being run/ });
SKIP:
{
	skip 'gdb cannot attach to a backend', 1 if $said->() =~ /not being run/;
	$dropper->ask('COMMIT');
	PaxosCluster::poll('the commit', sub { $said->() =~ /Breakpoint 1, / });
	like($writer->query(q{INSERT INTO t VALUES ('a')}), qr/22012/, 'the row fails as it would on other nodes');
}
close $gdb;

done_testing();
