# Every block of operations.md, monitoring.md and upgrade.md, carried out on the cluster that
# installation.md forms: with paxosctl, and with a replicated database.
use strict;
use warnings;
use PaxosCtl;
use PaxosPages;
use Test::More;

my $c = empty_servers(4);
my ($db1, $db2, $db3, $db4) = $c->nodes;
my $manual = PaxosPages->new($c, qw(operations monitoring upgrade));
spew($_, slurp($_) . "\nlocal all postgres trust\n") for map { $_->datadir . '/pg_hba.conf' } $c->nodes;    # for pg_upgrade
$manual->install;
$db1->sql(q{CREATE SCHEMA shop AUTHORIZATION web; CREATE TYPE shop.state AS ENUM ('open');
	CREATE TABLE shop.orders (id serial PRIMARY KEY, state shop.state DEFAULT 'open'); CREATE VIEW shop.report AS TABLE shop.orders});
my $orders = 0;

sub is_member
{
	my ($n, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n->poll_sql('SELECT voter AND can_write FROM paxos.members, paxos_health() WHERE self');
	$n->sql('INSERT INTO shop.orders DEFAULT VALUES');
	return is($n->sql('SELECT holder, (SELECT count(*) FROM shop.report) FROM seat'), 'ada|' . ++$orders, "$name: it votes, writes, and has all rows");
}

sub voters { return $db2->sql_after_barrier(q{SELECT string_agg(name, ' ' ORDER BY name) FROM paxos.members WHERE voter}) }
sub is_closed { my ($n) = @_; return try_psql($n, 'app', 'SELECT 1', PGUSER => 'web', PGPASSWORD => 'any')->{err} =~ /is closed on this server/ }
sub await_removed { my ($n) = @_; return $n->poll_sql(q{SELECT state = 'removed' FROM paxos.status}) }

# ---- monitoring ----
$manual->await('FROM paxos_health()', qr/\At\|t\|\z/, 'all nodes are ready');
$manual->await('FROM paxos.cluster', qr/\A(?:db\d\|.*\|t\|member\|.*\|\{\}\n?){3}\z/, 'the whole cluster from one node');
$manual->await('FROM paxos.activity', qr/\Amember\|\|.*(?:\n\d\|db\d\|.*){3}\n\d+\|.*\z/, 'no alarm, a status, three members, counters, and nobody waits');
$manual->await('paxosctl doctor', qr/3 of 3 voters up/, 'doctor finds nothing');
$manual->run('CREATE ROLE exporter');
is($db3->sql_after_barrier(q{SELECT pg_has_role('exporter', 'pg_monitor', 'USAGE')}), 't', 'the role is on the other nodes');

# A session on db3 blocks a migration on db1.
my ($blocker, $migration) = map { $_->session } $db3, $db1;
$blocker->query('BEGIN; TABLE shop.orders');
$migration->ask('ALTER TABLE shop.orders ADD note text');
$db2->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE blocker_pid = $blocker->{pid}");
$manual->{replace}{20738} = $blocker->{pid};
like($manual->run('paxosctl activity'), qr/^db3 +$blocker->{pid} .*idle in transaction.*\n\+- db1 +$migration->{pid} .*ADD note/m, 'the blocker is above the migration');
is($migration->answer, '', 'which goes on once that has been ended');
$_->close for $blocker, $migration;

# ---- routine ----
$manual->run($_) for 'paxosctl renew', 'paxos_truncate_log', 'config set work_mem', 'config set pg_hba', 'paxosctl rekey', 'paxosctl transfer';
is($db3->sql('SELECT role FROM paxos.status'), 'leader', 'db3 leads');
$manual->run($_) for 'paxosctl restart', "paxosctl drain\npaxosctl undrain", 'VACUUM FULL';
is_member($db3, 'restarted');

# ---- upgrades to the same versions; test/t/upgrade has different ones ----
$manual->await('protocol_speaks', qr/\A(\d+)\|\1\z/, 'the protocol in use is the newest');
$manual->run($_) for 'paxos_rebuild_text', 'REINDEX DATABASE';

$db3->sql('SET paxos.ddl = tables; CREATE TABLE ordinary AS SELECT 7 AS seven');
$manual->run($_) for "db3, as root\npaxosctl leave", 'DROP EXTENSION', '/pg_upgrade"';
$manual->take('pg_upgradecluster');    # 074_upgradecluster.pl carries it out
is_member($db1, 'meanwhile');
ok(is_closed($db3), 'the upgraded server keeps clients out');
$manual->run($_) for 'paxosctl invite', 'join --address db3';
is_member($db3, 'after pg_upgrade');
is($db3->sql('TABLE ordinary'), 7, 'with its local table');

# ---- a server is lost ----
$db1->kill9;
is_member($db2, 'without db1');
$manual->run($_) for 'paxosctl replace', 'join --address db4';
is_member($db4, 'the successor');
is(voters(), 'db2 db3 db4', 'db1 is replaced');
like($manual->run('FROM paxos.snapshot_progress'), qr/\Aloaded\|/, 'by a snapshot');

# ---- members come and go ----
$manual->run('paxos_demote_member');
is_member($db4, 'demoted and promoted');
$manual->run('paxosctl remove db4');
is(voters(), 'db2 db3', 'db4 is removed');
await_removed($db4);
$manual->run("db4, as root\npaxosctl leave");
is($db4->sql('SELECT state FROM paxos.status'), 'no cluster', 'and has left');
$manual->run('RESET paxos.closed');
ok(!is_closed($db4), 'one command opens it');
$manual->run($_) for 'paxosctl invite', 'join --address db4';
is_member($db4, 'added again');

# ---- a new disk, under the old name and address ----
$manual->erase($db4);
$manual->{replace}{'replace db1'} = 'replace db4';
$manual->run($_) for 'paxosctl replace', 'join --address db4';
is_member($db4, 'replaced by itself');

$manual->all_were_run;
done_testing;
