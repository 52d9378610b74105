# What bench/width measures; see there.
use strict;
use warnings;
use Bench qw(synchronous_postgres);
use List::Util qw(max sum0);
use PaxosCluster;
use PaxosWire qw(execute parse sync_point);
use Time::HiRes qw(sleep);

my $SECONDS = $ENV{SECONDS_EACH} // 0.2;
my $PATTERN = $ARGV[0] || '.';
my %LIMIT = (routine => 6, DDL => 12, memory => 6);
my $ONE_WRITE = 'UPDATE by key';

my $conf = "shared_buffers = 256MB\nmax_prepared_transactions = 2\nautovacuum = off\ncheckpoint_timeout = 1h\n";
STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

# ---- cases ---------------------------------------------------------------------------------
#
# A case has a name, a kind, sizes, and these scripts:
#
#   given	sets it up, in an empty schema.  Consecutive cases with the same text and size share the result
#   first	precedes the first step
#   before	precedes each step, and is not measured
#   step	is measured
#   plain	replaces the step on PostgreSQL
#   after	removes what lies outside the schema
#
# Each line of a script is one message.  {n} is the size, and {i} the number of the step.  A line with {k} is sent for each k from 1
# to the size.  Lines that begin with a word of %INTERFACE, below, use other messages than a simple query.

my @CASES;

sub add
{
	my ($kind, $given, $sizes, @named) = @_;
	for my $n (@$sizes)
	{
		push @CASES, map { { kind => $kind, n => $n, given => $given, name => $_->[0], step => $_->[1], @$_[ 2 .. $#$_ ] } } @named;
	}
	return;
}

sub in_transaction { my ($script) = @_; return "BEGIN\n$script\nCOMMIT"; }

# The same case in autocommit, and in a transaction.
sub both_ways
{
	my ($name, $step, @rest) = @_;
	return ([ $name, $step, @rest ], [ "$name, in a transaction", in_transaction($step), @rest ]);
}

my $TABLE = 'CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL DEFAULT 0, v text)';
my $FILL = q{INSERT INTO t SELECT g, 0, 'value' FROM generate_series(1, {n}) g};
my $ROWS = "$TABLE\n$FILL";
my $UPDATE = 'UPDATE t SET n = n + 1 WHERE id = 1';
my $REFILL = "TRUNCATE t\n$FILL";

# Single rows
add(routine => $ROWS, [1],
	both_ways($ONE_WRITE, $UPDATE),
	both_ways('SELECT by key', 'SELECT * FROM t WHERE id = 1'),
	both_ways('INSERT and DELETE', "INSERT INTO t VALUES (2, 0, 'v')\nDELETE FROM t WHERE id = 2"),
	both_ways('INSERT ON CONFLICT', 'INSERT INTO t VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = t.n + 1 RETURNING *'),
	both_ways('prepared UPDATE', 'prepared 1 UPDATE t SET n = n + 1 WHERE id = $1'),
	both_ways('prepared SELECT', 'prepared 1 SELECT * FROM t WHERE id = $1'),
	[ 'savepoint', in_transaction("SAVEPOINT s\n$UPDATE\nROLLBACK TO s\n$UPDATE") ],
	[ 'SERIALIZABLE', "BEGIN ISOLATION LEVEL SERIALIZABLE\nSELECT sum(n) FROM t\n$UPDATE\nCOMMIT" ],
	[ 'two-phase commit', "BEGIN\n$UPDATE\nPREPARE TRANSACTION 'p'\nCOMMIT PREPARED 'p'" ],
	[ 'LOCK TABLE', in_transaction("LOCK t\n$UPDATE") ],
	[ 'advisory lock with a write', in_transaction("SELECT pg_advisory_xact_lock(1)\n$UPDATE") ],
	[ 'NOTIFY with a write', in_transaction("$UPDATE\nNOTIFY c, '{i}'") ],
	[ 'connect and read', 'connect SELECT * FROM t WHERE id = 1' ],
	both_ways('paxos_update_if()', q{SELECT paxos_update_if('t', '{"id": 1}', '{"n +=": 1}', '{}')}, plain => "$UPDATE RETURNING to_jsonb(t)"),
	[ 'paxos_cas()', q{SELECT paxos_cas('t', '{"id": 1}', '{"v": "value"}', '{"n": {i}}')}, plain => "$UPDATE AND v = 'value' RETURNING to_jsonb(t)" ],
	[ 'paxos_kv_put()', q{SELECT paxos_kv_put('k', '{i}')}, plain => 'INSERT INTO t VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = {i}' ]);

# What PostgreSQL does in memory
add(memory => '', [1],
	[ 'advisory lock of a transaction', 'SELECT pg_advisory_xact_lock(1)' ],
	[ 'advisory lock of a session', "SELECT pg_advisory_lock(1)\nSELECT pg_advisory_unlock(1)" ],
	[ 'paxos_lock()', q{SELECT paxos_unlock(paxos_lock('l'))}, plain => 'SELECT pg_advisory_unlock(1) FROM pg_advisory_lock(1)' ]);
add(memory => '', [ 1, 1000 ], [ 'NOTIFY', q{SELECT count(pg_notify('c', g::text)) FROM generate_series(1, {n}) g} ]);

# Many rows
add(routine => $ROWS, [ 100, 10_000 ],
	[ 'scan', 'SELECT sum(n) FROM t' ],
	[ 'UPDATE of all rows', 'UPDATE t SET n = n + 1' ],
	[ 'SELECT FOR UPDATE', in_transaction('SELECT count(*) FROM (SELECT FROM t FOR UPDATE) l' . "\n$UPDATE") ],
	[ 'MERGE', 'MERGE INTO t USING generate_series(1, {n}) g ON id = g WHEN MATCHED THEN UPDATE SET n = n + 1' ],
	[ 'COPY TO', 'COPY t TO STDOUT' ],
	[ 'DELETE of all rows', 'DELETE FROM t', before => $REFILL ],
	[ 'INSERT SELECT', $FILL, before => 'TRUNCATE t' ],
	[ 'COPY FROM', 'copy {n} t (id)', before => 'TRUNCATE t' ],
	[ 'COPY after TRUNCATE', in_transaction("TRUNCATE t\ncopy {n} t (id)") ]);
add(routine => "CREATE TABLE t (id int, n int, v text)\n$FILL", [ 100, 10_000 ],
	[ 'no key: UPDATE of one row', $UPDATE ],
	[ 'no key: UPDATE of all rows', 'UPDATE t SET n = n + 1', before => $REFILL ],
	[ 'no key: DELETE of all rows', 'DELETE FROM t', before => $REFILL ],
	[ 'no key: INSERT', $FILL, before => 'TRUNCATE t' ]);
add(routine => "$ROWS\nCREATE TABLE c (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE)\nCREATE INDEX ON c (t)", [ 1, 1000 ],
	[ 'foreign key: INSERT', 'INSERT INTO c SELECT {i} * {n} + g, g FROM generate_series(1, {n}) g' ],
	[ 'foreign key: ON DELETE CASCADE', 'DELETE FROM t', before => "TRUNCATE t, c\n$FILL\nINSERT INTO c SELECT id, id FROM t" ]);
add(routine => "$ROWS\nCREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN FOR k IN 1 .. {n} LOOP UPDATE t SET n = n + 1 WHERE id = k; END LOOP; END'",
	[ 1, 1000 ], [ 'CALL with a loop', 'CALL p()' ]);
add(routine => "$ROWS\nCREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v = now(); RETURN NEW; END'\n"
	  . 'CREATE TRIGGER f BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f()',
	[ 1, 1000 ], [ 'trigger', 'UPDATE t SET n = n + 1 WHERE id <= {n}' ]);
add(routine => "$ROWS\ncluster SELECT paxos_record_changes('t', '1 hour')", [ 1, 1000 ], [ 'change feed', 'UPDATE t SET n = n + 1 WHERE id <= {n}' ]);
add(routine => 'CREATE TABLE t (id bigserial PRIMARY KEY, n int)', [ 1, 1000 ],
	[ 'sequence: serial column', 'INSERT INTO t (n) SELECT generate_series(1, {n})' ]);
add(memory => 'CREATE SEQUENCE s', [ 1, 1000 ], [ 'sequence: nextval()', q{SELECT max(nextval('s')) FROM generate_series(1, {n})} ]);

# Large values and wide rows
my $JSONB = '(SELECT jsonb_object_agg(g, md5(g::text)) FROM generate_series(1, {n} * 25) g)';
add(routine => "CREATE TABLE t (id int PRIMARY KEY, n int, v jsonb)\nINSERT INTO t VALUES (1, 0, $JSONB)", [ 1, 5000 ],
	[ 'counter beside kB of jsonb', $UPDATE ],
	[ 'INSERT of kB of jsonb', q{INSERT INTO t SELECT {i} + 1, 0, v || '{"i": {i}}' FROM t WHERE id = 1} ]);
add(routine => 'CREATE TABLE t (id int PRIMARY KEY, v int[], w text[])', [ 10, 10_000 ],
	[ 'INSERT of arrays', 'INSERT INTO t SELECT {i}, array_agg(g), array_agg(g::text) FROM generate_series(1, {n}) g' ]);
add(routine => 'CREATE TABLE t (id int PRIMARY KEY' . join('', map { ", c$_ int DEFAULT $_" } 1 .. 200) . ")\nINSERT INTO t SELECT generate_series(1, {n})",
	[ 1, 1000 ],
	[ '200 columns: UPDATE', 'UPDATE t SET c1 = c1 + 1 WHERE id <= {n}' ],
	[ '200 columns: INSERT', 'INSERT INTO t SELECT {i} * {n} + generate_series(1, {n})' ]);
add(routine => '', [ 1, 1000 ],
	[ 'large object of kB', "SELECT lo_from_bytea(7, convert_to(string_agg(md5(g::text), ''), 'UTF8')) FROM generate_series(1, {n} * 32) g\nSELECT lo_unlink(7)" ]);

# Large schemas
my $TABLES = in_transaction('CREATE TABLE t{k} (id int PRIMARY KEY, n int)');
for my $n (50, 500)
{
	add(memory => $TABLES, [$n], [ 'a second of nothing, with tables', 'sleep 1' ]);
	add(routine => $TABLES, [$n],
		[ 'UPDATE, with tables', 'INSERT INTO t1 VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = t1.n + 1' ],
		[ 'join of two, with tables', 'SELECT * FROM t1 JOIN t2 USING (id)' ],
		[ 'UNION of all tables', join ' UNION ALL ', map { "TABLE t$_" } 1 .. $n ]);
	add(DDL => $TABLES, [$n],
		[ 'CREATE and DROP TABLE, with tables', "$TABLE\nDROP TABLE t" ],
		[ 'GRANT ON ALL TABLES', "GRANT SELECT ON ALL TABLES IN SCHEMA w TO PUBLIC\nREVOKE SELECT ON ALL TABLES IN SCHEMA w FROM PUBLIC" ]);
}
my $VIEWS = "$TABLE\nCREATE TABLE u (id int PRIMARY KEY)\n" . in_transaction(<<'SQL' =~ s/\n\z//r);
CREATE VIEW v{k} AS SELECT id FROM u WHERE id = {k}
CREATE FUNCTION f{k}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE TRIGGER g{k} BEFORE UPDATE ON u FOR EACH ROW EXECUTE FUNCTION f{k}()
SQL
add(DDL => $VIEWS, [200],
	both_ways('ADD and DROP COLUMN, with views', "ALTER TABLE t ADD c int\nALTER TABLE t DROP c"),
	[ 'CREATE and DROP VIEW, with views', "CREATE VIEW v AS TABLE t\nDROP VIEW v" ],
	[ 'REPLACE FUNCTION, with views', q{CREATE OR REPLACE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT {i}'} ]);
my $PARTITIONS = in_transaction("$TABLE PARTITION BY LIST (id)\nCREATE TABLE t{k} PARTITION OF t FOR VALUES IN ({k})") . "\n$FILL";
for my $n (10, 100)
{
	add(routine => $PARTITIONS, [$n], [ 'partitions: UPDATE by key', $UPDATE ], [ 'partitions: UPDATE of all', 'UPDATE t SET n = n + 1' ]);
	add(DDL => $PARTITIONS, [$n],
		[ 'partitions: DETACH and ATTACH', "ALTER TABLE t DETACH PARTITION t1\nALTER TABLE t ATTACH PARTITION t1 FOR VALUES IN (1)" ],
		[ 'partitions: CREATE and DROP one', "CREATE TABLE t0 PARTITION OF t FOR VALUES IN (0)\nDROP TABLE t0" ],
		[ 'partitions: CREATE and DROP INDEX', "CREATE INDEX i ON t (n)\nDROP INDEX i" ]);
}

# DDL
add(DDL => $ROWS, [1],
	[ 'TRUNCATE', 'TRUNCATE t' ],
	both_ways('CREATE TABLE', 'CREATE TABLE t{i} (id int PRIMARY KEY, n int NOT NULL DEFAULT 0, v text)'),
	[ 'CREATE TABLE with serial and foreign key', 'CREATE TABLE t{i} (id serial PRIMARY KEY, t int REFERENCES t)' ],
	[ 'DROP TABLE', 'DROP TABLE d', before => 'CREATE TABLE d (id int PRIMARY KEY, v text)' ],
	[ 'temporary table', "CREATE TEMPORARY TABLE d (id int PRIMARY KEY)\nDROP TABLE d" ]);
add(DDL => "$ROWS\nCREATE TABLE c (id int PRIMARY KEY, t int)\nINSERT INTO c SELECT id, id FROM t", [ 1, 10_000 ],
	both_ways('ADD COLUMN', 'ALTER TABLE a ADD COLUMN c int DEFAULT 0', before => "DROP TABLE IF EXISTS a\nCREATE TABLE a AS TABLE t\nALTER TABLE a ADD PRIMARY KEY (id)"),
	[ 'ALTER COLUMN TYPE', "ALTER TABLE t ALTER n TYPE bigint\nALTER TABLE t ALTER n TYPE int" ],
	[ 'RENAME COLUMN', "ALTER TABLE t RENAME v TO w\nALTER TABLE t RENAME w TO v" ],
	[ 'ADD and DROP CHECK', "ALTER TABLE t ADD CONSTRAINT k CHECK (n >= 0)\nALTER TABLE t DROP CONSTRAINT k" ],
	[ 'ADD and DROP FOREIGN KEY', "ALTER TABLE c ADD CONSTRAINT k FOREIGN KEY (t) REFERENCES t\nALTER TABLE c DROP CONSTRAINT k" ],
	[ 'CREATE and DROP INDEX', "CREATE INDEX i ON t (v)\nDROP INDEX i" ],
	[ 'CREATE INDEX CONCURRENTLY', "CREATE INDEX CONCURRENTLY i ON t (v)\nDROP INDEX i" ],
	[ 'materialized view', "CREATE MATERIALIZED VIEW m AS TABLE t\nREFRESH MATERIALIZED VIEW m\nDROP MATERIALIZED VIEW m" ],
	[ 'ANALYZE', 'ANALYZE t' ],
	[ 'restore of a table', in_transaction("CREATE TABLE r{i} (id int, v text)\ncopy {n} r{i} (id)\nALTER TABLE r{i} ADD PRIMARY KEY (id)") ]);
my %OBJECTS = (
	views => 'CREATE VIEW v{i}_{k} AS SELECT id, v FROM t WHERE n = {k}',
	functions => q{CREATE FUNCTION f{i}_{k}(a int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN a + {k}; END'},
	comments => q{COMMENT ON TABLE t IS '{i} {k}'},
	types => q{CREATE TYPE e{i}_{k} AS ENUM ('a', 'b')},
	sequences => 'CREATE SEQUENCE s{i}_{k}',
	tables => "CREATE TABLE t{i}_{k} (id int PRIMARY KEY, v text)\nCREATE INDEX ON t{i}_{k} (v)");
for my $objects (sort keys %OBJECTS)
{
	add(DDL => "$TABLE -- $objects", [1], [ "$objects in autocommit", $OBJECTS{$objects} ]);
	add(DDL => "$TABLE -- $objects", [ 1, 100 ], [ "migration with $objects", in_transaction($OBJECTS{$objects}) ]);
}
add(DDL => $TABLE, [1],
	both_ways('roles: CREATE and DROP', "CREATE ROLE r\nDROP ROLE r"),
	[ 'roles: ALTER', 'ALTER ROLE r CONNECTION LIMIT {i}', first => 'CREATE ROLE r', after => 'DROP ROLE r' ],
	[ 'roles: membership', "GRANT r TO s\nREVOKE r FROM s", first => "CREATE ROLE r\nCREATE ROLE s", after => 'DROP ROLE r, s' ],
	[ 'GRANT and REVOKE', "GRANT SELECT ON t TO PUBLIC\nREVOKE SELECT ON t FROM PUBLIC" ]);

# ---- the client ----------------------------------------------------------------------------

sub connect_to { my ($node) = @_; return PaxosWire->new($node, search_path => 'w, public', client_min_messages => 'error'); }

sub copy_in
{
	my ($system, $n, $target) = @_;
	my @messages = ([ Q => "COPY $target FROM STDIN\0" ], [ d => join '', map { "$_\n" } 1 .. $n ], [ c => '' ]);
	$system->{client}->say(map { PaxosWire::message(@$_) } @messages);
	return $system->{client}->until_ready;
}

sub execute_prepared
{
	my ($system, $value, $sql) = @_;
	my $name = unpack '%32N*', $sql;
	my $bind = PaxosWire::message('B', pack 'Z* Z* n n N/a n', '', $name, 0, 1, $value, 0);
	$system->{client}->say($system->{prepared}{$name}++ ? () : parse($sql, $name), $bind, execute(), sync_point());
	return $system->{client}->until_ready;
}

# Each gets the system and the rest of the line, and returns the server's answer.
my %INTERFACE = (
	copy => sub { copy_in($_[0], split ' ', $_[1], 2) },
	prepared => sub { execute_prepared($_[0], split ' ', $_[1], 2) },
	connect => sub { connect_to($_[0]{servers}[0])->simple($_[1]) },
	cluster => sub { $_[0]{is_cluster} ? $_[0]{client}->simple($_[1]) : () },
	sleep => sub { sleep $_[1]; () });

sub run_script
{
	my ($system, $script, $n, $i) = @_;
	for my $pattern (split /\n/, ($script // '') =~ s/\{n\}/$n/gr =~ s/\{i\}/$i/gr)
	{
		for my $line ($pattern =~ /\{k\}/ ? map { $pattern =~ s/\{k\}/$_/gr } 1 .. $n : $pattern)
		{
			my @answer = $line =~ /^([a-z]+) (.*)/ ? $INTERFACE{$1}->($system, $2) : $system->{client}->simple($line);
			die "$line: ", $system->{client}{error} // "@answer", "\n" if grep { /^(?:ERROR|closed)/ } @answer;
		}
	}
	return;
}

sub value_of { my ($connection, $sql) = @_; return (map { /^row (.*)/ } $connection->simple($sql))[0] // die "$sql: $connection->{error}\n"; }

# ---- systems: the first server has the client ----------------------------------------------

sub system_of
{
	my ($c, @servers) = @_;
	return { cluster => $c, servers => \@servers, client => connect_to($servers[0]), onlookers => [ map { connect_to($_) } @servers ] };
}

sub postgres
{
	my $system = system_of(synchronous_postgres(2, $conf));
	my ($primary, @standbys) = @{ $system->{onlookers} };
	$system->{settle} = sub {
		my $lsn = value_of($primary, 'SELECT pg_current_wal_flush_lsn()');
		for my $standby (@standbys)
		{
			PaxosCluster::poll('a standby has replayed', sub { value_of($standby, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' });
		}
	};
	return $system;
}

sub cluster
{
	my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, conf => "$conf\npaxos.statement_timeout = 10min\n");
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	my $leader = $c->await_followers;
	my $system = system_of($c, reverse $leader, grep { $_ != $leader } $c->nodes);
	my @onlookers = @{ $system->{onlookers} };
	$system->{is_cluster} = 1;
	$system->{settle} = sub {
		my $slot = value_of($onlookers[0], 'SELECT applied FROM paxos.status');
		for my $node (@onlookers[ 1, 2 ])
		{
			PaxosCluster::poll('a node has applied', sub { value_of($node, "SELECT applied >= $slot FROM paxos.status") eq 't' });
		}
	};
	return $system;
}

# ---- measuring -----------------------------------------------------------------------------

my $LAST_WORDS = "$ENV{PAXOS_WORK}/last_words";

# Nanoseconds for which each process of the system has run, by its id, including those that have ended.
sub nanoseconds
{
	my ($system) = @_;
	my %postmasters = map { $_->{pid} => 1 } @{ $system->{servers} };
	my %ns = map { $_ => (split ' ', PaxosCluster::slurp_line("/proc/$_/schedstat"))[0] // 0 } map { $_->pids } @{ $system->{servers} };
	for (split /\n/, PaxosCluster::Node::slurp($LAST_WORDS))
	{
		my ($parent, $pid, $ran) = split;
		$ns{$pid} = $ran if $postmasters{$parent};
	}
	delete @ns{ map { $_->{pid} } @{ $system->{onlookers} } };
	return \%ns;
}

# Adds to %$ms what the code costs: all processes, the client's backend, and the apply workers.
sub charge
{
	my ($system, $ms, $code) = @_;
	$system->{settle}->();
	my $before = nanoseconds($system);
	tell_perf($system, 'enable');
	$code->();
	$system->{settle}->();
	tell_perf($system, 'disable');
	my $after = nanoseconds($system);
	for my $pid (keys %$after)
	{
		my $spent = ($after->{$pid} - ($before->{$pid} // 0)) / 1e6;
		$ms->{all} += $spent;
		$ms->{session} += $spent if $pid == $system->{client}{pid};
		$ms->{apply} += $spent if PaxosCluster::slurp_line("/proc/$pid/cmdline") =~ /paxos learner/;
	}
	return;
}

sub set_up
{
	my ($system, $case) = @_;
	my $given = "$case->{n} $case->{given}";
	return if ($system->{given} // '') eq $given;
	run_script($system, "DROP SCHEMA IF EXISTS w CASCADE\nCREATE SCHEMA w\n$case->{given}", $case->{n}, 0);
	$_->simple('VACUUM') for $system->{is_cluster} ? @{ $system->{onlookers} } : $system->{onlookers}[0];
	@$system{qw(given step)} = ($given, 0);
	return;
}

sub tell_perf
{
	my ($system, $word) = @_;
	return if !$ENV{PERF_CONTROL} || !$system->{is_cluster};
	open my $fifo, '>', $ENV{PERF_CONTROL} or die "$ENV{PERF_CONTROL}: $!\n";
	print {$fifo} "$word\n";
	close $fifo;
	return;
}

# Milliseconds for one step, and the number of steps.  Without a number, they are repeated for $SECONDS.
sub measure
{
	my ($system, $case, $wanted) = @_;
	my $script = !$system->{is_cluster} && $case->{plain} || $case->{step};
	my $before = sub { run_script($system, $case->{before}, $case->{n}, 0) };
	my $step = sub { run_script($system, $script, $case->{n}, ++$system->{step}) };
	my %ms = (all => 0, session => 0, apply => 0);
	my $steps = 0;

	set_up($system, $case);
	run_script($system, $case->{first}, $case->{n}, 0);
	$_->() for $before, $step;    # fills the caches
	my $end = PaxosCluster::now() + $SECONDS;
	my $done = sub { $wanted ? $steps >= $wanted : $steps > 0 && PaxosCluster::now() >= $end };
	until ($done->())
	{
		$before->();
		charge($system, \%ms, sub { do { $step->(); $steps++ } until $case->{before} || $done->() });
	}
	run_script($system, $case->{after}, $case->{n}, 0);
	return { steps => $steps, map { $_ => $ms{$_} / $steps } keys %ms };
}

sub is_wanted { my ($case) = @_; return "$case->{name} $case->{n}" =~ $PATTERN; }

my @wanted = grep { is_wanted($_) } @CASES or die "no case matches $PATTERN\n";
unshift @wanted, $CASES[0] if $wanted[0] != $CASES[0] && grep { $_->{kind} eq 'memory' } @wanted;

open my $last_words, '>', $LAST_WORDS or die "$LAST_WORDS: $!\n";
close $last_words;
my ($postgres, $cluster) = do {
	local @ENV{qw(LD_PRELOAD BENCH_LAST_WORDS)} = ("$ENV{PAXOS_WORK}/last_words.so", $LAST_WORDS);
	(postgres(), cluster());
};

my $one_write_ms;
for my $case (@wanted)
{
	local $ENV{PERF_CONTROL} = is_wanted($case) ? $ENV{PERF_CONTROL} : q{};
	$case->{ours} = measure($cluster, $case);
	$case->{theirs} = measure($postgres, $case, $case->{ours}{steps})->{all};
	$one_write_ms = $case->{theirs} if $case->{name} eq $ONE_WRITE;
	$case->{ratio} = $case->{ours}{all} / max($case->{theirs}, $case->{kind} eq 'memory' ? $one_write_ms : 0);
	$case->{over} = $case->{ratio} > $LIMIT{ $case->{kind} };
	printf STDERR "%6.1f  %s %d\n", @$case{qw(ratio name n)};
}

print "| ratio | case | size | kind | PostgreSQL, ms | cluster, ms | of that, session | apply workers |\n",
  "| ---: | --- | ---: | --- | ---: | ---: | ---: | ---: |\n";
for my $case (sort { $b->{ratio} <=> $a->{ratio} } @wanted)
{
	printf "| %s | %s | %d | %s | %.2f | %.2f | %.2f | %.2f |\n", sprintf($case->{over} ? '**%.1f**' : '%.1f', $case->{ratio}),
	  @$case{qw(name n kind theirs)}, @{ $case->{ours} }{qw(all session apply)};
}
printf "\n%d of %d cases exceed their limit.\n", sum0(map { $_->{over} ? 1 : 0 } @wanted), scalar @wanted;
