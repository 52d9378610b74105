# "paxosctl run" of release 1.3 has taken a byte order mark and CRs for parts of the secret, the names and the password.
# Its cluster is upgraded, gets a new volume, and stays the same when the files are saved again.
use strict;
use warnings;
use File::Path qw(remove_tree);
use File::Temp qw(tempdir);
use PaxosCluster;
use PaxosCtl;
use PaxosRun;
use Test::More;

my $release = $ENV{PAXOS_1_3_BINDIR} or die "PAXOS_1_3_BINDIR is not set (run scripts/test)\n";
my $dir = tempdir('run-XXXXXX', DIR => $ENV{PAXOS_WORK});
my $mark = "\xef\xbb\xbf";

# SCRAM ignores the mark, except in a password that it cannot normalize.
my %text = (secret => 'the secret of the nodes, which is long enough', db => 'app', user => 'shop', password => "pass\tword");
spew("$dir/$_", "$mark$text{$_}\n") for keys %text;
spew("$dir/secret", "$mark$text{secret}\r\n");

my $host = 'localhost';
my @nodes;
@nodes = run_nodes($dir, 3, sub {
	my ($n) = @_;
	return (PAXOS_PEERS => join(',', map { "$host:$_->{port}" } @nodes), PAXOS_NAME => "localhost:$n->{port}", PAXOS_SECRET_FILE => "$dir/secret",
		map { ('POSTGRES_' . uc($_) . '_FILE' => "$dir/$_") } qw(db user password));
});
my ($n1, $n2, $n3) = @nodes;

sub sql
{
	my ($n, $sql, $user, $password) = @_;
	my $r = finish_program(launch($n, [ qw(psql -XAtqw -h localhost -p), $n->{port}, '-c', $sql ],
		PGDATABASE => "${mark}app", PGUSER => $user // 'web', PGPASSWORD => $password // 'web'));
	return $r->{code} ? $r->{err} : $r->{out};
}

my $rows = 0;

sub all_write
{
	my ($name) = @_;
	await_ready(@nodes);
	$rows += @nodes;
	return is(join('', map({ sql($_, 'INSERT INTO t DEFAULT VALUES') } @nodes), sql($n3, 'SELECT count(*) FROM t')), $rows, $name);
}

$_->{program} = "$release/paxosctl" for @nodes;
run($_) for @nodes;
await_ready(@nodes);
is(sql($n1, q{CREATE TABLE t (id uuid PRIMARY KEY DEFAULT gen_random_uuid()); CREATE ROLE web LOGIN PASSWORD 'web'; GRANT ALL ON t TO web},
	"${mark}shop", "$mark$text{password}"), '', 'release 1.3 has put the mark into both names and the password');

stop($_, 'INT') for @nodes;
$_->{program} = 'paxosctl' for @nodes;
run($_) for @nodes;
all_write('the nodes are upgraded, and stay in their cluster');

stop($n1, 'INT');
remove_tree("$n1->{dir}/data");
$host = 'LocalHost';
run($n1);
all_write('an empty volume finds the secret and the database of the cluster');
is(sql($n2, 'SELECT count(*) FROM paxos.members', "${mark}shop", "$mark$text{password}"), 3, '... and replaces the member whose host name has another case');
is(sql($n1, q{SELECT count(*) FROM pg_database WHERE datname = 'app'}), 0, '... and keeps no database that could be mistaken for the replicated one');

spew("$dir/$_", "$text{$_}\n") for keys %text;
stop($n2);
run($n2);
all_write('the files have been saved without the mark, and the host name has another case');
stop($_, 'INT') for @nodes;

remove_tree($dir) if Test::More->builder->is_passing;
done_testing;
