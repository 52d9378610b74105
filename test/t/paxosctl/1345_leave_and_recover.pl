# paxosctl leave, rejoin and recover: what they refuse, and that they can be repeated.  test/t/manual has their ordinary use.
use strict;
use warnings;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
ctl_ok($n1, [ 'init', @here, qw(--dbname app --replicate-database --restart) ], 'init');
$c->{database} = 'app';
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES');
ctl_fails($n1, ['leave'], 1, qr/No other voter.*--force/s, 'the only member does not drop the only copy');

sub is_skipped { my ($n) = @_; return try_psql($n, 'app', 'SELECT 1', PGTARGETSESSIONATTRS => 'read-write')->{err} =~ /read-only/ }
my $token = invite($n1);
$n2->conf("shared_preload_libraries = 'paxos_ext'");
$n2->restart;
$n2->sql(q{CREATE DATABASE app TEMPLATE template0 LOCALE 'C.UTF-8'; CREATE ROLE early LOGIN PASSWORD 'x'}, database => 'postgres');
my $early = do { local $ENV{PGPASSWORD} = 'x'; $n2->session(user => 'early') };
ctl_fails($n2, [ 'join', @here ], 3, qr/close database "app".*restart/s, 'a join stops until paxos.database names the database', input => $token);
ok(is_skipped($n2), 'clients skip it meanwhile');
like($early->query('SELECT lo_create(0)'), qr/57P01/, 'and open sessions have ended');
join_cluster($n2, $token);

$token = invite($n1);
ctl_fails($n3, [ 'join', @here ], 3, qr/close database "app".*restart/s, 'a join stops before the restart', input => $token);
ok(is_skipped($n3), 'clients skip the new database without the library');
$n3->restart;
like(try_psql($n3, 'app', 'SELECT 1', PGUSER => 'web', PGPASSWORD => 'any')->{err}, qr/is closed on this server/, 'and it is closed with it');
join_cluster($n3, $token);
ok(!is_skipped($n3), 'until it has the data');

sub members { my ($n) = @_; return $n->sql_after_barrier('SELECT count(*) FILTER (WHERE voter) FROM paxos.members') }
sub does_nothing { my ($n, @command) = @_; return unlike(ctl_ok($n, \@command, "@command is repeated")->{err}, qr/- (?:drop|make)/, 'and changes nothing') }

my $data = $n2->datadir;
$n2->stop;
system('cp', '-a', $data, "$data.backup") == 0 or die "cannot copy $data\n";
$n2->start;
PaxosCluster::poll('all are up', sub { paxosctl($n1, ['status'])->{code} == 0 });

ctl_ok($n3, ['drain'], 'a member is about to be stopped');
ctl_fails($n1, [qw(leave --dry-run)], 1, qr/Only 1 of the other 2 voters.*"node3" is draining/s, 'it counts as down');
ctl_ok($n3, ['undrain'], 'undrain');

# ---- the leader, which holds the sequence, leaves ----
ctl_ok($n1, [qw(transfer node1)], 'transfer');
like(ctl_ok($n1, [qw(leave --dry-run)], 'a dry run')->{err}, qr/drain.*remove member.*drop the consensus tables/s, 'lists the steps');
my ($opens) = ctl_ok($n1, ['leave'], 'leave')->{err} =~ /is closed to clients.* run: (.*)/;
is(members($n2) . $n2->sql('INSERT INTO t DEFAULT VALUES RETURNING id'), '22', 'two members are left, and no number is skipped');
is($n1->sql(q{SELECT to_regclass('t') IS NULL, state, (SELECT count(*) FROM paxos.alarms) FROM paxos.status}), 't|no cluster|0', 'the server is free');
does_nothing($n1, 'leave');
ok(is_skipped($n1), 'but clients skip it');
finish_program(start_program($n1, [ 'sh', '-c', $opens ], env => { PGHOST => '127.0.0.1' }));
ok(!is_skipped($n1), 'until the printed command is run');

# ---- the only other member lacks data ----
ctl_ok($n2, [qw(transfer node2)], 'transfer');
$n3->held_back(sub {
	$n2->sql('UPDATE t SET id = id');
	ctl_fails($n2, [qw(leave --dry-run)], 1, qr/No other voter has all of its data.*--force/s, 'a member that lags is no copy');
	like(ctl_ok($n2, [qw(leave --dry-run --force)], '--force')->{err}, qr/remove member/, 'still removes the node first');
});
join_cluster($n1, invite($n2));

# ---- a removed node rejoins ----
ctl_ok($n2, [qw(remove node3 --keep-keys)], 'remove');
$n3->poll_sql('SELECT state FROM paxos.status', 'removed');
is(ctl_ok($n3, [qw(rejoin --json)], 'rejoin')->{json}{name}, 'node3', 'under its name');
is(members($n3) . $n3->sql('SELECT count(*) FROM t'), '32', 'with its vote and the data');
does_nothing($n3, 'rejoin');

# ---- a backup that knows the other two under their former ids ----
sub swap_backup
{
	$n2->stop;
	rename($data, "$data.other") && rename("$data.backup", $data) && rename("$data.other", "$data.backup") or die "rename: $!\n";
	return $n2->start;
}
swap_backup();
$_->poll_sql('SELECT can_write FROM paxos_health()', 't') for $n1, $n3;
ctl_fails($n2, [qw(recover --accept-loss --dry-run)], 1, qr/the cluster has a quorum/, 'an old backup does not stop its cluster');
swap_backup();
PaxosCluster::poll('all are up', sub { paxosctl($n1, ['status'])->{code} == 0 });

# ---- a majority is lost ----
$n2->kill9;
ctl_fails($n3, ['leave'], 1, qr/Only 1 of the other 2 voters.*--force/s, 'a member does not take the majority with it');
ctl_fails($n3, [qw(recover --accept-loss)], 1, qr/has a quorum/, 'nor recover while there is one');
$n1->kill9;
$n3->poll_sql('SELECT count(*) FROM paxos.members WHERE connected AND NOT self', 0);
ctl_ok($n3, [qw(recover --accept-loss --dry-run)], 'a dry run');
ctl_fails($n3, [ qw(recover --accept-loss --address), '127.0.0.1:' . PaxosCluster::free_port() ], 1, qr/could not reach this server/, 'a wrong address');
is($n3->sql('SELECT voters FROM paxos.status'), 3, 'neither has recovered');
my $result = ctl_ok($n3, [qw(recover --accept-loss --json)], 'recover')->{json};
cmp_ok($result->{kept}, '>=', $result->{applied}, 'says what it has kept');
is($n3->sql('INSERT INTO t DEFAULT VALUES; SELECT count(*) FROM t'), 3, 'the node writes');
does_nothing($n3, qw(recover --accept-loss));

# ---- an old member returns ----
$n1->start;
$n1->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'superseded'}, 1);
ctl_fails($n1, ['rejoin'], 1, qr/superseded.*leave --force/s, 'it cannot rejoin');
ctl_fails($n1, ['leave'], 1, qr/quarantined.*--force/s, 'and keeps its tables');
ctl_ok($n1, [qw(leave --force)], 'until it is forced');

# ---- leave was interrupted before its last statement ----
ctl_fails($n3, ['drain'], 4, qr/no other member/, 'a node is drained');
$n3->sql('SELECT paxos_leave_cluster(force => true)');
does_nothing($n3, 'leave');
is($n3->sql('SELECT paxos_undrain()'), 'f', 'but admits clients again');

done_testing;
