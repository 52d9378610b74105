# Several clusters on the same servers, each with its own database in paxos.database.  A cluster
# that was there alone gets two beside it; a server is killed in every role; what stops one cluster does
# not stop the others; and leaders spread over the servers.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $conf = "paxos.database = 'shop, stock, mail'\nmax_worker_processes = 16\n";
my @databases = qw(shop stock mail);
my $c = PaxosCluster->new(nodes => 3, database => 'shop');
my @servers = $c->nodes;
my ($one, $two, $three) = @servers;

# What is done in one of the databases: the helpers of PaxosCluster look into that one.
sub in_database { my ($database, $code) = @_; local $c->{database} = $database; return $code->(); }
sub each_database { my ($code) = @_; return map { my $d = $_; in_database($d, sub { $code->($d) }) } @databases; }

# ---- a server with too few processes says so -----------------------------------------------------
$one->sql("CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0)");
$three->stop;
$three->conf("paxos.database = 'stock, shop, mail'");
ok(!$three->start(try => 1), 'no start with max_worker_processes = 8 and three databases');
like(PaxosCluster::Node::slurp($three->logfile), qr/FATAL:  max_worker_processes = 8 is too low for 3 databases.*HINT:  Set max_worker_processes to 16 at least/s, 'and it says why');

# ---- two more databases beside the first --------------------------------------------------------
unlike($one->log_since(0), qr/of database/, 'one cluster alone is not named in the log');
$one->conf('max_connections = 60');    # of these, 15 for nodes: 7 for each of two clusters
for my $s (@servers)
{
	$s->conf($conf);
	$s->{running} ? $s->restart : $s->start;
	$s->sql("CREATE DATABASE $_", database => 'postgres') for qw(stock mail);
	$s->sql('CREATE EXTENSION paxos_ext', database => $_) for qw(stock mail);
}
$c->await_followers;
is($one->sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS"), 0, 'the cluster that was there goes on');
my $two_of_one = $one->try("SELECT paxos_create_cluster(ARRAY[" . join(', ', map { in_database($_, sub { "'" . $one->member_conninfo . "'" }) } qw(stock mail)) . '])', database => 'stock');
like($two_of_one->{message}, qr/are the same server/, 'two databases of a server are not two members');
for my $database (qw(stock mail))
{
	my $sql = in_database($database, sub { 'SELECT paxos_create_cluster(ARRAY[' . join(', ', map { "'" . $_->member_conninfo . "'" } @servers) . '])' });
	if ($database eq 'mail')
	{
		like($one->try($sql, database => 'mail')->{err}, qr/max_connections = 60 is too low for one more cluster/, 'no cluster for whose nodes there are no connections');
		$one->conf('max_connections = 200');
		$one->restart;
	}
	in_database($database, sub {
		$one->sql($sql);
		$c->await_followers;
		$one->sql("CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0)");
	});
}

my $log = $one->log_since(0);
like($log, qr/paxos: this is node.*\n.*CONTEXT:  paxos (?:proposer|learner) of database "$_"$/m, "the server's log says which lines are of $_") for @databases;

my %cluster = map { $_ => 1 } each_database(sub { $two->sql('SELECT cluster_id FROM paxos.status') });
is(scalar keys %cluster, 3, 'three clusters');
like($one->try('SELECT paxos_kv_put($$a$$, $$b$$)', database => 'postgres')->{err}, qr/does not exist/, 'and none in another database');


# A parallel worker finds out for which cluster it works with its first statement.
my $parallel = "SELECT set_config(name, 'on', false) FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query')";
is($one->sql("$parallel; SELECT current_setting('paxos.database')", database => 'mail'), "on\nmail", 'a parallel worker knows its cluster');

# ---- leaders spread ------------------------------------------------------------------------------
sub await_spread
{
	my ($what) = @_;
	PaxosCluster::poll('each server leads one database', sub { join('', map { $_->sql('SHOW paxos.databases_led') } @servers) eq '111' });
	return pass($what);
}
await_spread('each server leads one database');

# ---- a setting for one of the databases ----------------------------------------------------------
my ($other) = grep { in_database('shop', sub { $_->sql("SELECT leader <> node_id FROM paxos.status") }) eq 't' } @servers;
$other->conf("paxos.leader_priority = 'shop=10'");
$other->reload;
in_database('shop', sub { $other->poll_sql('SELECT leader = node_id FROM paxos.status') });
is(join(' ', each_database(sub { $other->sql('SHOW paxos.leader_priority') })), '10 0 0', 'a priority for shop alone, and it leads there');
$other->conf('paxos.leader_priority = 0');
$other->reload;
await_spread('the other leaders make room');

# ---- killed in every role: each server leads one and follows in two ------------------------------
my %n = map { $_ => 0 } @databases;
sub writes_everywhere
{
	my ($what, @on) = @_;
	each_database(sub {
		my ($d) = @_;
		for my $s (@on)
		{
			is($s->sql('UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n'), ++$n{$d}, "$d on node $s->{number}: $what");
		}
	});
}
writes_everywhere('all are there', @servers);
for my $lost (@servers)
{
	$lost->kill9;
	writes_everywhere("without node $lost->{number}", grep { $_ != $lost } @servers);
	$lost->start;
	each_database(sub { $c->await_followers });
}
await_spread('leaders have spread again');

# ---- one cluster without a majority: two of its nodes are fenced, on servers that are well ------------
for my $s ($two, $three)
{
	my $oid = $s->sql("SELECT oid FROM pg_database WHERE datname = 'stock'");
	$s->stop;
	unlink($s->datadir . "/paxos_ext.node.$oid") or die "no sentinel of stock: $!";
	$s->start;
	in_database('stock', sub { $s->poll_sql("SELECT state = 'fenced' FROM paxos.status") });
}
ok(!$one->try("SET paxos.statement_timeout = '1s'; UPDATE t SET n = 0 WHERE id = 1", database => 'stock')->{ok}, 'stock has no majority');
for my $database (qw(shop mail))
{
	in_database($database, sub {
		$c->await_followers;
		is($_->sql('UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n'), ++$n{$database}, "$database on node $_->{number} goes on") for @servers;
		$_->poll_sql('SELECT can_write FROM paxos_health()') for @servers;
	});
}
in_database('stock', sub {
	is($two->sql('SELECT can_write FROM paxos_health()'), 'f', 'and a balancer hears that of stock alone');
	$_->sql('SELECT paxos_trust_node(true)') for $two, $three;
	$c->await_followers;
	is($two->sql_after_barrier('SELECT n IN (0, 3 * 3) FROM t'), 't', 'stock is back');
});

# ---- a witness in one of them ----------------------------------------------------------------------------
$three->conf("paxos.witness = 'mail=on'");
$three->restart;
each_database(sub { $c->await_followers });
like($three->try('SELECT paxos_kv_put($$a$$, $$1$$)', database => 'mail')->{message}, qr/is a witness/, 'a witness in mail');
is($three->sql('UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n'), ++$n{shop}, 'has the tables of shop');

# ---- one of the databases is dropped on a server ------------------------------------------------------
my $learner = "SELECT string_agg(application_name || pid, ' ' ORDER BY application_name) FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND application_name <> 'paxos: mail'";
my $before = $one->sql($learner);
$one->sql('DROP DATABASE mail WITH (FORCE)', database => 'stock');
is($one->sql($learner), $before, 'the processes of the others stay');
is($one->sql('UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n'), ++$n{shop}, 'and they go on');
is($two->sql('UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n', database => 'mail'), ++$n{mail}, 'so does mail on the other servers');
done_testing();
