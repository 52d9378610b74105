# What a new user gets wrong, and runs that are interrupted.  Each error says what to do, and none
# spoils the token or the server.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
my @init = ('init', @here, '--dbname', 'app');
my @join = ('join', @here, '--restart');

sub footprint
{
	my ($n) = @_;
	my $d = $n->datadir;
	return join "\n", glob("$d/paxosctl*"), (map { slurp("$d/$_") } qw(postgresql.conf postgresql.auto.conf pg_hba.conf)),
	  psql($n, 'postgres', 'SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles ORDER BY 1');
}

# ---- the first server ----

psql($n1, 'postgres', "ALTER SYSTEM SET shared_preload_libraries = 'pg_stat_statements'; CREATE ROLE web LOGIN PASSWORD 'web'");
my $before = footprint($n1);
ctl_fails($n1, ['status'], 1, qr/has not loaded paxos_ext.*paxosctl init/s, 'status before init');
ctl_fails($n1, ['init'], 2, qr/--dbname/, 'no database');
ctl_fails($n1, [qw(status --restart)], 2, qr/has no option --restart/, 'an option of another command');
ctl_fails($n1, [ @init, '-D', $n1->{dir} ], 6, qr/could not find a running server/, 'a wrong data directory');
$n3->stop;
ctl_fails($n3, \@init, 6, qr/could not find a running server.*Start the server/s, 'a server that is not running');
ctl_fails($n3, [ @init, '-h', '127.0.0.1', '-p', $n3->{port} ], 6, qr/could not connect.*Check that the server is running/s, 'the same, selected by its port');
$n3->start;
ctl_fails($n1, [ @init, '-U', 'web' ], 1, qr/not a superuser/, 'an ordinary role', env => { PGPASSWORD => 'web' });
ctl_fails($n1, [ @init, '--listen', '127.0.0.1 127.0.0.2' ], 2, qr/cannot listen.*commas/s, 'a list without commas');
is(paxosctl($n1, [ @init, '--address', 'a b', '--json' ])->{json}{error}{message}, 'invalid address "a b"', 'an error in JSON');
like(ctl_ok($n1, [ @init, '--restart', '--dry-run' ], 'a dry run')->{err}, qr/would:.*pg_stat_statements, paxos_ext.*ALTER SYSTEM RESET.*restart the server/s, 'lists the changes');
is(footprint($n1), $before, 'none of these has changed anything');

my $started = $n1->postmaster_pid;
ctl_fails($n1, \@init, 3, qr/must be restarted.*--restart/s, 'without --restart, init stops');
is($n1->postmaster_pid, $started, 'and does not restart the server');
$n1->restart;
ctl_fails($n1, [ @init, '--address', '127.0.0.1:' . PaxosCluster::free_port() ], 1, qr/could not reach this server.*--address/s, 'a wrong port');
ctl_ok($n1, \@init, 'init is repeated');
is(psql($n1, 'app', 'SHOW shared_preload_libraries'), 'pg_stat_statements, paxos_ext', 'the library that was there stays');
$before = footprint($n1) . slurp($n1->datadir . '/paxosctl/node.pem');
like(ctl_ok($n1, [qw(init -d app)], 'and once more, without the address')->{err}, qr/is already member "node1"/, 'which says so');
is(footprint($n1) . slurp($n1->datadir . '/paxosctl/node.pem'), $before, 'and changes nothing');
ctl_fails($n1, [ 'init', @here, '-d', 'other' ], 1, qr/database "app" of this server is already in a cluster/, 'init with another database');

# ---- tokens ----

my $expiring = ctl_ok($n1, [qw(invite --expires 1s --json)], 'a short-lived token')->{json};
my $token = invite($n1);
ctl_fails($n1, \@join, 1, qr/already a member.*has not been used/s, 'join on the wrong server', input => $token);
$before = footprint($n2);
ctl_fails($n2, \@join, 7, qr/incomplete or damaged/, 'half a token', input => substr($token, 0, 80));
ctl_fails($n2, \@join, 7, qr/no token was given.*paxosctl invite/s, 'no token');
PaxosCluster::poll('expiry', sub { psql($n1, 'app', "SELECT now() > '$expiring->{expires}'") eq 't' });
ctl_fails($n2, \@join, 7, qr/has expired(?!.*password).*paxosctl invite/s, 'an expired token', input => $expiring->{token});
$n1->stop;
ctl_fails($n2, \@join, 6, qr/could not connect to the member at 127.0.0.1:$n1->{port}.*refused.*firewall/s, 'a member that cannot be reached', input => $token);
$n1->start;
PaxosCluster::poll('the member is back', sub { paxosctl($n1, ['status'])->{code} == 0 });
ctl_ok($n2, [ @join, '--dry-run', $token ], 'a dry run of join');
is(footprint($n2), $before, 'none of these has changed anything');

psql($n2, 'postgres', "CREATE DATABASE app TEMPLATE template0 ENCODING 'LATIN1'");
ctl_fails($n2, \@join, 1, qr/another encoding or locale.*LATIN1.*Drop or rename/s, 'a database with another encoding', input => $token);
psql($n2, 'postgres', 'DROP DATABASE app');

# ---- a join that is interrupted ----

ctl_fails($n2, [ 'join', @here, '--witness', '--restart-command', 'kill -KILL $PPID' ], 137, qr/will:/, 'join is killed before the restart', input => $token);
ctl_fails($n3, \@join, 7, qr/already been used.*another server/s, 'its token is of no use to another server', input => $token);

# The next run has no --witness, and finds a server that was started with a relative path.
$n2->stop;
$n2->{running} = 1;
finish_program(start_program($n2, [ 'env', '-C', $n2->{dir}, qw(pg_ctl start -w -t 120 -D data -l server.log) ]));

# The owner of this table is missing on the new server, so the snapshot cannot be loaded.
psql($n1, 'app', 'CREATE TABLE seat (id int PRIMARY KEY) USING paxos; ALTER TABLE seat OWNER TO web; INSERT INTO seat VALUES (1)');
my $run = start_program($n2, [ 'paxosctl', @join, '--no-roles', $token ]);
PaxosCluster::poll('the warning', sub { slurp("$run->{files}.err") =~ /warning: .*"web"/ || PaxosCluster::process_state($run->{pid}) eq 'Z' });
like(slurp("/proc/$run->{pid}/cmdline"), qr/\0\*{100,}\0/, 'the process list does not show the token');
kill 'KILL', $run->{pid};
like(finish_program($run)->{err}, qr/warning: .*"web"/, 'join says why the snapshot does not load, and is killed again');
ctl_fails($n1, ['doctor'], 4, qr/node2: lacks roles .*: web/, 'doctor names the role');
psql($n2, 'app', 'CREATE ROLE web');
join_cluster($n2, $token);
is(psql($n2, 'app', 'SELECT count(*) FROM seat; SELECT count(*), count(*) FILTER (WHERE voter) FROM paxos.members'), "1\n2|2", 'it is a voter, once');
like(join_cluster($n2, $token)->{err}, qr/Nothing needs to be changed/, 'a further repetition does nothing');
ctl_fails($n3, \@join, 7, qr/already been used/, 'the token stays used', input => $token);

# ---- init on every server ----

$token = invite($n1);
is(psql($n1, 'app', "SELECT count(*) FROM pg_roles WHERE rolname ~ 'invitation'"), 1, 'used and expired invitations are gone');
ctl_ok($n3, [ @init, '--restart' ], 'init on a server that should join');
my ($leave) = ctl_fails($n3, \@join, 1, qr/already in another cluster.*paxosctl leave --force/s, 'join explains it', input => $token)->{err} =~ /run: (paxosctl .*)/;
finish_program(start_program($n3, [ 'sh', '-c', $leave ], env => { PGHOST => '127.0.0.1' }));
join_cluster($n3, $token, '--witness');
is(PaxosCluster::poll('status', sub { paxosctl($n1, [qw(status --json)])->{json}{members}[2]{role} =~ /witness/ }), 1, 'the hint works, here for a witness');

done_testing;
