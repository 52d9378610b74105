# An ordinary role cannot keep the node waiting for one of the extension's internal tables.  PostgreSQL lets it
# queue for a lock, and even hold one, before it checks privileges.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# Two nodes, so that every write needs both acceptors.
my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 15s\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');

$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos');
$n1->sql('CREATE TABLE parent (id int) PARTITION BY RANGE (id)', %app);
$n1->sql(<<'END', %app);
CREATE FUNCTION slow(int) RETURNS bool LANGUAGE sql AS 'SELECT pg_sleep(600) IS NULL';
CREATE DOMAIN slow AS int CHECK (slow(VALUE));
END
$c->await_equal;

my $id = 0;

# Too large for the journal, and not on the fast path.
sub writes
{
	my ($node, $name) = @_;
	$id++;
	my $r = $node->try(<<"END");
BEGIN;
INSERT INTO t SELECT $id, string_agg(md5(i::text), '') FROM generate_series(1, 10000) i;
COMMIT
END
	return is($r->{err}, '', $name) || BAIL_OUT('the node is blocked');
}

# Starts a statement, and returns its session when it has asked for a strong lock on the relation.
sub blocker
{
	my ($sql, $relation) = @_;
	my $s = $n1->session(%app);
	$s->ask($sql);
	PaxosCluster::poll("a lock on $relation", sub {
		return $s->answered || !$s->alive || $n1->sql(<<"END") eq 't';
SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $s->{pid} AND relation = '$relation'::regclass AND mode ~ 'Exclusive')
END
	});
	return $s;
}

# Runs the code while one session has a weak lock on the table, and another one is queued behind it.
sub while_queued
{
	my ($table, $sql, $code) = @_;
	my $weak = $n1->session(%app);
	$weak->query("BEGIN; PREPARE p AS DELETE FROM $table");
	my $strong = blocker($sql // "CREATE RULE r AS ON INSERT TO $table DO NOTHING", $table);
	$code->();
	like($strong->answer, qr/57014|40001/, "the request for $table is canceled");
	is($weak->query('SELECT 1'), '1', 'the weak lock is left alone');
	$weak->query('ROLLBACK');
	return;
}

while_queued('paxos.log_entry', $_->[1], sub { writes($n2, "the acceptor gets past $_->[0]") })
  for [ 'CREATE RULE', undef ],
  [ 'ATTACH PARTITION', 'ALTER TABLE parent ATTACH PARTITION paxos.log_entry DEFAULT' ],
  [ 'REFERENCES', 'CREATE TEMP TABLE r (slot bigint REFERENCES paxos.log_entry)' ];
like(join('', $n1->log_since(0)), qr/canceling process \d+, which blocks internal relation paxos\.log_entry/, 'the log says why');

while_queued($_, undef, sub { writes($n1, "a commit gets past a request for $_") }) for qw(paxos.window paxos.tables);
while_queued('paxos.session', 'CREATE TEMP TABLE r (id bigint REFERENCES paxos.session)', sub {
	is($n1->try('SELECT pg_advisory_lock(1)')->{err}, '', 'the keeper gets past a request');
});

my $listener = $n1->session;
$listener->query('LISTEN news');
while_queued('paxos.notification', undef, sub {
	$n2->sql("BEGIN; UPDATE t SET v = '' WHERE id = 1; NOTIFY news, 'one'; COMMIT");
	ok(PaxosCluster::poll('a notification', sub { $listener->query('SELECT') =~ /"one"/ }), 'so does the notifier');
});

while_queued('paxos.configuration', undef, sub {
	$n2->sql('SELECT paxos_resync()');
	ok($n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded'), 'and the source of a snapshot');
});

# The constant is checked after the table has been locked, and before the privileges are.
my $hold = "CREATE RULE r AS ON INSERT TO paxos.log_entry DO SELECT '{1}'::slow[]";
my $holder = blocker($hold, 'paxos.log_entry');
writes($n2, 'the acceptor gets past a lock that is held');
like($holder->answer, qr/57014/, 'its holder is canceled');

my $deaf = blocker("DO \$d\$ BEGIN LOOP BEGIN EXECUTE \$\$$hold\$\$; EXCEPTION WHEN query_canceled THEN END; END LOOP; END \$d\$",
	'paxos.log_entry');
writes($n2, 'and past a session that catches the cancellation');
my $gone = $n1->try(<<"END");
SET statement_timeout = '30s';
DO \$\$ BEGIN WHILE EXISTS (SELECT FROM pg_locks WHERE pid = $deaf->{pid}) LOOP
	PERFORM FROM paxos.log_entry LIMIT 1;
	COMMIT;
END LOOP; END \$\$
END
is($gone->{err}, '', 'which is terminated if it keeps others waiting');

# An index has locks of its own.
my $reader = $n1->session;
$reader->query('BEGIN; SELECT FROM paxos.log_entry WHERE slot = 1');
my $on_index = blocker('CREATE RULE r AS ON INSERT TO paxos.log_entry_pkey DO NOTHING', 'paxos.log_entry_pkey');
writes($n2, 'the acceptor gets past a request for an index');
like($on_index->answer, qr/57014/, 'which is canceled');
$reader->query('ROLLBACK');

# Both locks are older than the one that is canceled here.
$n1->sql('GRANT ALL ON paxos.kv TO app');
my ($admin, $user) = ($n1->session, $n1->session(%app));
$admin->query('BEGIN; LOCK paxos.verification');
$user->query('BEGIN; LOCK paxos.kv');
my @waiting = map { $n1->start_sql("SELECT FROM paxos.$_") } qw(verification kv);
$n1->poll_sql('SELECT count(*) >= 2 FROM pg_locks WHERE NOT granted');
while_queued('paxos.log_entry', undef, sub { }) for 1 .. 2;
is($admin->end, '', 'a superuser may lock internal tables');
is($user->end, '', 'and an ordinary role paxos.kv');
$n1->finish_sql($_) for @waiting;

# The lock on the database, which every login takes.
$n1->sql('CREATE DATABASE other');
my $watcher = $n1->session;
my ($setter, $renamer) = map { $n1->session(%app, database => 'other') } 1 .. 2;
$setter->query(q{BEGIN; ALTER ROLE app IN DATABASE postgres SET work_mem = '1MB'});
$renamer->ask(q{SET lock_timeout = '30s'; ALTER DATABASE postgres RENAME TO mine});
PaxosCluster::poll('a request for the database', sub {
	return $renamer->answered || $watcher->query("SELECT count(*) FROM pg_locks WHERE pid = $renamer->{pid} AND NOT granted") eq '1';
});
writes($n1, 'a login gets past a request for the database');
like($renamer->answer, qr/57014/, 'which is canceled');

done_testing();
