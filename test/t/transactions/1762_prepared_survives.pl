# A prepared transaction is replicated state: it survives restarts, travels in snapshots and backups, and is decoded at its commit.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_prepared_transactions = 4\nwal_level = logical\n");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos;
CREATE TABLE large (id int PRIMARY KEY, v text) USING paxos;
INSERT INTO t VALUES (1, 'old');
SQL
my $LIST = q{SELECT string_agg(gid, ',' ORDER BY gid) FROM pg_prepared_xacts};

sub holds
{
	my ($node, $name) = @_;
	is($node->sql($LIST), 'large,small', "$name: both are listed");
	$node->fails("SET lock_timeout = 100; UPDATE t SET v = 'other'", '55P03', qr/"small"/, "$name: the row is locked");
	return $node->fails("SET lock_timeout = 100; INSERT INTO large VALUES (1)", '55P03', qr/"large"/, "$name: and those of the large one");
}

$c->misses_the_log($n3, sub {
	$n1->sql("BEGIN; UPDATE t SET v = 'new'; PREPARE TRANSACTION 'small'");
	$n1->sql("BEGIN; INSERT INTO large SELECT i, repeat(md5(i::text), 30) FROM generate_series(1, 20000) i; PREPARE TRANSACTION 'large'");
});
holds($n3, 'after a snapshot');

$_->kill9 for $c->nodes;
$n2->start;
$n2->fails("SET paxos.statement_timeout = 300; $LIST", '57P03', qr/./, 'without a majority, the list is not known');
$_->start for $n1, $n3;
$c->await_followers;
holds($n2, 'after a crash of all');

my $n4 = $c->add_newcomer('fourth', cut => 0);
holds($n4, 'a new member');

$n2->sql(q{SET allow_system_table_mods = on; UPDATE paxos.prepared SET prepared = prepared - interval '2 min' WHERE gid = 'small'});
$n2->restart;
ok($n2->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'prepared transaction' AND detail LIKE '%"small"%'}, 1), 'an old one raises an alarm');

my $copy = $n3->copy('backup', sub { $n3->run('base backup', 'pg_basebackup', '-d', $n3->conninfo, '-D', $_[0]->datadir, qw(-c fast --no-sync)) });
$copy->start;
is($copy->sql('SELECT count(*) FROM paxos.prepared'), 2, 'a restored backup has them');
my $detached = $copy->try('SELECT paxos_detach_database(force => true)');
like($detached->{err}, qr/discarding prepared transaction "small".*discarding prepared transaction "large"/s, 'a forced detach names them');
is($copy->sql("UPDATE t SET v = v || '!' RETURNING v, ($LIST)"), 'old!|', 'and discards them');
$copy->stop;

$n3->sql(q{SELECT pg_create_logical_replication_slot('s', 'test_decoding')});
$n1->kill9;
$n4->sql("COMMIT PREPARED 'small'");
$c->await_equal;
$n3->sql('CHECKPOINT');    # the learner does not flush its commits, and a slot reads only what is flushed
like($n3->sql(q{SELECT data FROM pg_logical_slot_get_changes('s', NULL, NULL) WHERE data LIKE 'table public.%'}),
	qr/^table public.t: UPDATE: .*'new'$/, 'it is decoded at its commit');
$n2->sql("COMMIT PREPARED 'large'");
ok($n2->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'prepared transaction'}, 0), 'the alarm ends');
$n1->start;
is($c->same_everywhere("SELECT v, (SELECT count(*) FROM large), ($LIST) FROM t", 'the nodes agree'), 'new|20000|', 'both are committed');
$c->stop_all;

my $single = PaxosCluster->new(nodes => 1, conf => "max_prepared_transactions = 4\n")->node(1);
$single->sql("CREATE TABLE t (id int PRIMARY KEY) USING paxos; BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'last'");
$single->fails('SELECT paxos_detach_database()', '55000', qr/prepared transactions.*"last"/s, 'the last member cannot detach');
$single->fails('DROP EXTENSION paxos_ext CASCADE', '55000', qr/./, 'nor drop the extension');
is($single->sql("COMMIT PREPARED 'last'; SELECT count(*) FROM t"), 1, 'it is still there');
done_testing();
