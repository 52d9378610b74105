# paxosctl on a server that is replicated as a whole: each command covers all databases.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(4);
my ($n1, $n2, $n3, $n4) = $c->nodes;
$c->{database} = 'app';

sub await_health { my ($n) = @_; return PaxosCluster::poll('a healthy cluster', sub { paxosctl($n, ['status'])->{code} == 0 }) }
sub in_each { my ($n, @query) = @_; return join ' ', map { psql($n, $_, @query) } qw(app old wiki) }
sub voters { my ($n) = @_; return in_each($n, q{SELECT string_agg(name, ',' ORDER BY name) FROM paxos.members WHERE voter}) }
sub thrice { my ($text) = @_; return "$text $text $text" }
my $table = 'CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES';
my $rows = 'SELECT count(*) FROM t';

# ---- init and replicate ----

psql($n1, 'postgres', 'CREATE DATABASE old');
psql($n1, 'old', $table);
ctl_fails($n1, [ 'init', @here, qw(-d app --max-databases), $_ ], 2, qr/needs a number from 1 to 64/, "--max-databases $_") for 0, 65, 'many';
ctl_ok($n1, [ 'init', @here, qw(-d app --replicate-database --restart) ], 'a cluster replicates one database');
is($n1->sql('SHOW paxos.max_databases'), 0, '... and has no room for others');
ctl_fails($n1, [qw(replicate old)], 1, qr/replicates only database "app".*--replicate-server/s, '... so it converts none');
join_cluster($n2, invite($n1));

my @whole = qw(init -d app --replicate-server --restart);
ctl_fails($n1, \@whole, 1, qr/Run this on each member.*init --max-databases 16/, 'all members need room');
ctl_fails($n2, [qw(init -d app --max-databases 16)], 3, qr/must be restarted/, 'the other one gets it');
ctl_ok($n2, [qw(restart --force)], '... with a restart');
like(ctl_ok($n1, \@whole, 'init --replicate-server')->{err}, qr/Not replicated: "old"\./, '... names the other databases');
unlike(ctl_ok($n1, [qw(init -d app)], 'a plain init')->{err}, qr/- (?:write|add|restart|stop)/, '... keeps the settings');

$n1->sql($table);
$n2->sql('CREATE DATABASE wiki');
psql($n1, 'wiki', $table);
like(paxosctl($n2, ['status'])->{out}, qr/^Database "wiki": 2 of 2 .*^Database "old" is not replicated.  It is on node1\.$/ms, "status names another member's database");

ctl_fails($n2, [qw(replicate old)], 1, qr/has no database "old"/, 'only its server converts it');
my $client = $n1->session(database => 'old');
$client->query('SELECT 1');
ctl_fails($n1, [qw(replicate old)], 1, qr/--force/, 'a session is in the way');
ctl_ok($n1, [qw(replicate old --force --dry-run)], 'a dry run');
is($client->query($rows), 1, '... leaves it alone');
ctl_ok($n1, [qw(replicate old --force)], 'replicate');
like(ctl_ok($n1, [qw(replicate old)], 'it is repeated')->{err}, qr/Nothing needs/, '... and changes nothing');
ctl_fails($n1, [qw(init -d app --max-databases 1)], 2, qr/already has 3 further databases/, 'no database loses its room');

# ---- join ----

psql($n3, 'postgres', 'CREATE DATABASE wiki');
psql($n3, 'wiki', 'CREATE TABLE mine ()');
my $token = invite($n1);
ctl_fails($n3, [ 'join', @here, '--restart' ], 1, qr/has its own database "wiki".*public\.mine/s, 'a database is in the way', input => $token);
psql($n3, 'postgres', 'ALTER DATABASE wiki RENAME TO mine');
join_cluster($n3, $token);
is(voters($n3), thrice('node1,node2,node3'), 'join returns when the node votes in all databases');
is(in_each($n3, $rows), thrice(1), '... and has their rows');

# ---- status, and the choice of a database ----

await_health($n1);
my $status = ctl_ok($n1, [qw(status --json)], 'status', env => { PGDATABASE => 'wiki' })->{json};
is("$status->{database} $status->{failures_tolerated}", 'app 1', 'PGDATABASE does not narrow a command');
is(join(' ', map { "$_->{name}:$_->{state}" } grep { $_->{member} eq 'node3' } @{ $status->{databases} }),
	'app:root mine:local old:ready postgres:ready wiki:ready', '... which lists the databases');
is(ctl_ok($n1, [qw(status --json -d wiki)], 'status of one database')->{json}{database}, 'wiki', '... shows that');
ctl_fails($n1, [ $_, qw(-d wiki) ], 2, qr/part of the whole server/, "$_ does not take one") for qw(leave drain);
ctl_ok($n1, ['doctor'], 'doctor finds no problem');

# ---- drain and restart ----

my $can_write = 'SELECT can_write FROM paxos_health()';
ctl_ok($n1, [qw(transfer node1)], 'transfer');
ctl_ok($n1, ['drain'], 'drain');
is($n1->sql(q{SELECT count(*) FROM paxos.databases WHERE leader = 'node1'}) . in_each($n1, $can_write), '0' . thrice('f'), '... covers all databases');
ctl_ok($n1, ['undrain'], 'undrain');
await_health($n1);
ctl_ok($n2, ['restart'], 'restart');
is(in_each($n2, $can_write), thrice('t'), '... returns when all databases work');

# ---- one database of one member is quarantined ----

my $oid = $n3->sql(q{SELECT oid FROM pg_database WHERE datname = 'wiki'});
psql($n1, 'wiki', 'UPDATE t SET id = id');
$n3->kill9;
unlink $n3->datadir . "/pg_wal/paxos_ext.journal.$oid" or die "the journal: $!\n";
$n3->start;
PaxosCluster::poll('the quarantine', sub { paxosctl($n1, ['status'])->{out} =~ /"app": 3 of 3.*"old": 3 of 3.*"wiki": 2 of 3 .*\n  Member "node3" is quarantined/s });
$status = paxosctl($n1, [qw(status --json)]);
is("$status->{code} $status->{json}{failures_tolerated}", '4 0', 'status reports the worst database');
ctl_fails($n1, [$_], 5, qr/database "wiki" would have no quorum.*"node3" is quarantined/s, "$_ keeps its majority") for qw(restart drain);
ctl_fails($n1, [qw(leave --dry-run)], 1, qr/In database "wiki"/, 'so does leave');
ctl_fails($n1, [qw(remove node2 --dry-run)], 1, qr/database "wiki" would have no quorum/, '... and remove');
ctl_ok($n3, ['rejoin'], 'rejoin');
is(psql($n3, 'wiki', $rows), 1, '... brings that database back');
await_health($n1);

# ---- replace, remove, rejoin and leave ----

join_cluster($n4, ctl_ok($n1, [qw(replace node2)], 'replace')->{out}, qw(--name node4));
is(voters($n1), thrice('node1,node3,node4'), 'no database has the replaced member');
$n2->stop;

ctl_ok($n1, [qw(remove node4 --keep-keys)], 'remove');
is(in_each($n1, 'SELECT count(*) FROM paxos.members'), thrice(2), '... returns when no database has the member');
$n4->poll_sql('SELECT state FROM paxos.status', 'removed');
in_each($n1, 'INSERT INTO t DEFAULT VALUES');
ctl_ok($n4, ['rejoin'], 'it rejoins');
is(in_each($n4, $rows) . voters($n4), thrice(2) . thrice('node1,node3,node4'), '... in all databases');

await_health($n1);
like(ctl_ok($n3, ['leave'], 'leave')->{err}, qr/drop the consensus tables .* in databases "app", "old", "postgres", "wiki"/, '... names what it drops');
is(voters($n1) . in_each($n3, q{SELECT to_regclass('t') IS NULL}, PGAPPNAME => 'paxosctl'), thrice('node1,node4') . thrice('t'), '... and drops that');
is(psql($n3, 'mine', 'SELECT count(*) FROM mine'), 0, '... but no local table');
join_cluster($n3, invite($n1), qw(--name node3));
is(in_each($n3, $rows), thrice(2), 'it joins again');

# ---- recover ----

$_->kill9 for $n1, $n4;
$n3->poll_sql('SELECT count(*) FROM paxos.members WHERE connected AND NOT self', 0);
ctl_fails($n3, ['recover'], 1, qr/In database "wiki", this node has applied the slots up to \d+/, 'recover says what each database has');
ctl_ok($n3, [qw(recover --accept-loss)], 'recover');
is(in_each($n3, "INSERT INTO t DEFAULT VALUES; $rows"), thrice(3), '... returns when all databases accept writes');

done_testing;
