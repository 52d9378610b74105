# PostgreSQL makes a commit visible before it invalidates caches.  A node does not use a cast that has been dropped, but is
# still in its cache (src/features/ddl/bindings/impostor.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql(q{CREATE TYPE grade AS ENUM ('a', 'b')}, user => 'guest');
$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v grade)', q{INSERT INTO t VALUES (1, 'a')};
$c->await_equal;

my $guest = $n2->session(user => 'guest');
$guest->query(qq{$LOCAL CREATE CAST (grade AS text) WITH FUNCTION pg_column_compression("any") AS ASSIGNMENT});
$n1->sql('SET paxos.row_locks = local; ALTER TABLE t ALTER v TYPE text');
my $slot = $n1->sql('SELECT applied FROM paxos.status');
PaxosCluster::poll('node 2 to object', sub { $n2->log_since(0) =~ /is local to this node/ });

# The debugger holds the session between the two, until its input ends.
my $output = "$n2->{dir}/gdb.out";
$guest->query('BEGIN; DROP CAST (grade AS text)');
open my $gdb, '|-', "gdb -nx -q -readnever -p $guest->{pid} -ex 'break AtEOXact_Inval' -ex continue >$output 2>&1" or die "gdb: $!\n";
my $said = sub { PaxosCluster::Node::slurp($output) };
PaxosCluster::poll('gdb to start', sub { -e $output && $said->() =~ /Continuing|not being run/ });
plan skip_all => 'gdb cannot attach to a backend' if $said->() =~ /not being run/;
$guest->ask('COMMIT');
PaxosCluster::poll('the commit', sub { $said->() =~ /Breakpoint 1, / });
$n2->poll_sql("SELECT applied >= $slot FROM paxos.status");
close $gdb;
is($n2->sql("$LOCAL SELECT v FROM t"), 'a', 'the column is converted as on the other nodes');

done_testing;
