# The tables of sessions on nodes that come, go, load a copy, or lack the script that makes them.
#
# Fails without each of these:
#	a snapshot has the rows of these tables, and how often their definitions were changed
#	paxos_leave_cluster() clears them and leaves them there
#	the first session asks the members for their script (begin_command)
#	a learner without the tables waits at the slot (paxos_table_relid)
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $first = $ENV{PAXOS_FIRST_BINDIR} or die "PAXOS_FIRST_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->run_build($first) });
my ($n1, $n2, $n3) = $c->nodes;

# ---- one has the library, and the script of 1.0 --------------------------------------------
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; INSERT INTO t VALUES (1)');
$c->restart_all_with(undef);
$_->sql('ALTER EXTENSION paxos_ext UPDATE') for $n1, $n2;
$n1->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL);
$n1->fails('SELECT paxos_session()', '55000', qr/paxos_ext/, 'the first session waits until all have the script');
$n3->stop;
my $id = $n1->sql("SELECT paxos_session_open('1 day')");
like($id, qr/^\d+$/, 'a member that is away cannot be asked');
$n3->start;
$n3->poll_sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'stuck' AND detail ~ 'tables of sessions'", 1);
pass('it waits at the slot, and says for what');
$n3->sql('ALTER EXTENSION paxos_ext UPDATE');
$n3->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 1);
$n3->poll_sql('SELECT count(*) FROM paxos.alarms', 0);
pass('and goes on when it has them');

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
is($n3->sql('SELECT (SELECT count(*) FROM paxos.session) + (SELECT count(*) FROM paxos.keeper), (SELECT string_agg(relid::text, $$ $$ ORDER BY table_id) FROM paxos.tables)'), '0|paxos.kv paxos.keeper paxos.session paxos.lock paxos.subscription paxos.kv_version', 'who leaves keeps the tables, empty');

# ---- and coming back, by a copy --------------------------------------------------------------------
$_->sql('SELECT paxos_truncate_log(0)') for $n1, $n2;
$_->poll_sql('SELECT truncated > 0 FROM paxos.status') for $n1, $n2;
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'back')");
$n3->poll_sql("SELECT state = 'loaded' FROM paxos.snapshot_progress");
$c->same_everywhere('SELECT table_id, altered > 0, altered FROM paxos.tables WHERE table_id < 5 ORDER BY 1', 'who has never seen the foreign key knows that the table was changed');
$n1->sql('ALTER TABLE w DROP CONSTRAINT w_s_fkey');
$c->await_equal;
done_testing;
