# The commands of docs/clients.md, on three nodes.  (Its Python is carried out by
# test/software/django.pl, and HAProxy's configuration by test/software/haproxy.pl.)
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/clients.md");
my @blocks = map { [ $_ =~ /\A(\w*)\n(.*)\z/s ] } $page =~ /^```(.*?\n)^```$/msg;
@blocks = grep { $_->[0] !~ /^(?:python|haproxy)$/ } @blocks;

# The next block, which has this in it.
sub block
{
	my ($part) = @_;
	my $b = shift @blocks // die "docs/clients.md has no more blocks\n";
	index($b->[1], $part) >= 0 or die "docs/clients.md has another block here than one with \"$part\":\n$b->[1]";
	return $b->[1];
}

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my @n = $c->nodes;

# ---- a dump, for one run ---------------------------------------------------------------------
my $dir = $n[0]->{dir};
open my $f, '>', "$dir/dump.sql" or die $!;
print $f "SET default_table_access_method = heap;\nCREATE SCHEMA shop;\nCREATE TABLE shop.counter (id int PRIMARY KEY, n int);\nINSERT INTO shop.counter VALUES (1, 5);\n";
close $f;
{
	local %ENV = (%ENV, PGHOST => '127.0.0.1', PGPORT => $n[0]->{port}, PGUSER => 'postgres', PGDATABASE => 'postgres', PATH => "$PaxosCluster::BINDIR:$ENV{PATH}");
	my $restore = block('paxos.ddl=database');
	is(system("cd '$dir' && ( $restore ) >restore.out 2>&1"), 0, 'a dump is restored') or diag PaxosCluster::Node::slurp("$dir/restore.out");
}
is($c->same_everywhere('SELECT n FROM shop.counter', 'its table is on all nodes'), 5, 'with its row');

# ---- a role that migrates -----------------------------------------------------------------------
my $lock = block('paxos.connection_lock');
$_->sql("CREATE ROLE migrator LOGIN; $lock") for @n;
my $migrates = $n[1]->session(user => 'migrator');
is($n[1]->sql('SELECT name FROM paxos.locks WHERE held'), 'pg_advisory_lock("migrate")', 'it has a lock');
$migrates->close;
$n[1]->poll_sql('SELECT count(*) FROM paxos.locks', 0);

# ---- psql with a lock, around a program that knows nothing of it ------------------------------------
{
	my $around = block('pg_advisory_lock');
	local %ENV = (%ENV, PGHOST => '127.0.0.1', PGPORT => $n[1]->{port}, PGUSER => 'postgres', PGDATABASE => 'postgres', PATH => "$PaxosCluster::BINDIR:$ENV{PATH}");
	my $looks = q{psql -XAtqc "SELECT name FROM paxos.locks WHERE held"; exit 7};
	my $script = "exec 2>&1\n" . $around =~ s/npm run migrate/($looks)/r;
	is(qx{$script}, "pg_advisory_lock(42)\n", 'a program runs under the lock');
	is($? >> 8, 7, '... and its exit code is handed on');
	my $holder = $n[0]->session;
	$holder->query('SELECT pg_advisory_lock(42)');
	$ENV{PGOPTIONS} = '-c lock_timeout=200ms';
	$script = "exec 2>&1\n" . $around =~ s/npm run migrate/(echo runs)/r;
	unlike(qx{$script}, qr/^runs/m, 'without the lock it does not run');
	isnt($?, 0, '... which is a failure');
	$holder->close;
}

# ---- a list of hosts ---------------------------------------------------------------------------------
my ($hosts) = $page =~ /^\| libpq \| `(host=.*?)` \|$/m or die "docs/clients.md has no list of hosts\n";
my $ports = join ',', map { $_->{port} } @n;
$hosts =~ s/host=\S+ dbname=app/host=127.0.0.1,127.0.0.1,127.0.0.1 port=$ports dbname=postgres user=postgres/;
my $connect = "'$PaxosCluster::BINDIR/psql' -XAtc 'SHOW port' '$hosts' 2>&1";
$n[0]->stop;
$c->await_followers;
is(qx{$connect}, "$n[1]->{port}\n", 'the second answers if the first is down');
$n[2]->stop;
ok(PaxosCluster::poll('the end of its read lease', sub { qx{$connect} =~ /port $n[1]->{port} failed: session is read-only/ }), 'a node without a majority is skipped');
$_->start for @n[ 0, 2 ];
$c->await_followers;

# ---- settings of one transaction ---------------------------------------------------------------------
my $token = $n[0]->sql('UPDATE shop.counter SET n = 6; SELECT paxos_session_token()');
my $read = block('SET LOCAL') =~ s/'\.\.\.'/'$token'/r;
is($n[1]->sql("SET search_path = shop;\n$read"), 6, 'a token shows what was written elsewhere');

is(scalar @blocks, 0, 'all commands of docs/clients.md were carried out');
done_testing;
