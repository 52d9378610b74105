# A witness votes and keeps the log, but no tables.  With one data node gone it makes the majority, and
# it leads only while no other member can.
#
# Fails without each of these:
#	who stands back hands over ("it gives leadership back"), but not to who is stuck ("it keeps leadership")
#	a witness gives no snapshot ("no witness any more ...", with another one beside it)
#	a node that was a witness copies the tables before it applies anything ("no witness any more ...")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $w) = $c->nodes;
$n1->sql("CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos");
$n1->sql("INSERT INTO t SELECT i, repeat('x', 1000) FROM generate_series(1, 2000) i");
$n1->sql("SELECT paxos_kv_put('a', '1')");
$n2->sql("SET paxos.ddl = 'all'; CREATE SCHEMA elsewhere; CREATE TABLE elsewhere.u (id int PRIMARY KEY) USING paxos");

# ---- what it has and what it refuses -----------------------------------------------------
$w->poll_sql("SELECT applied >= " . $n1->sql("SELECT applied FROM paxos.status") . " FROM paxos.status");
is($w->sql("SELECT to_regclass('t') IS NULL"), 't', 'it has no table');
for my $what ("SELECT * FROM paxos.kv", "COPY paxos.kv TO STDOUT", "SELECT * FROM paxos_recover_from_majority_loss(true)", "SELECT paxos_kv_get('a')", "SELECT paxos_kv_put('a', '2')", "INSERT INTO paxos.kv VALUES ('b', '1')",
	"CREATE TABLE w (id int PRIMARY KEY) USING paxos", "SELECT paxos_session_open()", "SELECT paxos_lock('a', '0')")
{
	$w->fails($what, '55000', qr/this node is a witness/, "refused: $what");
}
like($n1->sql("SELECT string_agg(coalesce(note, row_count::text), ';' ORDER BY node_id) FROM paxos_verify('t')"),
	qr/^2000;2000;it is a witness/, 'it has nothing to verify, and says so');
is($w->sql("SELECT count(*) FROM paxos.alarms"), 0, 'no alarms');
is($w->sql('SELECT count(*) FROM pg_prepared_xacts'), 0, 'monitoring can read its pg_prepared_xacts');
is($w->sql('SELECT can_write, can_read, why FROM paxos_health()'), 'f|f|This node is a witness.', 'it is nothing for a load balancer');
for my $n ($c->nodes)
{
	$n->poll_sql("SELECT string_agg(concat_ws('/', node_id, witness, leader_priority), ' ' ORDER BY node_id) FROM paxos.members", '1/f/0 2/f/0 3/t/0');
	pass('node ' . $n->id . ' knows who is a witness');
}

# ---- one data node gone ------------------------------------------------------------------
$n1->sql("SELECT paxos_transfer_leadership('1')");
$n1->kill9;
is($n2->sql("SET paxos.statement_timeout = '60s'; INSERT INTO t VALUES (0, 'alone') RETURNING v"), 'alone', 'with the witness there is a majority');
is($n2->sql("SELECT leader FROM paxos.status"), 2, 'and the data node leads');
$n1->start;
$c->await_followers;

# ---- it leads when nobody else can, and not for long ----------------------------------------
$n2->sql("SELECT paxos_transfer_leadership('3')");
$n2->poll_sql("SELECT leader IN (1, 2) FROM paxos.status");
pass('it gives leadership back');
is($n1->sql("SET paxos.statement_timeout = '60s'; UPDATE t SET v = 'on' WHERE id = 0 RETURNING v"), 'on', 'writes go on');

# ---- nobody can apply a slot -------------------------------------------------------------------
# A role is missing on node 2, and node 1 is away: leadership would go to the witness and back.
$n1->sql("CREATE ROLE keeper; GRANT ALL ON SCHEMA public TO keeper");
$n2->stop;
$n1->sql("SET paxos.statement_timeout = '60s'; SET ROLE keeper; CREATE TABLE kept (id int PRIMARY KEY) USING paxos");
$n1->kill9;
$w->conf("paxos.trace = roles\n");
$w->reload;
$n2->start;
$n2->poll_sql("SELECT stuck AND leader = 3 FROM paxos.status");
my $log = $w->log_size;
my $later = $w->sql("SELECT now() + 5 * (SELECT setting::int * interval '1 ms' FROM pg_settings WHERE name = 'paxos.election_timeout')");
$w->poll_sql("SELECT now() > '$later'");
unlike($w->log_since($log), qr/handing over/, 'it keeps leadership while the others are stuck');
$n2->sql("CREATE ROLE keeper; GRANT ALL ON SCHEMA public TO keeper");
$n2->poll_sql("SELECT leader = 2 AND NOT stuck FROM paxos.status");
pass('and gives it to the first who goes on');
$n1->start;
$c->await_followers;
$n1->sql("SET paxos.statement_timeout = '60s'; DROP TABLE kept");

# ---- a witness that comes later ----------------------------------------------------------------
my $n4 = $c->add_server;
$n4->conf('paxos.witness = on');
$n4->start;
$n4->create_extension;
$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four')");
$n4->poll_sql("SELECT state = 'member' FROM paxos.status");
$n4->fails("SELECT * FROM paxos.kv", '55000', qr/this node is a witness/, 'a newcomer can be one');
$n1->poll_sql("SELECT voter FROM paxos.members WHERE name = 'four'");

# ---- from one kind to the other ----------------------------------------------------------------
$w->conf("paxos.witness = off\n");
$w->restart;
$w->poll_sql("SELECT to_regclass('t') IS NOT NULL");
is($w->sql_after_barrier("SELECT count(*) FROM t"), 2001, 'no witness any more, it copies the tables');
is($w->sql_after_barrier("SELECT value FROM paxos.kv WHERE key = 'a'"), 1, 'those of the extension, too');
$w->sql("SET paxos.statement_timeout = '60s'; UPDATE t SET v = 'three' WHERE id = 0");
is($w->sql("SELECT string_agg(agrees::text, ',' ORDER BY node_id) FROM paxos_verify('t')"), 'true,true,true', 'and is a node like the others');
$n2->conf("paxos.witness = on\n");
$n2->restart;
$n2->poll_sql("SELECT to_regclass('t') IS NULL");
$n2->fails("SELECT * FROM paxos.kv", '55000', qr/this node is a witness/, 'a node that becomes a witness gives its tables up');
$n1->sql("SET paxos.statement_timeout = '60s'; DELETE FROM t WHERE id = 0");
is($w->sql_after_barrier("SELECT count(*) FROM t"), 2000, 'the others go on');
$c->stop_all;
done_testing();
