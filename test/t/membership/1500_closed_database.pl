# Only a member that has the data serves a replicated database: each way into the mark, and each way out.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'max_prepared_transactions = 1');
my ($n1, $n2) = $c->nodes;
my $n3 = $c->add_server;
$n3->start;
$n3->create_extension;
$_->sql('CREATE ROLE web LOGIN; CREATE ROLE exporter LOGIN IN ROLE pg_monitor; GRANT CREATE ON SCHEMA public TO web') for $c->nodes;
$n1->sql('CREATE TABLE orders (id int PRIMARY KEY) USING paxos; GRANT ALL ON orders TO web');

my $REFUSED = qr/FATAL:  57P03: database "postgres" is closed on this server/;
my $WITHHELD = qr/ERROR:  57P03: database "postgres" is closed on this server.*"SET paxos.closed = off"/s;

sub dump_of
{
	my ($n, $name) = @_;
	my $r = finish_program(start_program($n, [ qw(pg_dump -n public), $n->conninfo . " application_name=$name" ]));
	return $r->{code} == 0 ? 'dumped' : $r->{err};
}

# The server that a client reaches, if the given one is first in its list of hosts.
sub reached
{
	my ($first, $options) = @_;
	my $hosts = "host=127.0.0.1,127.0.0.1 port=$first->{port},$n1->{port} dbname=postgres $options";
	my $r = finish_program(start_program($first, [ qw(psql -XAtw -c), 'SHOW port', $hosts ]));
	return $r->{out} eq $first->{port} ? 'it' : $r->{out} eq $n1->{port} ? 'next' : $r->{err};
}

sub standing { my ($n) = @_; return join ' ', map { reached($n, "user=$_") } 'web', 'postgres target_session_attrs=read-write', 'postgres' }

sub is_closed
{
	my ($n, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is(standing($n), 'next next it', "closed $name");
}

sub is_open
{
	my ($n, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is(standing($n), 'it it it', "open $name");
}

# A client that asks for a server that can write still passes over it.
sub is_open_for_local_tables
{
	my ($n, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is(standing($n), 'it next it', "open $name");
}

sub await_closed { my ($n) = @_; return $n->poll_sql('SHOW paxos.closed', 'on') }
sub await_data { my ($n) = @_; return $n->poll_sql('SELECT voter AND can_write FROM paxos.status, paxos_health()') }
sub add { my ($n) = @_; return $n1->sql("SELECT paxos_add_member('" . $n->member_conninfo . "', 'new')") }

sub remove
{
	my ($n) = @_;
	$n1->sql(q{SELECT paxos_remove_member('new')});
	return $n->poll_sql('SELECT state FROM paxos.status', 'removed');
}

# A local table of the same name keeps the snapshot from loading.
sub obstruct { my ($n) = @_; return $n->sql('SET paxos.ddl = tables; CREATE TABLE orders () USING heap; RESET paxos.ddl') }
sub give_way { my ($n) = @_; $n->sql('SET paxos.closed = off; DROP TABLE orders'); return await_data($n) }

# ---- only some tables are replicated ----
obstruct($n3);
add($n3);
is_open_for_local_tables($n3, 'while it joins a cluster with some tables');
give_way($n3);
remove($n3);
$n3->sql('SELECT paxos_leave_cluster()');
is_open($n3, 'after it has left that cluster');

# ---- joining ----
obstruct($n3);
add($n3);
$n3->poll_sql('SELECT last_error IS NOT NULL FROM paxos.snapshot_progress');
my $call = $n1->start_sql('SELECT paxos_replicate_new_objects()');    # waits for that member
await_closed($n3);
is_closed($n3, 'if the database becomes replicated during the join');
remove($n3);
$n1->finish_sql($call)->{ok} or die "the database is not replicated\n";
$n3->fails('CREATE ROLE stray', '57P03', qr/has left it/, 'a removed node changes no role from another database', database => 'template1');
$n3->sql('SELECT paxos_leave_cluster()');
is_closed($n3, 'after a join that was given up');

$n3->fails(q{BEGIN; ALTER DATABASE postgres RESET paxos.closed; PREPARE TRANSACTION 'p'}, '0A000', qr/paxos.closed/, 'the command cannot be prepared');
$n3->sql('BEGIN; ALTER DATABASE postgres RESET paxos.closed; ROLLBACK');
is_closed($n3, 'if the command is rolled back');
$n3->sql('ALTER DATABASE postgres RESET paxos.closed', database => 'template1');
is_open($n3, 'by the command, from any database');

my ($idle, $in_block, $running, $asking, $outlasting) = map { $n3->session(user => 'web') } 1 .. 5;
my $holder = $n3->session;
$holder->query('SET paxos.closed = off; SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
$in_block->query('BEGIN; SELECT lo_create(0)');
$outlasting->query('BEGIN; SELECT 1');
$running->ask('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1), lo_create(0)');
$asking->ask('SET paxos.advisory_locks = local; SELECT pg_advisory_lock_shared(1), paxos_barrier()');
$n3->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}, 2);
PaxosCluster::poll('the learner', sub { $n3->worker_pid('learner') });
$n3->held_back(sub {
	add($n3);
	is_closed($n3, 'from the first step of a join');
});
like($idle->query('SELECT 1'), $REFUSED, 'an open connection is refused');
like($in_block->query('COMMIT'), $REFUSED, 'so is an open transaction');
$holder->query('SELECT pg_advisory_unlock(1)');
like($running->answer, $REFUSED, 'and a statement that was running');
like($asking->answer, $REFUSED, 'also if it finds that the node is no member');
$n3->fails('CREATE TABLE IF NOT EXISTS recent ()', '57P03', $WITHHELD, 'a superuser creates nothing that would obstruct the join');
is($n3->sql('SELECT count(*) FROM pg_largeobject_metadata'), 0, 'none has left a change');
$n1->sql('CREATE ROLE recent LOGIN');
is(reached($n3, 'user=recent'), 'next', 'a client whose role has not arrived tries the next host');
is($n3->sql('SELECT can_write FROM paxos_health()', user => 'exporter'), 'f', 'a member of pg_monitor can watch');
$n3->fails('SELECT lo_create(0)', '57P03', $WITHHELD, 'but not write', user => 'exporter');
is(reached($n3, 'user=web dbname=template1'), 'it', 'other databases are served');
$n3->fails('ALTER ROLE web NOLOGIN', '57P03', qr/is joining/, 'but change no role, which the snapshot would undo', database => 'template1');
$n3->sql('SET paxos.ddl = tables; CREATE ROLE of_this_server', database => 'template1');

$n1->sql('ALTER DATABASE postgres SET work_mem = 5000');
give_way($n3);
is_open($n3, 'when it has the data');
like($outlasting->query('SELECT 1'), $REFUSED, 'except to a transaction that began on the empty database');
is($n3->sql('SHOW work_mem'), '5000kB', 'the other settings of the database are replicated');

# ---- a statement whose command is on its way when the mark comes ----
$idle = $n3->session(user => 'web');
$holder->query('SET paxos.ddl = tables; SET paxos.read_consistency = local');
$idle->query('SET paxos.read_consistency = local; SET paxos.row_locks = local');
$c->await_equal;
$n3->held_back(sub {
	$idle->ask('CREATE TABLE sent ()');
	$n1->poll_sql(q{SELECT to_regclass('sent') IS NOT NULL});
	$holder->query('ALTER DATABASE postgres SET paxos.closed = on');
});
is($idle->answer, '', 'a statement that has taken effect is not refused');
$holder->query('ALTER DATABASE postgres RESET paxos.closed');

# ---- removal and rejoin ----
$idle = $n3->session(user => 'web');
remove($n3);
await_closed($n3);
is_closed($n3, 'after its removal');
like($idle->query('SELECT 1'), $REFUSED, 'also to an open connection');
$n3->sql('CALL paxos_rejoin()');
await_data($n3);
is_open($n3, 'after paxos_rejoin()');

# ---- leaving ----
$n3->sql('SELECT paxos_leave_cluster(force => true)');
is_closed($n3, 'after leaving');
$n3->sql('SET paxos.closed = off; CREATE TABLE own (id int); INSERT INTO own VALUES (1)');
$n3->fails($_, '57P03', $WITHHELD, "a superuser needs a SET for $_")
  for 'CREATE TABLE IF NOT EXISTS orders (id int)', 'INSERT INTO own VALUES (2)', 'TABLE own', 'COPY own TO STDOUT', 'SELECT 1 INTO one', 'DO $$BEGIN END$$',
  'SELECT lo_create(0)', 'SELECT pg_advisory_lock(1)', 'NOTIFY news', q{SELECT pg_notify('news', '')}, 'TABLE paxos.kv', 'CREATE ROLE stray';
is($n3->sql(q{VACUUM own; ALTER ROLE node PASSWORD 'new'; SELECT state FROM paxos.status, information_schema.tables WHERE table_name = 'own'}), 'no cluster', 'but not for maintenance, views and catalogs');
is($n3->sql('TABLE own', name => 'paxosctl'), 1, 'nor does paxosctl');
like(dump_of($n3, $_), qr/is closed on this server/, "pg_dump fails, as $_") for qw(pg_dump backup);
$n1->sql(q{SELECT paxos_remove_member('new')});
$n3->kill9;
$n3->start;
is_closed($n3, 'after a crash');
$n3->sql('DROP EXTENSION paxos_ext; SET paxos.closed = off; ALTER DATABASE postgres OWNER TO web');
$n3->sql('ALTER DATABASE postgres RESET ALL', user => 'web', database => 'template1');
$n3->conf("unix_socket_directories = '" . $n3->datadir . "'");
$n3->restart;
is_closed($n3, 'without the extension, whatever its owner resets');

$n3->fails('CREATE TABLE orders (id int)', '57P03', $WITHHELD, '... also to a superuser');
my %on_socket = (database => 'postgres host=' . $n3->datadir);
$n3->fails('TABLE own', '57P03', $WITHHELD, '... and to its application on a socket', %on_socket, name => 'shop');
is($n3->sql('TABLE own', %on_socket, name => 'psql'), 1, "... but not to the psql of Debian's upgrade");
$n3->fails('ALTER ROLE web NOLOGIN', '57P03', qr/has left it/, '... who changes no role from another database', database => 'template1');
is(dump_of($n3, $_), 'dumped', "... but pg_dump works for a major upgrade, as $_") for qw(pg_dump backup);
$n3->conf("paxos.database = 'other'");
$n3->restart;
like($n3->try('SELECT 1', user => 'web')->{err}, qr/is closed on this server/, 'the mark holds if paxos.database no longer names the database');
$n3->fails('TABLE own', '57P03', $WITHHELD, '... also for a superuser');
$n3->conf("paxos.database = 'postgres'\npaxos.witness = on");
$n3->restart;

# ---- a witness ----
$n3->sql('CREATE EXTENSION paxos_ext; ALTER DATABASE postgres RESET paxos.closed; ALTER DATABASE postgres OWNER TO postgres');
add($n3);
$n3->poll_sql('SELECT voter FROM paxos.status');
is_closed($n3, 'on a witness');
$n1->sql('ALTER DATABASE postgres SET work_mem = 6000');
$n3->poll_sql('SHOW work_mem', '6000kB');
is($n3->sql('SHOW paxos.closed'), 'on', 'the settings of the cluster leave its mark alone');
$n1->sql('SELECT paxos_unreplicate_database()');
$n3->poll_sql('SHOW paxos.closed', 'off');
is_open_for_local_tables($n3, 'on a witness for some tables');
$n1->sql('SELECT paxos_replicate_new_objects()');
await_closed($n3);
$n3->conf('paxos.witness = off');
$n3->restart;
await_data($n3);
is_open($n3, 'when the witness has become a data node');

# ---- other ways in and out ----
$n3->sql('SET paxos.ddl = tables; DROP EXTENSION paxos_ext CASCADE');
is_closed($n3, 'if a member drops the extension');
$n1->sql(q{SELECT paxos_remove_member('new')});
$n3->sql("CREATE EXTENSION paxos_ext");
$n3->sql("SELECT paxos_create_cluster(ARRAY['" . $n3->member_conninfo . "'])");
is_open($n3, 'in a new cluster');

$n1->sql(q{SELECT paxos_remove_member('node2')});
await_closed($n2);
$n2->sql('SELECT paxos_detach_database()');
is_open($n2, 'after paxos_detach_database() on a removed node');
$idle = $n1->session(user => 'web');
$n1->sql('SELECT paxos_detach_database()');
$n1->sql('DROP EXTENSION paxos_ext');
is($idle->query('INSERT INTO orders VALUES (1) RETURNING id'), 1, 'the way back interrupts no client');

done_testing;
