# Where only some tables are replicated, local tables do not pay for the defaults: using them takes no message, and works
# without a majority.  A physical standby and a server without a cluster show consensus tables as they are.
#
# Fails without: must_wait_for_functions() and level() (reads/read_consistency.c), login_needs_no_proof()
# (reads/read_only_report.c), the test of paxos_database_was_replicated() in reads/transparent_read.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# Without leases, every wait for the log is counted as a read index.
my $c = PaxosCluster->new(conf => "paxos.lease_reads = off\n");
my $leader = $c->await_followers;
my ($node, $other) = grep { $_ != $leader } $c->nodes;

# A statement that waits for the cluster would do so until its node is three times that far behind.
for my $n ($c->nodes)
{
	$n->sql(q{ALTER SYSTEM SET paxos.election_timeout = '10s'});
	$n->reload;
	$n->poll_sql('SHOW paxos.election_timeout', '10s');
}

$node->sql(<<'SQL');
CREATE TABLE shared (id int PRIMARY KEY) USING paxos;
INSERT INTO shared VALUES (1);
CREATE TABLE parent (id serial PRIMARY KEY, v int);
CREATE TABLE child (id int REFERENCES parent);
CREATE VIEW parents AS SELECT * FROM parent;
CREATE FUNCTION children(int) RETURNS bigint LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT count(*) FROM child WHERE id = $1); END';
CREATE FUNCTION count_shared() RETURNS bigint LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT count(*) FROM shared); END';
CREATE FUNCTION count_parents() RETURNS bigint LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT count(*) FROM parents); END';
CREATE PROCEDURE touch() LANGUAGE sql AS 'UPDATE parent SET v = v + 1';
SELECT lo_from_bytea(4711, 'abc');
SQL

my @local = (
	'INSERT INTO parent (v) VALUES (1); INSERT INTO child SELECT max(id) FROM parent',
	'SELECT children(id) FROM parents',
	'BEGIN; SELECT FROM parent FOR UPDATE SKIP LOCKED; LOCK child; UPDATE parent SET v = 2; NOTIFY changed; COMMIT',
	q{DO 'BEGIN DELETE FROM child; END'},
	'CALL touch()',
	'COPY parent TO STDOUT; TRUNCATE child',
	q{SELECT lo_put(4711, 0, 'x'), lo_get(4711)});

my $sent = 'SELECT read_indexes, writes FROM paxos.stats';
my $observer = $node->session;
for my $sql (@local)
{
	my $before = $observer->query($sent);
	$node->sql($sql);
	is($observer->query($sent), $before, "a login sends nothing, and neither does: $sql");
}
my $before = $observer->query($sent);
$node->sql('SELECT count_shared() FROM parent');
isnt($observer->query($sent), $before, 'a function that reads a consensus table does');

my $read = $node->held_back(
	sub {
		$leader->sql('INSERT INTO shared VALUES (2)');
		my $h = $node->start_sql('SELECT count_shared() FROM parent LIMIT 1', name => 'reader');
		$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE application_name = 'reader' AND wait_event_type = 'Extension'}, 1);
		return $h;
	});
is($node->finish_sql($read)->{out}, 2, 'and sees what was acknowledged, also on a node that lags');

# ---- a physical standby ----

my $standby = $node->copy('standby',
	sub { $node->run('a base backup', 'pg_basebackup', '-d', $node->conninfo, '-D', $_[0]->datadir, qw(-R -c fast --no-sync)) });
$standby->start;
is($standby->sql('SELECT count(*) FROM shared'), 2, 'a standby shows consensus tables');
is($standby->sql('BEGIN ISOLATION LEVEL REPEATABLE READ; COPY shared TO STDOUT; COMMIT'), "1\n2", 'also to a dump');
$standby->fails('SET paxos.read_consistency = linearizable; TABLE shared', '55000', qr/standby/, 'unless somebody asks for more than it has');
$standby->stop;

# ---- without a majority ----

my $session = $node->session;
$_->stop for $other, $leader;
PaxosCluster::poll('the node is stale', sub { $session->query(q{SELECT behind > '6s' FROM paxos_health()}) eq 't' });
unlike($session->query($_), qr/ERROR/, "without a majority: $_") for @local;
is($session->query(q{SELECT behind < '30s' FROM paxos_health()}), 't', 'and none of them has waited for an election');

$session->query(q{ALTER SYSTEM SET paxos.election_timeout = '200ms'});
$node->restart;
ok($node->try('SELECT count_parents()')->{ok}, 'a function that might have read a consensus table runs');
$node->fails("SET paxos.statement_timeout = '100ms'; $_", '57P03', qr/./, "but not: $_") for 'TABLE shared', 'SELECT count_shared() FROM parent';
$node->fails('TABLE new_table', '57P03', qr/may exist in the cluster/, 'a name that is not found may exist');
ok($node->run('try', 'pg_dump', '-d', $node->conninfo, '-t', 'parent', '-f', "$node->{dir}/dump"), 'a local table is dumped');
is($node->sql('SHOW transaction_read_only'), 'on', 'a client that asks for a writable server goes elsewhere');

# ---- without a cluster ----

my $alone = $c->add_server;
$alone->start;
$alone->create_extension;
$alone->restart;
is($alone->sql('SHOW transaction_read_only; SELECT count(*) FROM paxos.kv'), "off\n0", 'a server without a cluster is writable, and can be read');
$alone->fails('TABLE new_table', '42P01', qr/does not exist/, 'knows its names');
ok($alone->run('try', 'pg_dump', '-d', $alone->conninfo, '-f', "$alone->{dir}/dump"), 'and is dumped');

done_testing();
