# The tables of sessions on nodes that come, go, or load a copy, in a cluster that 1.0 has formed without them.
#
# Fails without each of these:
#	a snapshot has the rows of these tables, and how often their definitions were changed
#	paxos_leave_cluster() clears them and leaves them there
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $first = $ENV{PAXOS_FIRST_BINDIR} or die "PAXOS_FIRST_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->run_build($first) });
my ($n1, $n2, $n3) = $c->nodes;

$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; INSERT INTO t VALUES (1)');
$c->restart_all_with(undef);
my $id = $n1->sql("SELECT paxos_session_open('1 day')");

# ---- a copy ------------------------------------------------------------------------------------
$n1->sql('CREATE TABLE w (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
$n1->sql("INSERT INTO w VALUES ($id)");
$n3->sql('SELECT paxos_resync()');
$n3->poll_sql("SELECT state = 'loaded' FROM paxos.snapshot_progress");
is($c->same_everywhere('SELECT count(*) FROM w JOIN paxos.session ON id = s', 'a copy has sessions'), 1, 'a copy has sessions, and what refers to them');
$n1->sql('ALTER TABLE w DROP CONSTRAINT w_s_fkey; ALTER TABLE w ADD FOREIGN KEY (s) REFERENCES paxos.session ON DELETE CASCADE');
$c->await_equal;
is($n3->sql(q{SELECT count(*) FROM paxos_verify('paxos.session') WHERE agrees}), 3, 'compared on all nodes');
is($n3->sql("SELECT paxos_session_close($id)"), 't', 'closed where the copy is');
$n1->poll_sql('SELECT count(*) FROM w', 0);
pass('and what refers to it has gone');

# ---- leaving ------------------------------------------------------------------------------------
$n3->sql("SELECT paxos_session_open('1 day')");
$n1->sql('SELECT paxos_remove_member($$3$$)');
$n3->poll_sql("SELECT state = 'removed' FROM paxos.status");
$n3->sql('SELECT paxos_leave_cluster()');
is($n3->sql('SELECT (SELECT count(*) FROM paxos.session) + (SELECT count(*) FROM paxos.keeper), (SELECT string_agg(relid::text, $$ $$ ORDER BY table_id) FROM paxos.tables)'), '0|paxos.kv paxos.keeper paxos.session paxos.lock paxos.subscription paxos.kv_version paxos.kv_expiry', 'who leaves keeps the tables, empty');

# ---- and coming back, by a copy --------------------------------------------------------------------
$_->sql('SELECT paxos_truncate_log(0)') for $n1, $n2;
$_->poll_sql('SELECT truncated > 0 FROM paxos.status') for $n1, $n2;
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'back')");
$n3->poll_sql("SELECT state = 'loaded' FROM paxos.snapshot_progress");
$c->same_everywhere('SELECT table_id, altered > 0, altered FROM paxos.tables WHERE table_id < 5 ORDER BY 1', 'who has never seen the foreign key knows that the table was changed');
$n1->sql('ALTER TABLE w DROP CONSTRAINT w_s_fkey');
$c->await_equal;
done_testing;
