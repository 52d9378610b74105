# A snapshot that moves an extension does not take what a role has added to it for an object of its own (src/features/ddl/bindings/binding.c).
use strict;
use warnings;
use File::Temp qw(tempdir);
use PaxosCluster;
use Test::More;

# A copy of the installation, with an extension that needs no superuser.
my $stage = $PaxosCluster::BINDIR =~ s{/usr/.*}{}r;
plan skip_all => 'PostgreSQL is not in a staging directory' if $stage eq '' || $stage eq $PaxosCluster::BINDIR;
my $private = tempdir(CLEANUP => 1) . '/stage';
system('cp', '-a', '--no-preserve=ownership', $stage, $private) == 0 or die "cannot copy $stage\n";
my ($directory) = split /\n/, qx(find $private -name paxos_ext.control -printf '%h\\n');
my %files = ('plain.control' => "default_version = '1'\nsuperuser = false\nrelocatable = true\n", 'plain--1.sql' => '');
for my $name (keys %files)
{
	open my $file, '>', "$directory/$name" or die "$name: $!\n";
	print $file $files{$name};
	close $file;
}
my $bindir = $private . substr($PaxosCluster::BINDIR, length $stage);

my $c = PaxosCluster->new(nodes => 3, builds => [ ($bindir) x 3 ]);
my ($n1, $n2) = $c->nodes;
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON DATABASE postgres TO guest',
  'GRANT CREATE ON SCHEMA public TO guest', q{CREATE FUNCTION ok(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT false'},
  'CREATE TABLE t (id int PRIMARY KEY)', 'CREATE POLICY p ON t USING (ok(id))';
$c->await_equal;
$n1->sql("$LOCAL CREATE EXTENSION plain", user => 'guest');
$c->node(3)->sql("$LOCAL CREATE EXTENSION plain", user => 'guest');
$n2->sql(<<"SQL", user => 'guest');
$LOCAL CREATE SCHEMA own; CREATE EXTENSION plain SCHEMA own;
CREATE FUNCTION own.ok(int) RETURNS bool RETURN true; ALTER EXTENSION plain ADD FUNCTION own.ok(int)
SQL

my $attempts = $n2->sql('SELECT attempts FROM paxos.snapshot_progress');
my $PROGRESS = "FROM paxos.snapshot_progress WHERE attempts > $attempts";
$n2->sql('SELECT paxos_resync()');
$n2->poll_sql("$LOCAL SELECT state = 'loaded' OR last_error ~ 'belongs to role' $PROGRESS");
like($n2->sql("$LOCAL SELECT last_error $PROGRESS"), qr/function public\.ok\(integer\) of this node belongs to role "guest"/, 'the node objects')
  and $n2->sql("$LOCAL DROP EXTENSION plain");
$n2->poll_sql("$LOCAL SELECT state = 'loaded' $PROGRESS");
is($n2->sql(q{SELECT refobjid::regprocedure FROM pg_depend WHERE (classid, refclassid) = ('pg_policy'::regclass, 'pg_proc'::regclass)}),
	'ok(anyelement)', 'the policy calls the replicated function');

done_testing;
