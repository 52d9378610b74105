# paxos_drain(): clients leave between two transactions, and the node gives up everything that would make others wait if it died.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$c->await_followers;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY, v int); CREATE SEQUENCE unused; CREATE ROLE web LOGIN; CREATE ROLE watcher LOGIN IN ROLE pg_monitor');
$n1->sql(q{SELECT paxos_transfer_leadership('1')});
$c->await_equal;

# The number of the node that libpq chooses, if it tries node 1 first.
sub chosen
{
	my ($user, $attributes) = @_;
	my $port = $n1->sql('SHOW port', user => $user, database => "postgres host=127.0.0.1,127.0.0.1 port=$n1->{port},$n2->{port} target_session_attrs=$attributes");
	return $port == $n1->{port} ? 1 : 2;
}

$n1->fails('SELECT paxos_drain()', '42501', qr/permission denied/, 'an ordinary role cannot drain', user => 'web');
$n1->fails('BEGIN; SELECT paxos_drain()', '25001', qr/transaction block/, 'nor can a transaction block');
$n1->fails(q{SELECT paxos_drain('-1 s')}, '22023', qr/negative/, 'a negative timeout');
$n1->fails('SELECT paxos_drain(NULL)', '22004', qr/null/, 'a null');
is($n1->sql('SELECT paxos_undrain()') . chosen('web', 'any'), 'f1', 'none of these has drained the node');

# ---- clients ----
my ($idle, $open, $admin) = map { $n1->session } 1 .. 3;
my $elsewhere = $n1->session(database => 'template1');
$idle->query(q{SELECT pg_advisory_lock(7), nextval('unused')});
$open->query('BEGIN; INSERT INTO t (v) VALUES (1)');
is($admin->query(q{SELECT * FROM paxos_drain('0 s')}), '1|t', 'a transaction is still open when the time is over');
$admin->ask(q{SELECT * FROM paxos_drain('1 h')});
$n1->poll_sql("SELECT wait_event IN ('Extension', 'PaxosDrain') FROM pg_stat_activity WHERE pid = $admin->{pid}");
$n1->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $idle->{pid}", 0);
is($n2->sql(q{SET lock_timeout = '20s'; SELECT true FROM pg_advisory_lock(7)}), 't', 'an idle client is disconnected, and its lock is free');

like($n1->try('SELECT', user => 'web')->{err}, qr/FATAL: +this node is draining/, 'a new client is turned away');
is(chosen('web', 'any'), 2, 'and libpq tries the next host');
is(chosen($_, 'any') . chosen($_, 'read-write'), '12', "$_ is admitted, but told that the node is read-only") for qw(postgres watcher);
is($n1->sql('SELECT can_write, can_read, why FROM paxos_health()'), 'f|f|This node is draining.', 'load balancers are told');
is($elsewhere->query('SHOW transaction_read_only'), 'off', 'other databases are not concerned');

ok(!$admin->answered, 'the call waits for the transaction');
is($open->query('INSERT INTO t (v) VALUES (2) RETURNING id; COMMIT'), 2, 'which goes on, and commits');
is($admin->answer, '0|t', 'then the call returns');
like($open->query('INSERT INTO t (v) VALUES (-1)'), qr/FATAL: +57P01/, 'that client cannot begin another');

# ---- roles ----
is($n1->sql('SELECT leader <> 1, paxos.row_lock_manager() <> 1 FROM paxos.status'), 't|t', 'the node neither leads nor grants locks');
$n2->sql(q{SELECT paxos_transfer_leadership('2')});
$n2->sql('SELECT paxos_barrier()');
is($n2->sql(q{SELECT count(*) FROM paxos.sequence_range WHERE holder = 1}), 0, 'and holds no sequence');
$n1->kill9;
is($n2->sql(q{INSERT INTO t (v) VALUES (3) RETURNING id, nextval('unused')}), '3|2', 'so even its crash skips no number');
$n1->start;
$n1->poll_sql('SELECT can_write FROM paxos_health()');
is(chosen('web', 'read-write'), 1, 'after a restart it serves clients again');

# ---- table locks and DDL of another node's transaction outlast the node ----
my $migration = $n2->session;
$migration->query('BEGIN; ALTER TABLE t ADD w int; CREATE TABLE u (id int PRIMARY KEY)');
$n1->sql('SELECT paxos_drain()');
$n1->restart;
is($migration->query('UPDATE t SET w = 1; COMMIT; SELECT sum(w) FROM t'), 3, 'a migration on another node commits');
$migration->close;
$n1->poll_sql('SELECT can_write FROM paxos_health()');

# ---- a session that nobody disconnects ends by itself ----
$open = $n1->session;
$open->query('BEGIN');
is($n1->sql(q{SELECT open_transactions FROM paxos_drain('0 s')}), 1, 'drained again');
like($open->query('COMMIT; INSERT INTO t (v) VALUES (-1)'), qr/FATAL: +57P01.*not executed/s, 'the next statement ends the session');
is($n2->sql('SELECT count(*) FROM t WHERE v < 0'), 0, 'and is not executed');

# ---- undoing ----
is($n1->sql('SELECT alarm FROM paxos.alarms'), 'draining', 'an alarm shows the state');
is($n1->sql('SELECT paxos_undrain(); SELECT count(*) FROM paxos.alarms'), "t\n0", 'it is undone');
is(chosen('web', 'read-write'), 1, 'clients are back');
is($n1->sql(q{SELECT paxos_transfer_leadership('1'); INSERT INTO t (v) VALUES (4) RETURNING id}), "1\n4", 'and the node can lead and write');

# ---- two nodes, and the last one ----
is($_->sql('SELECT * FROM paxos_drain()'), '0|t', "node $_->{number} is drained") for $n2, $n1;
is($n1->sql('SELECT leader FROM paxos.status'), 3, 'the only other one leads');
$_->stop for $n1, $n2;
$n3->poll_sql('SELECT count(*) FROM paxos.members WHERE connected AND NOT self', 0);
is($n3->sql('SELECT * FROM paxos_drain()'), '0|f', 'the last node finds no successor, and says so');

done_testing;
