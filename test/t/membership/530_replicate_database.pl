# paxos_replicate_database() changes the default of paxos.ddl, and of no other setting, on all nodes, present and future.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $witness) = $c->nodes;

my $show = join '; ', map { "SHOW paxos.$_" } qw(ddl read_consistency row_locks sequences lease_reads report_read_only);
my $built_in = join "\n", qw(tables linearizable cluster ordered on on);
my $replicated = join "\n", qw(database linearizable cluster ordered on on);

$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$n1->sql('CREATE TABLE old_1 (id int); CREATE TABLE old_2 (id int)');
$n1->sql('CREATE TABLE old_3 (id int PRIMARY KEY) USING paxos');
is($n1->sql("SELECT paxos_database_is_replicated(); $show"), "f\n$built_in", 'the defaults before the call');

# ---- who may call it ----
$n1->sql('GRANT EXECUTE ON FUNCTION paxos_replicate_database, paxos_unreplicate_database TO app');
$n1->fails("SELECT paxos_${_}_database()", '42501', qr/must be superuser/, "$_ needs a superuser", user => 'app')
  for qw(replicate unreplicate);
$n1->fails('BEGIN; SELECT paxos_replicate_database()', '25001', qr/transaction block/, 'not in a transaction block');

# ---- open and new connections ----
my ($idle, $in_block, $own_value) = map { $n2->session } 1 .. 3;
$in_block->query('BEGIN');
$own_value->query('SET paxos.ddl = tables');
my $said = $n1->try('SELECT paxos_replicate_new_objects()')->{err};
like($said, qr/2 existing tables stay local/, 'a notice counts the local tables');
like($said, qr/WARNING: .* began before this call are still open/, 'a warning tells of an older transaction on another node');
is($idle->query($show), $replicated, 'an open connection on another node has the new defaults');
is($in_block->query($show), $built_in, 'a transaction keeps those that it began with');
my $caller = $n1->session;
$caller->ask('SELECT paxos_replicate_database()');
$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE state = 'active' AND application_name = 'paxos_ext check' AND query LIKE '%await_transactions%'});
is($in_block->query("ROLLBACK; $show"), $replicated, 'the next one has the new ones');
unlike($caller->answer, qr/WARNING|ERROR/, 'and a call that has waited for it returns without a warning');
is($own_value->query('SHOW paxos.ddl; RESET ALL; SHOW paxos.ddl'),
	"tables\ndatabase", 'a value of the session wins until it is reset');
is($n2->sql("SELECT paxos_database_is_replicated(); $show", user => 'app'), "t\n$replicated", 'a new connection');
$witness->poll_sql('SELECT paxos_database_is_replicated()');
is($witness->sql($show), $replicated, 'a witness');
is($n1->sql($show, database => 'template1'), $built_in, 'other databases keep their defaults');
is($n1->sql($show, database => q{postgres application_name='paxos_ext check'}), $built_in, 'so do connections between nodes');
ok($n2->try('SELECT paxos_replicate_database()')->{ok}, 'the call can be repeated');

$idle->query(q{CREATE TYPE mood AS ENUM ('good'); CREATE TABLE t (id int PRIMARY KEY, m mood); INSERT INTO t VALUES (1, 'good')});
is($n1->sql_after_barrier('SELECT m FROM t'), 'good', 'new types and tables are replicated');

# ---- values that take precedence ----
$n2->sql('ALTER ROLE app SET paxos.ddl = tables');
is($n2->sql('SHOW paxos.ddl', user => 'app'), 'tables', 'a value of the role wins');
for my $step ([ 'SET paxos.ddl = tables', 'tables' ], [ 'RESET paxos.ddl', 'database' ])
{
	$n2->sql("ALTER SYSTEM $step->[0]");
	$n2->reload;
	ok(PaxosCluster::poll('the reload', sub { $idle->query('SHOW paxos.ddl') eq $step->[1] }), "ALTER SYSTEM $step->[0]");
}

# ---- restarts, snapshots, copies ----
$n2->kill9;
$n2->start;
is($n2->sql($show), $replicated, 'the first connection after a crash');
$c->await_followers;
$c->misses_the_log($n2, sub { $n1->sql('SELECT paxos_unreplicate_database()'); });
is($n2->sql("SELECT paxos_database_is_replicated(); $show"), "f\n$built_in", 'a snapshot turns it off');
is($n2->sql_after_barrier('SELECT m FROM t'), 'good', 'tables stay replicated');
$idle = $n1->session;
$witness->poll_sql('SELECT NOT paxos_database_is_replicated()');
$c->misses_the_log($witness, sub { $n1->sql('SELECT paxos_replicate_database()'); });
is($witness->sql($show), $replicated, 'a snapshot turns it on, on a witness too');
$n2->sql('SELECT paxos_unreplicate_database()');
is($idle->query($show), $built_in, 'an open connection gets the built-in defaults back');
$n2->sql('SELECT paxos_replicate_database()');

my $standby = $n1->copy('standby', sub {
	my ($s) = @_;
	$n1->run('base backup', 'pg_basebackup', '-D', $s->datadir, '-d', $n1->conninfo, '-R', '-c', 'fast', '--no-sync');
	chmod 0700, $s->datadir;
});
$standby->start;
is($standby->sql("SELECT paxos_database_is_replicated(); SELECT m FROM t; $show"), "t\ngood\n$built_in",
	'a physical standby keeps the built-in defaults, and can be read');
$standby->stop;

# ---- the loss of a majority, and leaving ----
$_->stop for $n2, $witness;
$n1->sql('SELECT paxos_recover_from_majority_loss(true)');
$n1->poll_sql('SELECT can_write FROM paxos_health()');
is($n1->sql("SELECT m FROM t; $show"), "good\n$replicated", 'it outlasts the recovery from the loss of a majority');
$n1->sql('SELECT paxos_leave_cluster(force => true)');
is($idle->query("SELECT paxos_database_is_replicated(); $show"), "f\n$built_in", 'it ends when the node leaves its cluster');

done_testing;
