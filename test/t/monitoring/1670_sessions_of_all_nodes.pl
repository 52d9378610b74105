# paxos.stat_activity, the functions that signal a session of another node, and "paxosctl activity" (src/features/activity).
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, database => 'shop',
	conf => "paxos.database = 'shop, mail'\nmax_worker_processes = 16\nmax_connections = 120\npaxos.connect_timeout = 20s\n");
my $here = $c->await_followers;
my ($there, $third) = grep { $_ != $here } $c->nodes;
my ($id, $name) = split /\|/, $there->sql('SELECT node_id, name FROM paxos.members WHERE self');

# The roles get other OIDs on each node, and each "namesake" stays local.
$there->sql('CREATE ROLE shift');
$here->sql('SELECT paxos_replicate_database()');
$_->sql('SET paxos.ddl = tables; CREATE ROLE namesake LOGIN IN ROLE pg_monitor, pg_signal_backend') for $here, $there;
$there->sql('SET paxos.ddl = tables; CREATE ROLE reserved IN ROLE paxos_peer, pg_monitor');
$here->sql(<<'SQL');
CREATE ROLE reserved LOGIN; CREATE ROLE ann LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE watcher LOGIN IN ROLE pg_monitor; CREATE ROLE operator LOGIN IN ROLE pg_signal_backend;
CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0); GRANT ALL ON t TO PUBLIC;
CREATE FUNCTION cancel_as_ann(node int, pid int) RETURNS boolean LANGUAGE sql SECURITY DEFINER AS 'SELECT public.paxos_cancel_backend(node, pid)';
ALTER FUNCTION cancel_as_ann OWNER TO ann;
SQL
$c->await_equal;
my %session = map { $_ => $there->session(user => $_) } qw(ann namesake postgres);

sub of { my ($role, $columns) = @_; return "SELECT $columns FROM paxos.stat_activity WHERE node = $id AND pid = $session{$role}{pid}" }
sub cancel { my ($role) = @_; return "SELECT paxos_cancel_backend($id, $session{$role}{pid})" }

# ---- who sees what ----

my $columns = $here->sql(q{SELECT string_agg(attname, ', ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = 'pg_stat_activity'::regclass});
$session{ann}->query(q{SELECT E'"it''s" \\\\ \t'});
for my $role (qw(postgres ann bob watcher))
{
	is($here->sql(of(ann => $columns), user => $role), $there->sql("SELECT $columns FROM pg_stat_activity WHERE pid = $session{ann}{pid}", user => $role),
		"$role sees what pg_stat_activity shows it on that node");
}
my $hidden = '<insufficient privilege>';
is($here->sql('SET ROLE bob; ' . of(ann => 'node_name, usename, query')), "$name|ann|$hidden", 'SET ROLE counts');
is($here->sql(of(namesake => 'query'), user => 'namesake'), $hidden, 'a local role does not get the privileges of its namesake');
is($here->sql('SELECT count(*), bool_and(pid = pg_backend_pid() AND state IS NOT NULL) FROM paxos.stat_activity WHERE self', user => 'namesake'), '1|t', '... but keeps its own');
is($here->sql(of(postgres => 'query'), user => 'reserved'), $hidden, 'nor does a replicated role, where a reserved one has its name');

$there->sql(q{CREATE DATABASE latin ENCODING LATIN1 LOCALE 'C' TEMPLATE template0}, database => 'postgres');
$session{latin} = $there->session(database => 'latin');
$session{latin}->query("SET client_encoding = LATIN1; SELECT 1 AS caf\xe9");
like($here->sql(of(latin => 'query')), qr/SELECT 1 AS caf\?/, 'a query in another encoding');

# ---- who may signal whom ----

$session{ann}->ask('SELECT pg_sleep(600)');
$here->poll_sql(of(ann => 'wait_event'), 'PgSleep');
$here->fails(cancel('ann'), '42501', qr/pg_signal_backend.*on node/s, "PostgreSQL refuses another role's session", user => 'bob');
$here->fails('SET ROLE bob; ' . cancel('ann'), '42501', qr/pg_signal_backend/, '... also after SET ROLE');
$here->fails(cancel('postgres'), '42501', qr/superuser/i, "... and a superuser's", user => 'operator');
$here->fails(cancel('namesake'), '42501', qr/not replicated/, 'a local role signals nobody on another node', user => 'namesake');
is($there->sql(cancel('namesake'), user => 'namesake'), 't', '... but does on its own');
is($here->sql("SELECT cancel_as_ann($id, $session{ann}{pid})", user => 'bob'), 't', 'SECURITY DEFINER counts');
like($session{ann}->answer, qr/57014/, 'the query is canceled');
my $r = $here->try("SELECT paxos_terminate_backend('$name', 0)");
like("$r->{out} $r->{err}", qr/\Af WARNING: .*PID 0 is not/, 'no such process');
$here->fails('SELECT paxos_cancel_backend(9, 1)', '42704', qr/no member/, 'no such node');
$there->sql('SET paxos.ddl = tables; REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC');
$here->fails("SELECT paxos_terminate_backend($id, $session{ann}{pid})", '42501', qr/function pg_terminate_backend/, 'EXECUTE on that node is needed', user => 'ann');

$there->held_back(sub {
	$here->sql('REVOKE pg_signal_backend FROM operator');
	$here->fails(cancel('ann'), '55000', qr/outdated privileges/, 'a node that lags does not use a revoked membership', user => 'operator');
	is($here->sql(of(ann => 'state'), user => 'watcher'), 'idle', '... and still serves other roles');
});
$c->await_equal;
$here->poll_sql('SELECT count(*) FROM paxos.alarms', 0);

# ---- who blocks whom ----

my $migration = $here->session;
$session{ann}->query('BEGIN; UPDATE t SET n = 1');
$migration->ask('ALTER TABLE t ADD note text');
my $blocker = 'FROM paxos.lock_waits w JOIN paxos.stat_activity b ON (b.node, b.pid) = (w.blocker_node, w.blocker_pid)';
$third->poll_sql("SELECT DISTINCT b.usename $blocker WHERE w.pid = $migration->{pid}", 'ann');
my $late = $there->session;
$late->ask('TABLE t');
$third->poll_sql("SELECT count(*) > 0 $blocker WHERE w.pid = $late->{pid}");
my $tree = ctl_ok($third, [qw(activity -d shop)], 'paxosctl activity')->{out};
like($tree, qr/^\Q$name\E +$session{ann}{pid} +ann +shop +idle in transaction .*\n\+- \S+ +$migration->{pid} .* AccessExclusiveLock on public.t +ALTER.*\n\|  \+- \Q$name\E +$late->{pid} /m,
	'... shows a tree across nodes');
is(scalar(split /\n/, $tree), 7, '... of all clients, and nothing else') or diag $tree;
my ($waiter) = grep { $_->{pid} == $migration->{pid} } @{ ctl_ok($third, [qw(activity -d shop --json)], '--json')->{json}{sessions} };
is_deeply($waiter->{blocked_by}, [ { node_id => $id, pid => $session{ann}{pid} } ], '... has the blockers');
is($third->sql("SELECT bool_and(paxos_terminate_backend(blocker_node, blocker_pid)) FROM paxos.lock_waits WHERE pid = $migration->{pid}"), 't', 'the blocker is terminated');
is($migration->answer, '', 'and the migration goes on');

# ---- another cluster on two of the servers ----

for my $node ($here, $there)
{
	$node->sql('CREATE DATABASE mail', database => 'postgres');
	$node->sql('CREATE EXTENSION paxos_ext', database => 'mail');
}
$here->sql('SELECT paxos_create_cluster(ARRAY[' . join(', ', map { "'" . $_->member_conninfo =~ s/=shop/=mail/r . "'" } $there, $here) . '])', database => 'mail');
my $in_mail = "SELECT node, datname, state FROM paxos.stat_activity WHERE pid = $session{postgres}{pid}";
is($here->sql($in_mail, database => 'mail'), '1|shop|idle', 'it shows all databases of its members, under its own node ids');
is($here->sql($in_mail, database => 'mail', user => 'watcher'), '1|shop|', 'and knows only its own replicated roles');

# ---- nodes that do not answer ----

$there->sigstop;
$third->stop;
$here->poll_sql("SELECT count(*) FROM paxos.members WHERE last_contact < clock_timestamp() - interval '5s'", 2);
$r = $here->try("SET statement_timeout = '15s'; SELECT count(DISTINCT node) FROM paxos.stat_activity");
like("$r->{out} $r->{err}", qr/\A1 (?:WARNING: .*are not shown.*){2}/s, 'a paused and a stopped node give warnings, without a majority');
$here->fails(cancel('postgres'), '55000', qr/could not signal.*has not answered/s, 'a signal fails');
ctl_fails($here, [qw(activity -d shop)], 4, qr/are not shown.*$migration->{pid}/s, 'paxosctl says that its list is incomplete');
$there->sigcont;

done_testing;
