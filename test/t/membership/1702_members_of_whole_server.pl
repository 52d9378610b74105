# Further databases follow the root: its leader, its members, and what an administrator does to one server.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 3, conf => "max_prepared_transactions = 1\n");
my ($n1, $n2, $n3) = $c->nodes;
my @names = qw(a b c);

$n1->sql('CREATE ROLE app LOGIN');
for my $name (@names)
{
	$n2->sql("CREATE DATABASE $name OWNER app; ALTER DATABASE $name SET work_mem = '5MB'; REVOKE CONNECT ON DATABASE $name FROM PUBLIC");
	$n3->sql('CREATE TABLE t (id serial PRIMARY KEY); CREATE TABLE stop (id int PRIMARY KEY)', database => $name, user => 'app');
}

sub await_all { my ($node, $condition) = @_; $node->poll_sql("SELECT count(*) FROM paxos.databases WHERE usable AND $condition", 4); }
sub counts { my ($node) = @_; return join ' ', map { $node->sql('SELECT count(*) FROM t', database => $_, user => 'app') } @names; }

sub new_server
{
	my ($conf) = @_;
	my $node = $c->add_server;
	$node->conf($conf);
	$node->start;
	$node->create_extension;
	return $node;
}

# ---- leaders ----
for my $name (qw(node3 node1))
{
	$n1->sql("SELECT paxos_transfer_leadership('$name')");
	await_all($n2, "leader = '$name'");
	pass("all databases are led by $name, like the root");
}

# ---- draining ----
is($n1->sql('SELECT * FROM paxos_drain()'), '0|t', 'a drain');
is($n1->sql(q{SELECT count(*) FROM paxos.databases WHERE leader = 'node1'}), 0, 'hands over all databases');
like($n1->try('SELECT', database => 'b', user => 'app')->{err}, qr/draining/, 'and turns their clients away');
$n1->sql('SELECT paxos_undrain()');
is(counts($n1), '0 0 0', 'until it is over');

# ---- a server is replaced, under load ----
my @writers = map {
	$n1->start_sql(q{DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM stop) LOOP INSERT INTO t DEFAULT VALUES; COMMIT; RAISE INFO 'done'; PERFORM pg_sleep(0.02); END LOOP; END $$},
		database => $_, user => 'app')
} @names;
$n3->kill9;
my $n4 = new_server('paxos.max_databases = 2');
my $add = "SELECT paxos_add_member('" . $n4->member_conninfo . "', 'node4')";
$n1->fails($add, '53400', qr/new member has room for 2/, 'a server without room is not added');
$n4->conf('paxos.max_databases = 3');
$n4->restart;
is($n1->try(q{SELECT paxos_remove_member('node3')})->{err}, '', 'the lost member is removed');
is($n1->sql(q{SELECT count(*) FROM paxos.databases WHERE members = 2}), 4, 'from all databases');
$n1->sql($add);
await_all($n4, 'voter AND voters = 3');
$n4->sql('INSERT INTO stop VALUES (1)', database => $_, user => 'app') for @names;
my @results = map { $n1->finish_sql($_) } @writers;
is(join(' ', map { $_->{sqlstate} } @results), '00000 00000 00000', 'no writer has had an error');
my $written = join ' ', map { scalar(() = $_->{err} =~ /INFO: .*done/g) } @results;
is(counts($n4), $written, 'and the new server has all rows');
is($n4->sql(q{SELECT current_setting('work_mem'), datdba::regrole, has_database_privilege('public', oid, 'CONNECT') FROM pg_database WHERE datname = 'b'}, database => 'b'),
	'5MB|app|f', 'with the settings, owner and privileges');

# ---- the removed one comes back ----
$n3->start;
$n3->poll_sql(q{SET paxos.read_consistency = local; SELECT state FROM paxos.status}, 'removed');
$n3->sql('CALL paxos_rejoin()');
await_all($n3, 'voter AND voters = 4');
is(counts($n3), $written, 'a rejoin covers all databases');

$n1->sql(q{SELECT paxos_demote_member('node3')});
is($n1->sql(q{SELECT count(*) FROM paxos.databases WHERE members = 4 AND voters = 3}), 4, 'so does a demotion');
$n1->sql(q{SELECT paxos_alter_member('node3', name => 'third'); SELECT paxos_promote_member('third')});
await_in($n1, 'c', q{SELECT count(*) FROM paxos.members WHERE name = 'third' AND voter}, 1);
pass('a new name, and a promotion');

# ---- it leaves, and returns with a database and its owner that the others have dropped ----
$n1->sql($_) for 'CREATE ROLE former', 'ALTER DATABASE c OWNER TO former', q{SELECT paxos_remove_member('third')};
$n3->sql('SELECT paxos_leave_cluster(true)');
$n1->sql($_) for 'DROP DATABASE c', 'DROP ROLE former', "SELECT paxos_add_member('" . $n3->member_conninfo . "', 'third')";
await_databases('a b', $n3);
ok($n3->poll_sql(q{SELECT count(*) FROM pg_roles WHERE rolname = 'former'}, 0), 'the role goes after its database');
$n1->sql('CREATE DATABASE c');

# ---- it leaves, and becomes a witness ----
$n1->sql(q{SELECT paxos_remove_member('third')});
$n3->sql('SELECT paxos_leave_cluster(true)');
is($n3->sql(q{SELECT to_regclass('t') IS NULL}, database => 'a', name => 'paxosctl'), 't', 'leaving empties all databases');
like($n3->try('CREATE TABLE lost (id int)', database => 'a')->{err}, qr/closed/, 'and closes them');
$n3->conf('paxos.witness = on');
$n3->restart;
$n1->sql('DROP DATABASE c');
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'witness')");
$n1->poll_sql(q{SELECT count(*) FROM paxos.databases WHERE voters = 4}, 3);
$n1->sql('CREATE DATABASE c');
is($n1->sql(q{SELECT count(*) FROM paxos.cluster_databases WHERE member = 'witness' AND voter}), 4, 'a witness votes in old and new databases');
$n1->sql('CREATE TABLE t (id int); GRANT ALL ON t TO app', database => 'c');

# ---- all but one are lost ----
$written = counts($n1);
$_->kill9 for $n2, $n3, $n4;
$n1->sql('SELECT paxos_recover_from_majority_loss(true)');
await_all($n1, 'members = 1');
$n1->sql('CREATE ROLE late; CREATE TABLE more (id int); GRANT ALL ON more TO late; DROP TABLE more; ' . 'DROP ROLE late', database => 'a');
is(counts($n1), $written, 'a recovery covers all databases');

$n1->sql(q{BEGIN; CREATE TABLE pending (id int); PREPARE TRANSACTION 'p'}, database => 'b');
$n1->fails('SELECT paxos_detach_database()', '55000', qr/prepared transactions.*database "b"/s, 'a prepared transaction of any database prevents a detachment');
is($n1->sql('SELECT state FROM paxos.status'), 'member', '... of the root, too');
like($n1->try('SELECT paxos_detach_database(force => true)')->{err}, qr/\AWARNING: .*discarding prepared transaction "p"/, '... unless it is forced, with a warning');
$n1->restart;
is(counts($n1), $written, 'and so does paxos_detach_database()');
is($n1->sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, database => 'b'), 'heap', 'which leaves local tables');
$n1->sql('DROP DATABASE a');

done_testing();
