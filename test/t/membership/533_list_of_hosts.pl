# A client with a list of hosts passes over nodes that cannot write.  Monitoring and repair
# work on such nodes, and their connections can write as soon as the node can.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1, prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $witness) = $c->nodes;
$c->await_followers;

# The number of the node that libpq chooses from these, or 0.
sub chosen
{
	my (@nodes) = @_;
	my $hosts = 'host=' . join(',', ('127.0.0.1') x @nodes) . ' port=' . join(',', map { $_->{port} } @nodes);
	my $port = $n1->try('SHOW port', database => "postgres $hosts target_session_attrs=read-write")->{out};
	return (map { $_->id } grep { $_->{port} eq $port } @nodes)[0] // 0;
}

is(chosen($witness, $n1), 1, 'a witness is passed over if only some tables are replicated');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY)');

# ---- a witness ----
is(chosen($witness, $n2, $n1), 2, 'and in a replicated database');
is($witness->sql('SHOW transaction_read_only; SHOW default_transaction_read_only'), "on\non", 'SHOW says the same');
is($witness->sql('SET paxos.report_read_only = off; SHOW transaction_read_only'), 'on', 'whatever the setting, because its database is closed');
is($witness->sql('SHOW transaction_read_only', database => 'template1'), 'off', 'other databases are not concerned');
is($n2->sql('SHOW transaction_read_only; BEGIN READ ONLY; SHOW transaction_read_only'), "off\non", 'a node that works shows the real value');

# ---- a node that does not catch up ----
$n1->sql(q{SELECT paxos_transfer_leadership('1')});
$n2->held_back(sub {
	$n1->sql('SET paxos.row_locks = local; CREATE TABLE missed (id int PRIMARY KEY)');
	is(chosen($n2, $n1), 1, 'a node that lags is passed over');
	$n2->fails('SELECT * FROM missed', '57P03', qr/not up to date/, 'it does not claim that a table does not exist');
});
ok(PaxosCluster::poll('it is taken', sub { chosen($n2, $n1) == 2 }), 'it is taken when it has caught up');
$n2->fails('SELECT * FROM no_such_table', '42P01', qr/does not exist/, 'and knows which tables do not exist');

# ---- a node without a majority ----
my $earlier = $n2->session;
$c->cut([2], [ 1, 3 ]);
ok(PaxosCluster::poll('its read lease ends', sub { chosen($n2, $n1) == 1 }), 'a node without a majority is passed over');
my $later = $n2->session;
is($later->query('SHOW transaction_read_only'), 'on', 'it shows that it is read-only');
is($later->query('SET paxos.report_read_only = off; SHOW transaction_read_only; RESET paxos.report_read_only'), 'off', 'unless the setting is off');

# A statement that waited for the cluster would be canceled.
$later->query(q{SET statement_timeout = '20s'});
for my $sql ((map { "SELECT count(*) FROM paxos.$_" } qw(status members stats alarms activity snapshot_progress)),
	'SELECT * FROM paxos_health()', 'SELECT count(*) FROM pg_stat_user_tables', '\dt', 'SELECT paxos_truncate_log(1000)',
	'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT state FROM paxos.status; COMMIT', 'SET paxos.ddl = tables; CREATE ROLE operator; RESET paxos.ddl')
{
	unlike($later->query($sql), qr/ERROR/, "works there: $sql");
}
like($earlier->query(q{SET paxos.statement_timeout = '200ms'; SELECT * FROM t}), qr/ERROR:  57P03/, 'a read does not');
$earlier->query('RESET paxos.statement_timeout');
$c->heal;
is($later->query('RESET statement_timeout; INSERT INTO t VALUES (1) RETURNING id; SHOW transaction_read_only'),
	"1\noff", 'a connection from that time can write when the node can');

# ---- an election ----
$n1->sql(q{SELECT paxos_transfer_leadership('1')});
$c->await_followers;
$n1->kill9;
is($earlier->query('INSERT INTO t VALUES (2) RETURNING id'), 2, 'an open connection writes through an election');

# ---- a restart ----
$n2->poll_sql('SELECT can_write FROM paxos_health()');
$n2->sql('CREATE TABLE made_meanwhile (id int PRIMARY KEY)');
$n1->conf(q{paxos.election_timeout = '10s'});    # a long grace period, for slow machines
$n1->start;
is($n1->sql('SELECT count(*) FROM made_meanwhile', database => q{postgres options='-c paxos.report_read_only=off'}),
	0, 'the first statement after a restart finds a table that was created meanwhile');

done_testing;
