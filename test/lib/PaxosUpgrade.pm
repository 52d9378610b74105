
=pod

=head1 NAME

PaxosUpgrade - upgrades a replicated database of an earlier release to this build, and tests that its rows, sequences, roles,
leases, locks, change feed, extensions, large objects and subscriptions stay.  upgrade_node_by_node() and upgrade_all_at_once() take the
programs of that release, and its protocol version.  The other functions are their steps.

=cut

package PaxosUpgrade;

use strict;
use warnings;
use Exporter 'import';
use PaxosCluster;
use PaxosJournal 'await_journal';
use PaxosSchema;
use Test::More;

our @EXPORT_OK = qw(upgrade_node_by_node upgrade_all_at_once store start_tpcb await_commits crash_with_journal check_constraints check_upgraded);

# Every call of tpcb() updates the one branch.  It also writes back a balance that it has read, which needs the row lock.
my $STORED = <<'SQL';
CREATE ROLE clerk LOGIN;
ALTER ROLE clerk SET work_mem = '5MB';
CREATE TABLE branch (id int PRIMARY KEY, balance int NOT NULL DEFAULT 0);
CREATE TABLE teller (LIKE branch INCLUDING ALL);
CREATE TABLE account (LIKE branch INCLUDING ALL);
CREATE TABLE load_rows (id bigserial PRIMARY KEY, client int, op int, account int REFERENCES account, delta int);
INSERT INTO branch VALUES (0);
INSERT INTO teller SELECT generate_series(0, 1);
INSERT INTO account SELECT generate_series(0, 99);
CREATE FUNCTION tpcb(client int, op int) RETURNS bool LANGUAGE plpgsql AS $$
DECLARE
	seen int;
BEGIN
	UPDATE account SET balance = balance + op WHERE id = op % 100;
	SELECT balance INTO seen FROM teller WHERE id = op % 2 FOR UPDATE;
	UPDATE teller SET balance = seen + op WHERE id = op % 2;
	UPDATE branch SET balance = balance + op;
	INSERT INTO load_rows VALUES (DEFAULT, client, op, op % 100, op);
	RETURN true;
END$$;
CREATE SCHEMA shop AUTHORIZATION clerk;
CREATE TYPE shop.state AS ENUM ('new', 'paid');
CREATE DOMAIN shop.amount AS numeric CHECK (VALUE >= 0);
CREATE TABLE shop.invoice (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, state shop.state DEFAULT 'new', total shop.amount);
GRANT SELECT ON shop.invoice TO clerk;
ALTER TABLE shop.invoice ENABLE ROW LEVEL SECURITY;
CREATE POLICY paid ON shop.invoice USING (state = 'paid');
SELECT paxos_record_changes('shop.invoice', '1 day');
INSERT INTO paxos.subscription SELECT 'mirror', since FROM paxos.changes_kept WHERE tbl = 'shop.invoice'::regclass;
INSERT INTO shop.invoice (total) VALUES (10), (20), (30);
BEGIN; UPDATE shop.invoice SET state = 'paid' WHERE total = 20; NOTIFY paid; COMMIT;
CREATE INDEX CONCURRENTLY ON shop.invoice (total);
CREATE MATERIALIZED VIEW shop.revenue AS SELECT sum(total) FROM shop.invoice;
CREATE TABLE event (day int, what text) PARTITION BY RANGE (day);
CREATE TABLE event_any PARTITION OF event DEFAULT;
INSERT INTO event SELECT g, repeat(md5(g::text), 30) FROM generate_series(1, 1500) g;
BEGIN; ALTER TABLE event ADD weight int DEFAULT 2; DELETE FROM event WHERE day = 1; COMMIT;
CREATE TABLE journaled (mark text);
CREATE SEQUENCE counter;
SELECT setval('counter', 1000);
SELECT paxos_kv_put('color', '"blue"');
CREATE TABLE worker (session bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE);
SELECT paxos_session_open('1 day') AS lease \gset
INSERT INTO worker VALUES (:lease);
SELECT paxos_lock('job', session => :lease);
SQL

# Version 1.3 is the first to replicate these.  Each call of tpcb() then also appends a byte to a large object.
my $STORED_SINCE_1_3 = <<'SQL';
CREATE EXTENSION citext;
CREATE TABLE customer (name citext PRIMARY KEY, photo oid);
INSERT INTO customer VALUES ('Ada', lo_from_bytea(0, repeat('photo', 3000)::bytea));
SELECT lo_create(77000);
CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	PERFORM lo_put(77000, length(lo_get(77000)), 'x');
	RETURN NULL;
END$$;
CREATE TRIGGER tally AFTER INSERT ON load_rows FOR EACH ROW EXECUTE FUNCTION tally();
SQL

# What the writers leave alone.
my $CONTENTS = <<'SQL';
SELECT xmin, * FROM shop.invoice ORDER BY id;
TABLE shop.revenue;
SELECT count(*), md5(string_agg(e::text, ',' ORDER BY day)) FROM event e;
SELECT rolcanlogin, rolconfig FROM pg_roles WHERE rolname = 'clerk';
SELECT key, value, version, created, changed FROM paxos.kv JOIN (SELECT key, version, created, changed FROM paxos.kv_versions) v USING (key);
SELECT session, token FROM paxos.locks WHERE name = 'job';
SELECT c.position, c.op, c.old, c.new FROM paxos.subscription s, paxos_changes('shop.invoice', s.position) c WHERE c.op <> 'P';
SET ROLE clerk;
TABLE shop.invoice;
SQL

sub store
{
	my ($c, $protocol) = @_;
	$c->node(1)->sql($STORED);
	$c->{contents} = $CONTENTS;
	if ($protocol >= 5)
	{
		$c->node(1)->sql($STORED_SINCE_1_3);
		$c->{contents} = "SELECT name, md5(lo_get(photo)) FROM customer WHERE name = 'ADA';\n$CONTENTS";
		$c->{tallies} = 1;
	}
	return $c->node(1)->sql($c->{contents});
}

# Returns the publisher, and a function that stops its writer and tests that all nodes have its rows.
sub subscribe
{
	my ($c, $n) = @_;
	my $publisher = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nshared_preload_libraries = ''");
	my $p = $publisher->node(1);
	$_->sql('CREATE TABLE reading (n int)') for $p, $n;
	$p->sql('CREATE PUBLICATION p FOR TABLE reading');
	$n->sql('CREATE SUBSCRIPTION s CONNECTION $$' . $p->conninfo . '$$ PUBLICATION p');
	$n->poll_sql('SELECT srsubstate FROM pg_subscription_rel', 'r');
	my $load = $publisher->start_load(statement => 'INSERT INTO reading SELECT $1::int + $2::int FROM pg_sleep(0.05) RETURNING true');
	return $p, sub {
		$n->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL);
		$n->sql('SELECT paxos_replicate_database()');
		$publisher->finish_load($load);
		$p->sql('INSERT INTO reading VALUES (-1)');
		$n->poll_sql('SELECT min(n) FROM reading', -1);
		my $rows = 'SELECT count(*), sum(n) FROM reading';
		is($_->sql_after_barrier($rows), $p->sql($rows), "node $_->{number} has each row of the publisher once") for $c->nodes;
	};
}

# The subscription moves to a node of this build, and finds many transactions waiting.  It commits them in groups.
sub apply_backlog
{
	my ($publisher, $n) = @_;
	my $rows = 'SELECT count(*) FROM reading';
	$n->sql('ALTER SUBSCRIPTION s DISABLE');
	$publisher->poll_sql('SELECT count(*) FROM pg_replication_slots WHERE active', 0);
	my $published = $publisher->sql("INSERT INTO reading VALUES (0);\n" x 300 . $rows);
	$n->sql('ALTER SUBSCRIPTION s ENABLE');
	$n->poll_sql("SELECT ($rows) >= $published");
	is($n->sql('SELECT count(received_lsn) FROM pg_stat_subscription'), 1, "node $n->{number} applies a backlog beside the previous release");
	return;
}

sub old_cluster
{
	my ($bindir, $protocol) = @_;
	my $c = PaxosCluster->new(nodes => 3, builds => [ ($bindir) x 3 ], conf => 'wal_retrieve_retry_interval = 200ms');
	$_->poll_sql('SELECT protocol_version, protocol_speaks FROM paxos.status', "$protocol|$protocol") for $c->nodes;
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	$c->await_equal;
	return $c;
}

sub start_tpcb
{
	my ($c) = @_;
	return $c->start_load(statement => 'SELECT tpcb($1::int, $2::int)', nodes => [ $c->alive ]);
}

# Waits until the client of each running node has committed a few more transactions.
sub await_commits
{
	my ($c, $load) = @_;
	my $since = PaxosCluster::now();
	for my $client (map { $_->id - 1 } $c->alive)
	{
		PaxosCluster::poll("client $client commits",
			sub { 5 <= grep { $_->[0] == $client && $_->[2] eq 'A' && $_->[3] > $since } @{ $c->load_records($load) } });
	}
	return;
}

# The files of a stopped server that contain this text.  Those in pg_dynshmem are memory.
sub files_with
{
	my ($node, $text) = @_;
	open my $grep, '-|', 'grep', '-rlF', '--exclude-dir=pg_dynshmem', $text, $node->datadir or die "grep: $!\n";
	my @files = <$grep>;
	close $grep or $? >> 8 == 1 or die "grep has failed\n";
	return @files;
}

# Kills the follower under writers, and stops the leader.  Returns the acknowledged marks of each database.
sub write_until_crash
{
	my ($c, $leader, $follower, $attempt, @databases) = @_;
	my (%load, %marks);
	for my $database (@databases)
	{
		local $c->{database} = $database;

		# The databases of a server can have different leaders.
		PaxosCluster::poll("node $leader->{number} leads $database", sub {
			return 1 if $leader->sql('SELECT role FROM paxos.status') eq 'leader';
			$follower->try("SELECT paxos_transfer_leadership('node$leader->{number}')");
			return 0;
		});
		await_journal($follower);
	}

	# A learner would apply the writes.
	PaxosCluster::stand_still(split /\n/, $follower->worker_pid('learner'));
	for my $database (@databases)
	{
		local $c->{database} = $database;
		$load{$database} = $c->start_load(nodes => [$leader],
			statement => "INSERT INTO journaled VALUES (format('<$database %s %s>', \$1::int + $attempt, \$2::int)) RETURNING true");
	}
	$c->await_acknowledged($_, 10) for values %load;
	$follower->kill9;
	$leader->stop;
	for my $database (@databases)
	{
		$marks{$database} = [ map { "<$database $attempt $_->[1]>" } grep { $_->[2] eq 'A' } @{ $c->finish_load($load{$database}) } ];
	}
	return \%marks;
}

# One of three nodes is down.  Stops the others so that the follower has the last acknowledged write to each database's table
# "journaled" in no file but a journal.  Returns the follower, the leader, and a function that tests that a node has all these writes.
# While that leader stays down, they can only come from the journal.
sub crash_with_journal
{
	my ($c, @databases) = @_;
	for my $attempt (1 .. 30)
	{
		my $leader = $c->await_followers;
		my ($follower) = grep { $_ != $leader } $c->alive;
		my $marks = write_until_crash($c, $leader, $follower, $attempt, @databases);

		# The journal moves to the log table several times a second, and may just have done so.
		if (grep { join('', files_with($follower, $_->[-1])) !~ m{\A.*/pg_wal/paxos_ext\.journal\.\d+\n\z} } values %$marks)
		{
			$_->start for $leader, $follower;
			next;
		}
		return $follower, $leader, sub {
			my ($node) = @_;
			for my $database (@databases)
			{
				my %there = map { $_ => 1 } split /\n/, $node->sql_after_barrier('TABLE journaled', database => $database);
				is(join(' ', grep { !$there{$_} } @{ $marks->{$database} }), '', "$database: no write is lost that only a journal had");
			}
		};
	}
	die "no crash has left a write in the journal alone\n";
}

# Row locks, advisory locks, an ordered sequence, calls and DDL work from each node to all others.
my $tables = 0;

sub act_as_one
{
	my ($c, $name) = @_;
	my (@rivals, @numbers, @definitions, @calls);
	for my $n ($c->nodes)
	{
		my $t = 't' . ++$tables;
		my @others = grep { $_ != $n } $c->nodes;
		$n->sql(<<"SQL");
CREATE TABLE $t (id serial PRIMARY KEY, a int, b int DEFAULT 2, ab int GENERATED ALWAYS AS (a * b) STORED, bb int GENERATED ALWAYS AS (b * b) STORED);
INSERT INTO $t (a) SELECT 0 FROM generate_series(1, 301);
SQL
		$n->sql("ALTER TABLE load_rows ADD of_$t int DEFAULT $tables; GRANT SELECT ON $t TO clerk; REVOKE SELECT ON $t FROM clerk");
		my $holder = $n->session;
		$holder->query("BEGIN; SELECT pg_advisory_xact_lock($tables); SELECT FROM $t WHERE id <= 300 FOR UPDATE");
		push @rivals, map { $_->try("SELECT pg_try_advisory_xact_lock($tables), id FROM (SELECT id FROM $t FOR UPDATE SKIP LOCKED) free; SELECT FROM $t FOR UPDATE NOWAIT") } @others;

		# The holder stays connected, so only its commit can release the lock.
		$holder->query("UPDATE $t SET a = 1 WHERE id = 1; COMMIT");
		push @calls, map { $_->sql(qq{SELECT pg_advisory_xact_lock($tables); SELECT applied FROM paxos_update_if('$t', '{"id": 1}', '{"a +=": 1}', '{"a >": 0}')}) } @others;
		$holder->close;
		push @calls, $n->sql(qq{SELECT applied FROM paxos_cas('$t', '{"id": 1}', '{"a": 3}', '{"a": 4}')});
		push @calls, map { $_->sql("SELECT ab, bb FROM $t WHERE id = 1") } $c->nodes;
		push @definitions, map { $_->try("SELECT DISTINCT of_$t = $tables FROM load_rows; SET ROLE clerk; TABLE $t") } $c->nodes;
		push @numbers, $n->sql(q{SELECT nextval('counter')});
	}
	is_deeply([ map { "$_->{out} $_->{sqlstate}" } @rivals ], [ ('f|301 55P03') x 6 ], "$name: an advisory lock and 300 row locks hold on the other nodes");
	is_deeply(\@calls, [ (("\nt") x 2, 't', ('8|4') x 3) x 3 ], "$name: the commit releases them, and calls compute generated columns on all nodes");
	is_deeply([ map { "$_->{out} $_->{sqlstate}" } @definitions ], [ ('t 42501') x 9 ], "$name: a new column and a REVOKE reach all nodes");
	unshift @numbers, $c->{last_number} // 1000;
	ok(!(grep { $numbers[$_] <= $numbers[ $_ - 1 ] } 1 .. 3), "$name: the sequence ascends") or diag("@numbers");
	$c->{last_number} = $numbers[-1];
	return;
}

sub check_upgraded
{
	my ($c, $name, $contents, $records) = @_;
	my $n = $c->node(1);
	$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL) for $c->nodes;
	is($n->sql('SELECT DISTINCT extension_version FROM paxos.cluster'), $PaxosCluster::EXTENSION, "$name: all nodes have the new script");
	is($c->same_everywhere($c->{contents}, "$name: the nodes are equal"), $contents, '... and have what the release has stored');

	$c->check_inserts($records, $name);
	is(scalar(grep { $_->[5] && $_->[5] =~ /^23505/ } @$records), 0, "$name: no number was drawn twice");
	my ($twice, $delta, @balances) = split /\|/, $c->same_everywhere(
		'SELECT count(*) - count(DISTINCT (client, op)), sum(delta), (SELECT sum(balance) FROM account), (SELECT sum(balance) FROM teller),
			(SELECT balance FROM branch) FROM load_rows', "$name: the balances are equal");
	is("$twice @balances", "0 $delta $delta $delta", '... and count each transaction once');
	is($c->same_everywhere('SELECT length(lo_get(77000))', "$name: the large object is equal"),
		$n->sql('SELECT count(*) FROM load_rows'), '... and has a byte for each transaction') if $c->{tallies};

	act_as_one($c, $name);
	cmp_ok($n->sql('INSERT INTO shop.invoice DEFAULT VALUES RETURNING id'), '>', 3, "$name: an identity column goes on");
	is($n->sql(q{SELECT paxos_holds(token) FROM paxos.locks WHERE name = 'job'}), 't', "$name: the old lease holds its lock");
	$n->sql('SELECT paxos_session_close(' . $n->sql('TABLE worker') . ')');
	ok($n->poll_sql(q{SELECT NOT EXISTS (TABLE worker) AND NOT EXISTS (SELECT FROM paxos.locks WHERE name = 'job')}), '... until it is closed');
	is(join('', map { $_->sql("SELECT alarm FROM $PaxosCluster::OWN_ALARMS") } $c->nodes), '', "$name: no node has an alarm");
	return;
}

# Under TPC-B, with DDL, and with leaders of both versions.
sub upgrade_node_by_node
{
	my ($bindir, $protocol) = @_;
	my $c = old_cluster($bindir, $protocol);
	my ($n1, $n2, $n3) = $c->nodes;
	my $contents = store($c, $protocol);
	my ($publisher, $check_subscription) = subscribe($c, $n2);
	my $load = start_tpcb($c);
	for my $n ($c->nodes)
	{
		await_commits($c, $load);
		if ($n == $n1)
		{
			$n->restart_with($_) for undef, $bindir;
			await_commits($c, $load);
			is($n->sql($c->{contents}), $contents, 'a node can go back until its script is updated');
		}
		$n->restart_with(undef);
		await_commits($c, $load);
		is($n->sql($c->{contents}), $contents, "node $n->{number} serves with the new library and the old script");
		$n->sql('ALTER EXTENSION paxos_ext UPDATE');
		last if $n == $n3;

		for my $leader ($n, $n3)
		{
			PaxosCluster::poll("node $leader->{number} leads", sub {
				$c->await_leader->try("SELECT paxos_transfer_leadership('node$leader->{number}')");
				return $c->await_followers == $leader;
			});
			await_commits($c, $load);
			act_as_one($c, "$n->{number} upgraded, " . ($leader == $n ? 'new' : 'old') . ' leader');
		}
		apply_backlog($publisher, $n);
		is($n->sql('SELECT protocol_version FROM paxos.status'), $protocol, 'the old protocol stays in use');

		# The only node of its version loads a snapshot, which therefore comes from the other version.
		my $alone = $n == $n1 ? $n1 : $n3;
		my $attempts = $alone->sql('SELECT attempts FROM paxos.snapshot_progress');
		$alone->sql('SELECT paxos_resync()');
		PaxosSchema::await_snapshot($alone, $attempts);
		await_commits($c, $load);
		is($alone->sql($c->{contents}), $contents, "node $alone->{number} loads a snapshot of the other version");
	}
	await_commits($c, $load);
	$check_subscription->();
	check_upgraded($c, 'node by node', $contents, $c->finish_load($load));
	PaxosSchema::same_after_snapshot($c);
	$c->stop_all;
	return;
}

# The step of the release notes for NOT NULL constraints, which is due on PostgreSQL 17 and later.
sub check_constraints
{
	my ($c) = @_;
	return if !$c->node(1)->sql('SELECT count(*) FROM paxos.unchecked_not_null');
	$c->node(1)->sql('SELECT paxos_replicate_not_null()');
	$_->poll_sql('SELECT count(*) FROM paxos.unchecked_not_null', 0) for $c->nodes;
	$_->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'constraints unchecked'}, 0) for $c->nodes;
	return;
}

# One node was away, one shuts down, and one crashes with writes that are only in its journal.
sub upgrade_all_at_once
{
	my ($bindir, $protocol) = @_;
	my $c = old_cluster($bindir, $protocol);
	my ($n1, $n2, $n3) = $c->nodes;
	$n3->stop;
	$c->await_followers;
	my $contents = store($c, $protocol);
	my $schema = PaxosSchema::schema_of($n1);
	$c->{last_number} = $n2->sql(q{SELECT nextval('counter')});
	my $load = start_tpcb($c);
	await_commits($c, $load);
	my $records = $c->finish_load($load);
	my ($crashed, $leader, $check_journaled) = crash_with_journal($c, $c->{database});
	$_->run_build(undef) for $c->nodes;
	$_->start for $crashed, $n3;
	$c->await_followers;
	$check_journaled->($n3);
	$leader->start;
	$c->await_followers;

	is($n1->sql('SELECT DISTINCT extension_version FROM paxos.cluster'),
		$protocol < 6 ? $PaxosCluster::EXTENSION : '1.4', 'only a script before 1.4 is updated at the start');
	is($_->sql_after_barrier($c->{contents}), $contents, "node $_->{number} has everything") for $c->nodes;
	is($n3->sql('SELECT state FROM paxos.snapshot_progress'), 'none', '... the last one from the old log');
	$_->sql('ALTER EXTENSION paxos_ext UPDATE') for $c->nodes;
	is_deeply(PaxosSchema::schema_of($n1), $schema, 'the schema is dumped as before');
	check_constraints($c);
	check_upgraded($c, 'all at once', $contents, $records);
	PaxosSchema::same_after_snapshot($c);
	$c->stop_all;
	return;
}

1;
