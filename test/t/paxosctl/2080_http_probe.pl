# "paxosctl probe --http" beside a server that is new, works, drains, hangs, is down, and loses its majority.
use strict;
use warnings;
use HTTP::Tiny;
use IO::Socket::INET;
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($n1, $n2) = $c->nodes;
my $address = '127.0.0.1:' . PaxosCluster::free_port();
my $probe = start_program($n1, [ qw(setpriv --pdeathsig KILL paxosctl probe --http), $address ]);
my $http = HTTP::Tiny->new(timeout => $PaxosCluster::PATIENCE, keep_alive => 0, proxy => undef, http_proxy => undef);

sub get { my ($path, $method) = @_; my $r = $http->request($method // 'GET', "http://$address$path"); return "$r->{status} " . ($r->{content} // '') =~ s/\n\z//r }

sub answers
{
	my ($path, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return ok(PaxosCluster::poll($name, sub { my $got = get($path); $got =~ /\A$expected\z/ or die "$got\n" }), $name);
}

# The answers to so many requests at once.
sub crowd
{
	my ($count) = @_;
	my @clients = map { IO::Socket::INET->new($address) or die "connect: $!\n" } 1 .. $count;
	print {$_} "GET / HTTP/1.0\r\n\r\n" for @clients;
	my %answers = map { (readline($_) // '') =~ / (\d+) / ? ($1 => 1) : (none => 1) } @clients;
	return join ' ', sort keys %answers;
}

sub children { return split ' ', slurp("/proc/$probe->{pid}/task/$probe->{pid}/children") }

answers('/', '503 The server is not in a cluster.*', 'a server without a cluster is not ready');
is(get('/liveness') . get('/startup'), '200 OK.200 OK.', '... but is alive');
ctl_fails($n1, [ qw(probe --http), $_ ], 2, qr/invalid address.*takes a port/s, "--http '$_'") for '', qw(0 65536 127.0.0.1 127.0.0.1:x);
ctl_fails($n1, [ qw(probe liveness --http), $address ], 2, qr/both a check and --http/, 'the path selects the check');
ctl_fails($n1, [ qw(probe --http), $address ], 1, qr/could not listen for HTTP on \Q$address\E/, 'a port that is in use');

ctl_ok($n1, [ 'init', @here, qw(--dbname app --replicate-server --max-databases 2 --restart) ], 'init');
join_cluster($n2, invite($n1));
$c->{database} = 'app';
$n1->sql('CREATE DATABASE payroll');
answers('/readiness', '200 OK.', 'a member is ready');
ctl_ok($n1, ['probe'], '... also for the command, without any variable of a container');
is(get('/', $_) =~ s/ .*//r, 200, $_) for qw(HEAD OPTIONS);
like(get('/other'), qr/^400 The paths are/, 'another path');

# ---- many requests ----
my $silent = IO::Socket::INET->new($address) or die "connect: $!\n";
$n1->sql('ALTER SYSTEM SET log_connections = on; SELECT pg_reload_conf()');
sub logins { return scalar(() = slurp($n1->logfile) =~ /connection authorized: .* database=app application_name=paxosctl/g) }
my $logins = PaxosCluster::poll('logins are logged', sub { get('/'); logins() });
is(crowd(200), 200, '200 requests at once are answered, beside a client that sends nothing');
cmp_ok(logins() - $logins, '<', 20, '... with a few connections');

sub footprint
{
	PaxosCluster::poll('the clients have gone', sub { 1 == grep { (readlink($_) // '') =~ /^socket:/ } glob "/proc/$probe->{pid}/fd/*" });
	return join ' ', slurp("/proc/$probe->{pid}/status") =~ /^VmData:\s*(\d+)/m, scalar(() = glob "/proc/$probe->{pid}/fd/*"), children();
}
close $silent;
my ($memory, $files) = split ' ', footprint();
get('/') for 1 .. 2000;
my @later = split ' ', footprint();
cmp_ok($later[0], '<=', $memory + 64, 'requests take no memory');
is("@later[1 .. $#later]", $files, '... and leave no files or processes');

# ---- states ----
my $draining = start_program($n1, [qw(paxosctl drain --force)]);
answers('/', '503 This node is draining.', 'a draining node');
is(get('/readiness?draining=404'), '404 This node is draining.', '... with the status that HAProxy needs');
finish_program($draining);
ctl_ok($n1, ['undrain'], 'undrain');
answers('/', '200 OK.', 'ready again');

PaxosCluster::stop_process($n1->{pid});
answers('/', '503 The server does not answer.', 'a server that hangs');
is(crowd(20) . ' ' . scalar(my @checks = children()), '503 1', '... is checked by one process');
kill 'CONT', $n1->{pid};
answers('/', '200 OK.', '... and continues');

# The rows of one further database are changed behind the cluster's back.
psql($n1, 'payroll', 'CREATE TABLE salary (id int PRIMARY KEY, amount int); INSERT INTO salary VALUES (1, 1)');
psql($n1, 'payroll', q{SET paxos.ddl = tables; SET allow_system_table_mods = on;
	UPDATE pg_class SET relam = (SELECT oid FROM pg_am WHERE amname = 'heap') WHERE oid = 'salary'::regclass;
	UPDATE pg_trigger SET tgenabled = 'D' WHERE tgrelid = 'salary'::regclass;
	UPDATE salary SET amount = 2;
	UPDATE pg_trigger SET tgenabled = 'A' WHERE tgrelid = 'salary'::regclass;
	UPDATE pg_class SET relam = (SELECT oid FROM pg_am WHERE amname = 'paxos') WHERE oid = 'salary'::regclass});
try_psql($n2, 'payroll', q{SELECT paxos_verify('salary')});
answers('/', '503 A replicated database is not usable.', 'a further database has diverged, and the answer does not name it');
like(slurp("$probe->{files}.err"), qr/not usable: "payroll"/, '... but the log does');

$n2->kill9;
answers('/', '503 (?:This node knows of no leader|This node leads, but a majority of the members does not answer).', 'no majority');
is(get('/liveness'), '200 OK.', '... but alive');
$n1->stop;
answers($_, '503 The server does not accept connections.', "$_ without a server") for qw(/ /liveness /startup);
$n1->start;
answers('/startup', '200 OK.', 'the server is back');

kill 'TERM', $probe->{pid};
is(finish_program($probe)->{code}, 143, 'the program has run until it was told to stop');

done_testing;
