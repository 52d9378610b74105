# Row versions, lock keys and sequences neither reveal hidden values nor give a hold on other roles' rows.
use strict;
use warnings;
use Math::BigInt;
use PaxosCases;
use PaxosCluster;
use Test::More;
use Time::HiRes qw(time);

# A row version is a digest of the whole row, so it is for roles that can read the whole row (row_version/row_digest.c).
run_case 'xmin of hidden columns', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql($_) for 'CREATE ROLE clerk LOGIN',
	  'CREATE TABLE staff (id int PRIMARY KEY, name text, pin int) USING paxos', q{INSERT INTO staff VALUES (1, 'ada', 735), (2, 'bob', 1)},
	  'CREATE VIEW names AS SELECT id, name, xmin AS version FROM staff',
	  'GRANT SELECT, UPDATE ON names TO clerk', 'GRANT SELECT (id, name, xmin), UPDATE (pin) ON staff TO clerk';
	my $version = $n->sql('SELECT xmin FROM staff WHERE id = 1');

	my sub as_clerk { my ($sql) = @_; return $n->sql($sql, user => 'clerk') }
	my sub refused { my ($sql, $name) = @_; return $n->fails($sql, '42501', qr/HINT: .*paxos\.xmin/, $name, user => 'clerk') }

	refused('SELECT xmin FROM staff', 'SELECT on xmin is not enough');
	refused('SELECT version FROM names', 'nor is SELECT on a view');
	refused('BEGIN; UPDATE staff SET pin = 735 WHERE id = 1 RETURNING xmin; ROLLBACK', 'a guess cannot be tested by writing it');
	refused("UPDATE names SET name = name WHERE id = 1 AND version = '$version'", 'nor in a condition');
	is(as_clerk('SELECT name FROM names WHERE id = 1'), 'ada', "the view's other columns can be read");
	my $xid = q{SET paxos.xmin = 'transaction'; SELECT version FROM names WHERE id = 1};
	is(as_clerk($xid), $n->sql($xid), 'and so can transaction IDs');

	$n->sql('GRANT SELECT (pin) ON staff TO clerk');
	is(as_clerk('SELECT xmin FROM staff WHERE id = 1; SELECT version FROM names WHERE id = 1'), "$version\n$version", 'SELECT on all columns is enough');
	$n->fails('PREPARE p AS SELECT version FROM names; EXECUTE p; SET ROLE pg_read_all_stats; EXECUTE p', '42501', qr/permission denied/, 'a plan keeps no privileges');

	# ---- rows that a policy hides, and a view shows in part
	$n->sql($_) for 'ALTER TABLE staff ENABLE ROW LEVEL SECURITY', 'CREATE POLICY own ON staff USING (id = 1)',
	  'CREATE VIEW own_names WITH (security_invoker) AS SELECT id, xmin AS version FROM staff', 'GRANT SELECT ON own_names TO clerk';
	is(as_clerk('SELECT xmin FROM staff; SELECT version FROM own_names'), "$version\n$version", 'rows that pass the policies have versions');
	refused('SELECT version FROM names WHERE id = 2', 'a view that bypasses the policies shows none');
	refused('SELECT (SELECT version) FROM names WHERE id = 2', 'nor in a subquery');

	# ---- privileges on a partitioned table count for its partitions
	$n->sql($_) for 'CREATE TABLE whole (id int PRIMARY KEY, v text) PARTITION BY RANGE (id) USING paxos', 'CREATE TABLE part PARTITION OF whole DEFAULT',
	  'GRANT ALL ON whole TO clerk';
	$version = as_clerk(q{INSERT INTO whole VALUES (1, 'x') RETURNING xmin});
	is(as_clerk('SELECT xmin FROM whole'), $version, 'a partitioned table has versions');
	is(as_clerk("UPDATE whole SET v = v WHERE id = 1 AND xmin = '$version' RETURNING xmin"), $version, 'also in UPDATE');
	is(as_clerk(q{INSERT INTO whole VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET v = 'x' RETURNING xmin}), $version, 'and with ON CONFLICT');
};

# A query with xmin is searched for uses of a version as a transaction ID (row_version/row_version.c).  That must not keep
# its locks from the learner for good.
run_case 'xmin in long query', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');

	# Each level refers twice to the one below.
	my $query = 'SELECT id AS x, xmin AS v FROM t';
	$query = "SELECT x + x AS x, v FROM ($query OFFSET 0) s" for 1 .. 28;
	my $began = PaxosCluster::now();
	like($n->try("SET statement_timeout = '1s'; SELECT v FROM ($query OFFSET 0) s WHERE x > 0")->{sqlstate},
		qr/^(57014|0*)$/, 'the query succeeds or is canceled');
	cmp_ok(PaxosCluster::now() - $began, '<', 10, 'without delay');

	# The planner stops inlining where the argument makes the condition false.
	$n->sql(<<~'SQL');
	CREATE FUNCTION depth(n int) RETURNS SETOF int STABLE LANGUAGE sql
		AS 'SELECT CASE WHEN n > 0 THEN (SELECT d + 1 FROM depth(n - 1) d) ELSE 0 END';
	CREATE FUNCTION versions() RETURNS SETOF xid STABLE LANGUAGE sql AS 'SELECT xmin FROM t';
	CREATE FUNCTION deep_version(n int) RETURNS SETOF xid STABLE LANGUAGE sql
		AS 'SELECT CASE WHEN n > 0 THEN (SELECT * FROM deep_version(n - 1)) ELSE (SELECT * FROM versions()) END';
	INSERT INTO t VALUES (1);
	SQL
	is($n->try('SELECT * FROM depth(3)')->{out}, 3, 'the search ends in a recursive function');
	is($n->try('SELECT * FROM deep_version(3)')->{out}, $n->sql('SELECT xmin FROM t'), 'and finds xmin there');
};

# Sessions that want the same row queue for a lock that every role sees in pg_locks (src/features/row_locks/queue.c).
# Its number tells nothing about the row's key, and no key of another table has the same.
run_case 'row queue keys', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->await_leader;
	$n->sql($_) for 'CREATE ROLE app LOGIN', map({ "CREATE TABLE $_ (id bigint PRIMARY KEY, n int) USING paxos" } qw(open closed)),
	  'GRANT ALL ON open TO app';
	my ($open, $closed) = map { $n->sql("SELECT table_id FROM paxos.tables WHERE relid = '$_'::regclass") } qw(open closed);
	my $queue = q{FROM pg_locks WHERE locktype = 'advisory' AND objsubid = x'5059'::int};

	use integer;
	my sub rotate { my ($word, $bits) = @_; return $word << $bits | $word >> 64 - $bits & (1 << $bits) - 1; }

	# px_fold(), and the key of table "open" that has the digest of this key of table "closed".
	my ($first, $second, $addend) = map { unpack 'q>', pack 'H*', $_ } qw(87C37B91114253D5 4CF5AD432745937F 52DCE72938495AB5);
	my sub mix { my ($value) = @_; return rotate($value * $first, 31) * $second; }
	my sub fold { my ($digest, $value) = @_; return rotate($digest ^ mix($value), 27) * 5 + $addend; }
	my sub inverse { my ($odd) = @_; my $x = $odd; $x *= 2 - $odd * $x for 1 .. 5; return $x; }
	my sub prefix { my ($table) = @_; return fold(fold(0, $table), 1); }
	my $digest = fold(prefix($closed), 7);
	my $twin = rotate((prefix($open) ^ prefix($closed) ^ mix(7)) * inverse($second), 64 - 31) * inverse($first);
	is(fold(prefix($open), $twin), $digest, 'the test has a key with the same digest');
	$n->sql($_) for 'INSERT INTO closed VALUES (7)', "INSERT INTO open VALUES ($twin)";

	# One session has the row, and another waits for it.
	my sub contend
	{
		my ($table, @user) = @_;
		my $waiting = q{SELECT count(*) FROM pg_locks WHERE NOT granted};
		my $before = $n->sql($waiting);
		my ($has, $wants) = map { $n->session(@user) } 1, 2;
		$has->query("BEGIN; UPDATE $table SET n = 1");
		$wants->ask("BEGIN; UPDATE $table SET n = 2; COMMIT");
		$n->poll_sql($waiting, $before + 1);
		return sub { $has->query('ROLLBACK'); $wants->answer; };
	}

	my $end = contend('closed');
	my $seen = $n->sql("SELECT classid::bigint << 32 | objid::bigint $queue", user => 'app');
	like($seen, qr/^-?\d+$/, 'a role without privileges on the table sees the lock');
	isnt($seen, $digest, 'but not the digest of the key');

	my $guess = $n->session(user => 'app');
	$guess->query(sprintf q{SET paxos.connection_lock = '%s %u'}, $n->sql(q{SELECT 'closed'::regclass::oid}), $digest);
	isnt($guess->query('SELECT classid::bigint << 32 | objid::bigint FROM pg_locks WHERE objsubid = 3'), $seen, 'nor can it get that number for a guess');

	my $end_of_app = contend('open', user => 'app');
	is($n->sql("SELECT count(*) $queue AND granted"), 2, 'rows of different tables have different queues');
	$_->() for $end, $end_of_app;
};

# A COPY that is rejected has not read its table, so a role cannot use it to learn whether the table changes
# (hooks/statement.c).
run_case 'rejected copy', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	$node->sql("CREATE TABLE $_ (id int PRIMARY KEY, v int) USING paxos") for qw(secret own);
	$node->sql('CREATE ROLE app LOGIN; GRANT ALL ON own TO app');
	my $app = $node->session(user => 'app');
	my $id = 0;

	# Returns what COPY says, and what COMMIT says after another transaction has changed the table.
	my sub copy_and_commit
	{
		$id++;
		$app->query('BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT s');
		my $copied = $app->query('COPY secret (id) TO STDOUT');
		$app->query("ROLLBACK TO s; INSERT INTO own VALUES ($id)");
		$node->sql("INSERT INTO secret VALUES ($id)");
		return ($copied, $app->query('COMMIT'));
	}

	my ($copied, $committed) = copy_and_commit();
	like($copied, qr/permission denied for table secret/, 'COPY is rejected');
	is($committed, '', 'the transaction does not depend on the table');

	$node->sql('GRANT SELECT (id) ON secret TO app');
	($copied, $committed) = copy_and_commit();
	is($copied, 1, 'a privilege on the column is enough');
	like($committed, qr/40001/, 'and then it does');
};

# Whether row versions are refused does not depend on the rows that a view hides (row_version/row_digest.c).
run_case 'xmin behind barrier', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);

	# The views' own condition is expensive, so that the caller's are evaluated first.
	my $public = q{lower(upper(lower(dept))) = 'public'};
	$n->sql($_) for 'CREATE ROLE clerk LOGIN', 'CREATE ROLE reader LOGIN',
	  'CREATE TABLE staff (id int PRIMARY KEY, name text, dept text) USING paxos',
	  'CREATE TABLE whole (id int PRIMARY KEY, name text, dept text) PARTITION BY RANGE (id) USING paxos',
	  'CREATE TABLE low PARTITION OF whole FOR VALUES FROM (0) TO (2)', 'CREATE TABLE high PARTITION OF whole DEFAULT',
	  q{INSERT INTO staff VALUES (1, 'ada', 'public'), (2, 'bob', 'secret')}, 'INSERT INTO whole TABLE staff',
	  "CREATE VIEW plain WITH (security_barrier) AS SELECT id, name, xmin AS version FROM staff WHERE $public",
	  "CREATE VIEW parted WITH (security_barrier) AS SELECT id, name, xmin AS version FROM whole WHERE $public",
	  'CREATE VIEW joined WITH (security_barrier) AS SELECT s.id, s.name, s.xmin AS version, w.xmin AS other'
	  . " FROM staff s JOIN whole w USING (id) WHERE lower(upper(s.dept || w.dept)) = 'publicpublic'",
	  'GRANT SELECT ON plain, parted, joined TO clerk, reader', 'GRANT SELECT ON staff, whole TO reader';

	my @queries = (
		(map { "SELECT id FROM $_ WHERE name = 'NAME' AND version = '5'" } qw(plain parted joined)),
		q{SELECT (SELECT id FROM plain WHERE name = 'NAME' AND version = '5')},
		q{WITH w AS MATERIALIZED (SELECT id FROM plain WHERE name = 'NAME' AND version = '5') TABLE w},
		q{SET enable_hashjoin = off; SET enable_mergejoin = off; SELECT id FROM joined WHERE name = 'NAME' AND version = other},
		q{SET enable_nestloop = off; SET enable_mergejoin = off; SELECT id FROM joined WHERE name = 'NAME' AND version = other});
	for my $query (@queries)
	{
		$n->fails($query =~ s/NAME/$_/r, '42501', qr/row versions/, "$_: $query", user => 'clerk') for qw(bob nobody);
		is($n->sql($query =~ s/NAME/bob/r, user => 'reader'), '', 'a role that reads the table is not refused');
	}
	is($n->sql("SELECT name FROM $_", user => 'clerk'), 'ada', "the other columns of $_ can be read") for qw(plain parted joined);

	# The version is passed to a lateral item before another table hides the row.
	$n->sql(q{CREATE TABLE open USING paxos AS SELECT text 'public' AS dept});
	my $version = 's.xmin::text::bigint';
	for my $item (
		"generate_series($version, 0)", "(VALUES ($version), (0))",
		"(SELECT FROM open LIMIT $version)", "(SELECT FROM open OFFSET $version)",
		"(SELECT FROM open TABLESAMPLE BERNOULLI (100) REPEATABLE ($version))",
		"(SELECT FROM (SELECT count(*) OVER (ROWS $version PRECEDING) AS n FROM open) w WHERE n > 0)")
	{
		$n->sql("CREATE VIEW v WITH (security_barrier) AS SELECT s.name FROM staff s CROSS JOIN LATERAL $item e"
			  . ' JOIN open o USING (dept); GRANT SELECT ON v TO clerk');
		is($n->try(q{SET join_collapse_limit = 1; SELECT * FROM v WHERE name = 'nobody'}, user => 'clerk')->{sqlstate},
			'42501', "$item is refused before a row is read");
		$n->sql('DROP VIEW v');
	}
};

# A statement locks no rows of a table that it only reads, even if that is the only scan of an UPDATE or DELETE
# (src/features/reads/point_read.c, src/features/row_locks/queue.c).
run_case 'rows below a view', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->await_leader;
	$n->sql($_) for 'CREATE ROLE app LOGIN', 'SELECT paxos_replicate_database()', 'CREATE TABLE own (id int PRIMARY KEY)',
	  'CREATE TABLE account (id int PRIMARY KEY, n int)', 'INSERT INTO account VALUES (1, 0)',
	  'GRANT SELECT ON account TO app', 'GRANT INSERT ON own TO app';

	my $reader = $n->session(user => 'app');
	$reader->query($_) for 'CREATE TEMP VIEW shown AS SELECT * FROM account',
	  q{CREATE FUNCTION pg_temp.skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'},
	  'CREATE TRIGGER skip INSTEAD OF UPDATE OR DELETE ON shown FOR EACH ROW EXECUTE FUNCTION pg_temp.skip()';

	# ---- the lock that replaces the read index ----
	for my $statement ('UPDATE shown SET n = 1 WHERE id = 1', 'DELETE FROM shown WHERE id = 1')
	{
		$reader->query("BEGIN; $statement");
		is($n->sql('SELECT id FROM account FOR UPDATE SKIP LOCKED'), 1, "$statement leaves the row unlocked");
		$reader->query('ROLLBACK');
	}

	# ---- the queue for a row that another transaction has ----
	my $writer = $n->session;
	$writer->query('BEGIN; UPDATE account SET n = 2');
	$reader->query('BEGIN; WITH added AS (INSERT INTO own VALUES (1)) DELETE FROM shown');
	is($n->sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = x'5059'::int}),
		0, 'the reader takes no place in the queue of the writers');
	$_->query('ROLLBACK') for $reader, $writer;
};

# While a dump is restored, setval() moves on past the rows that an interleaved sequence is about to run into
# (src/features/sequences/follow.c).  Any role can make its session look like a restore, and must not
# learn in that way which numbers are in a table that it cannot read.
run_case 'sequence probe', sub {
	my $c = shared_cluster(nodes => 1, conf => 'paxos.sequences = interleaved');
	my $n = $c->node(1);

	$n->sql(<<~'END');
	CREATE ROLE app LOGIN;
	CREATE TABLE account (id serial PRIMARY KEY) USING paxos;
	INSERT INTO account VALUES (500000);
	GRANT UPDATE ON account_id_seq TO app;
	END

	# Does the sequence show that there is a row just above this number?
	my sub finds_row
	{
		my ($number) = @_;
		my $out = $n->sql(<<~"END", user => 'app');
	SELECT set_config('search_path', '', false);
	SET check_function_bodies = off;
	SELECT setval('public.account_id_seq', $number);
	SELECT nextval('public.account_id_seq') > 500000;
	END
		return (split /\n/, $out)[-1];
	}

	is(finds_row(499_000), 'f', 'a role without SELECT finds no row');

	$n->sql('GRANT SELECT ON account TO app');
	is(finds_row(499_000), 't', 'with SELECT, the sequence moves past it');

	$n->sql('ALTER TABLE account ENABLE ROW LEVEL SECURITY');
	is(finds_row(499_000), 'f', 'but not if row-level security hides it');

	$n->sql(<<~'END');
	DROP TABLE account;
	SET paxos.ddl = 'all';
	CREATE SEQUENCE account_id_seq;
	CREATE TABLE account (id int DEFAULT nextval('account_id_seq')) USING paxos;
	CREATE TABLE child (secret int DEFAULT nextval('account_id_seq')) INHERITS (account) USING paxos;
	GRANT SELECT ON account TO app;
	GRANT UPDATE ON account_id_seq TO app;
	INSERT INTO child VALUES (1, 500000);
	END
	is(finds_row(499_000), 'f', 'nor in a column that only a child has');
	$n->sql('UPDATE child SET id = secret');
	is(finds_row(499_000), 't', 'but in an inherited one');
};

# Rows are locked by a digest of their key, and a role can choose a key with any digest.  That locks nothing but its
# own row (src/core/px_lock_table.c).
run_case 'chosen lock keys', sub {
	# px_fold() and its inverse.
	my $words = Math::BigInt->new(2)**64;
	my ($first, $second, $addend) = map { Math::BigInt->from_hex($_) } qw(87C37B91114253D5 4CF5AD432745937F 52DCE72938495AB5);
	my sub rotate { my ($word, $bits) = @_; $word %= $words; return ($word << $bits | $word >> 64 - $bits) % $words; }
	my sub divide { my ($word, $by) = @_; return $word * Math::BigInt->new($by)->bmodinv($words) % $words; }

	my sub digest
	{
		my @values = @_;
		my $digest = 0;
		$digest = (rotate($digest ^ rotate($_ * $first, 31) * $second % $words, 27) * 5 + $addend) % $words for @values;
		return $digest;
	}

	# The value of a bigint primary key in the first column that has this digest in that table.
	my sub key_with
	{
		my ($digest, $table) = @_;
		my $mixed = rotate(divide($digest - $addend, 5), 64 - 27) ^ digest($table, 1);
		my $key = divide(rotate(divide($mixed, $second), 64 - 31), $first);
		return $key < $words / 2 ? $key : $key - $words;
	}

	my $c = shared_cluster(nodes => 2);
	my ($near, $far) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$near->sql($_) for map({ "CREATE TABLE $_ (id bigint PRIMARY KEY, n int) USING paxos" } qw(open closed)),
	  'INSERT INTO closed VALUES (1)', 'GRANT INSERT ON open TO app';
	$c->await_equal;
	my ($open, $closed) = map { $near->sql("SELECT table_id FROM paxos.tables WHERE relid = '$_'::regclass") } qw(open closed);
	my $app = $near->session(user => 'app');

	# The SQLSTATE of an insert on the other node, while the role has inserted a row whose key has this digest.
	my sub outcome
	{
		my ($digest, $insert, $timeout) = @_;
		my $error = $app->query('BEGIN; INSERT INTO open VALUES (' . key_with($digest, $open) . ')');
		die $error if $error ne '';
		my $sqlstate = $far->try("BEGIN; $insert; ROLLBACK", options => '-c lock_timeout=' . ($timeout // '5s'))->{sqlstate};
		$app->query('ROLLBACK');
		return $sqlstate;
	}

	is(outcome(digest($open, 1, 7), 'INSERT INTO open VALUES (7)', '100ms'), '55P03', 'an insert waits for one with the same key');
	is(key_with(digest($open, 1, 7), $open), 7, 'the test can invert digests');
	is(outcome(digest($closed, 1, 7), 'INSERT INTO closed VALUES (7)'), '00000', 'a key does not lock a row of another table');
	is(outcome(digest($closed, -1), 'INSERT INTO closed VALUES (7)'), '00000', 'nor all of that table');
	is(outcome(digest($open, -1), 'INSERT INTO open VALUES (7)'), '00000', 'nor all of its own');
};

# A role cannot choose a lock whose waiters keep those of another role's lock from being woken (src/features/leases/lock_wait.c).
run_case 'lock namesake', sub {
	# As a lock for paxos.connection_lock, this has the same hash_bytes_extended() as "leader".
	my $NAMESAKE = 'xxxxxxxxxxxxxxxxxx]D;lvW=?PP{B';

	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE guest LOGIN') for $c->nodes;
	my ($holder, $waiter) = map { $_->session(user => 'guest') } $n2, $n1;
	$holder->query($_) for "SET paxos.connection_lock = '$NAMESAKE'", 'SELECT 1';
	$waiter->ask("SET paxos.connection_lock = '$NAMESAKE';\nSELECT 1");
	$n1->poll_sql('SELECT count(*) FROM paxos.lock', 2);
	is($n1->sql(qq{SELECT count(*), count(*) FILTER (WHERE (classid::bigint << 32 | objid::bigint) = hashtextextended('$NAMESAKE', 0)) FROM pg_locks WHERE objsubid = 3}),
		'1|0', 'pg_locks does not confirm a guessed name');

	my ($leader, $successor) = map { $n1->session } 1, 2;
	my $token = $leader->query(q{SELECT paxos_lock('leader')});
	$successor->ask(q{SELECT paxos_lock('leader')});
	$n1->poll_sql(qq{SELECT count(*) FROM paxos.lock_waits WHERE pid = $successor->{pid}}, 1);
	my $began = time;
	$leader->query("SELECT paxos_unlock($token)");
	cmp_ok($successor->answer, '>', $token, 'the next session gets the lock');
	cmp_ok(time - $began, '<', 5, 'before it would look by itself, after 10 seconds');

	$holder->close;
	$waiter->answer;
};

# xmin of a consensus table: as a row version it has a key and is the same however it is read;
# as a transaction ID it gives the right answer, or a message that names paxos.xmin.
run_case 'xmin', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE clerk LOGIN; GRANT CREATE ON SCHEMA public TO clerk') for $n1, $n2;
	$n1->sql($_) for 'CREATE TABLE staff (id int PRIMARY KEY, name text, salary int) USING paxos', q{INSERT INTO staff VALUES (1, 'ada', 735)},
	  'CREATE VIEW names AS SELECT id, name, xmin AS version FROM staff', 'GRANT SELECT, UPDATE ON names TO clerk', 'GRANT SELECT ON staff TO clerk';
	my sub as_clerk { my ($sql, $node) = @_; return ($node // $n2)->sql_after_barrier($sql, user => 'clerk') }

	# ---- a version cannot be computed from a guess (for roles with hidden columns, see the case "xmin of hidden columns") ----
	my $version = $n1->sql('SELECT xmin FROM staff');
	is(as_clerk('SELECT version FROM names; SELECT xmin FROM staff'), "$version\n$version", 'the version is the same for all roles, on all nodes');
	my $guess = q{SELECT s FROM generate_series(1, 1000) s, LATERAL (SELECT (1, 'ada', s)::staff AS r) g WHERE paxos.row_version(r) = '%s'};
	is(as_clerk(sprintf $guess, $version), '', 'paxos.row_version() does not compute it for a guess');
	as_clerk('CREATE TABLE twin (id int PRIMARY KEY, name text, salary int) USING paxos');
	isnt(as_clerk(q{INSERT INTO twin VALUES (1, 'ada', 735) RETURNING xmin}), $version, 'nor does a table with the same columns');
	for my $column (qw(cluster_id digest))
	{
		my $query = "SELECT $column FROM paxos.status";
		isnt(as_clerk($query), $n2->sql($query), "an ordinary role does not see the real $column");
		ok(PaxosCluster::poll("equal $column", sub { as_clerk($query, $n1) eq as_clerk($query, $n2) }), '... but one that is equal on all nodes');
	}
	my $next = as_clerk("UPDATE names SET name = 'eve' WHERE id = 1 AND version = '$version' RETURNING version", $n1);
	is(as_clerk("UPDATE names SET name = 'bob' WHERE id = 1 AND version = '$version' RETURNING 1"), '', 'saving through the view detects a conflict');
	is($n2->sql('SELECT xmin FROM staff'), $next, 'and returns the next version');
	$version = $next;

	# ---- the same version, however it is read ----
	$n2->sql(<<~'END');
		CREATE FUNCTION of_table(int, int = 0) RETURNS SETOF xid LANGUAGE sql STABLE AS 'SELECT xmin FROM staff WHERE id = $1';
		CREATE FUNCTION of_view(anyelement) RETURNS SETOF xid LANGUAGE sql STABLE AS 'SELECT version FROM names WHERE id = $1';
		CREATE FUNCTION of_function() RETURNS SETOF xid LANGUAGE sql STABLE AS 'SELECT * FROM of_view(1)';
		CREATE FUNCTION name_of(int) RETURNS SETOF text LANGUAGE sql STABLE AS 'SELECT name FROM staff WHERE id = $1';
		END
	my $parallel = $n2->sql(q{SELECT name FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query')});
	for my $query (
		'SELECT * FROM of_table(1)', 'SELECT v FROM staff, of_view(id) v', 'SELECT * FROM of_function()',
		'SELECT xmin FROM staff GROUP BY id', 'SELECT xmin FROM staff GROUP BY id, name, xmin',
		q{SELECT json_agg(xmin) ->> 0 FROM staff}, "SELECT '$version' FROM staff WHERE xmin = '$version' HAVING count(*) = 1",
		'SELECT xmin::text::bigint FROM staff', "SET $parallel = on; SELECT xmin FROM staff")
	{
		my $result = $n2->try($query);
		is("$result->{out}$result->{err}", $version, $query =~ s/$version/.../gr);
	}
	unlike($n2->sql('EXPLAIN SELECT * FROM staff s, name_of(s.id)'), qr/Function Scan/, 'functions without xmin are still inlined');

	$n1->sql($_) for 'CREATE TABLE whole (id int PRIMARY KEY, v text) PARTITION BY RANGE (id) USING paxos', 'CREATE TABLE part PARTITION OF whole DEFAULT',
	  q{INSERT INTO whole VALUES (1, 'x')};
	is($n1->sql('SELECT xmin FROM whole'), $n2->sql_after_barrier('SELECT xmin FROM part'), 'a partition and its parent agree');

	my $standby = $n2->copy('s', sub {
		my ($copy) = @_;
		$copy->run('a standby', 'pg_basebackup', '-h', '127.0.0.1', '-p', $n2->{port}, '-U', 'postgres', '-D', $copy->datadir, '-R', '-N', '-c', 'fast');
	});
	$standby->start;
	is($standby->sql('SELECT xmin FROM staff'), $version, 'so does a physical standby');
	$standby->stop;

	$n2->sql(q{ALTER SYSTEM SET paxos.digest_secret = 'pepper'; SELECT pg_reload_conf()});
	$n2->poll_sql('SHOW paxos.digest_secret', 'pepper');
	isnt($n2->sql('SELECT xmin FROM staff'), $version, 'paxos.digest_secret changes the versions');
	$n2->fails('SHOW paxos.digest_secret', '42501', qr/paxos.digest_secret/, 'and is hidden from ordinary roles', user => 'clerk');

	# ---- copying by xmin ----
	$n1->sql($_) for 'CREATE TABLE item (id int PRIMARY KEY, t text) USING paxos', q{INSERT INTO item SELECT g, 'old' FROM generate_series(1, 100) g},
	  'CREATE VIEW stamped AS SELECT id, xmin AS x, xmin::text::bigint AS n FROM item',
	  q{CREATE FUNCTION stamps() RETURNS SETOF bigint LANGUAGE sql STABLE AS 'SELECT n FROM stamped'};
	my ($highest_version) = sort { $b <=> $a } split /\n/, $n1->sql('SELECT xmin::text::bigint FROM item');
	my $highest_xid = $n1->sql('SELECT max(xmin::text::bigint) FROM item');
	$n1->sql(q{UPDATE item SET t = 'new' WHERE id <= 50});

	my $names_setting = qr/HINT: .*paxos\.xmin/;
	$n1->fails("SELECT id FROM item WHERE xmin::text::bigint > $highest_version", '55000', $names_setting, 'a version as the lower bound is an error');
	my %copies = (
		"SELECT count(*) FROM item WHERE xmin::text::bigint > $highest_xid" => 'WARNING',
		"SELECT count(*) FROM item WHERE age(xmin) < age('$highest_xid'::xid)" => 'WARNING',
		"PREPARE p(bigint) AS SELECT count(*) FROM item WHERE \$1 < xmin::text::bigint; EXECUTE p($highest_xid)" => 'WARNING',
		"SELECT count(*) FROM item WHERE (xmin::text::bigint, id) > ($highest_xid, 100)" => 'WARNING',
		"SELECT count(*) FROM (SELECT id, xmin::text::bigint FROM item ORDER BY 2 DESC LIMIT 50) s" => 'WARNING',
		"SELECT count(*) FROM stamped WHERE n > $highest_xid" => 'ERROR',
		"SELECT count(*) FROM stamped WHERE age(x) < age('$highest_xid'::xid)" => 'ERROR',
		"WITH s AS (SELECT n FROM stamped UNION ALL SELECT 0) SELECT count(*) FROM s JOIN (SELECT) t ON true WHERE n > $highest_xid" => 'ERROR',
		"SELECT count(*) FROM stamped WHERE coalesce(n, 0) % 4294967296 > $highest_xid" => 'ERROR',
		"SELECT count(*) FROM stamps() n WHERE n > $highest_xid" => 'ERROR',
		"SELECT 50 FROM stamped HAVING max(n) > $highest_xid" => 'ERROR');
	for my $query (sort keys %copies)
	{
		my $name = $query =~ s/$highest_xid/.../gr;
		like($n1->try($query)->{err}, qr/$copies{$query}:(?s:.*)$names_setting/, "$copies{$query}: $name");
		my $result = $n1->try("SET paxos.xmin = 'transaction'; $query");
		is("$result->{out}$result->{err}", 50, '... and the right answer with paxos.xmin = transaction');
	}
	for my $query ('SELECT count(*) / 2 FROM item WHERE age(xmin) < 1000', 'SELECT count(*) FROM item GROUP BY xmin LIMIT 1',
		'SELECT count(*) FROM item GROUP BY (SELECT item.xmin) LIMIT 1', 'SELECT (SELECT count(*) FROM item i GROUP BY (SELECT i.xmin) LIMIT 1)',
		'SELECT n / 2 FROM (SELECT count(*) n, (SELECT item.xmin) x FROM item GROUP BY ROLLUP (xmin)) g WHERE x IS NULL',
		'SELECT count(*) / 2 FROM item WHERE xmin::text::bigint < txid_snapshot_xmax(txid_current_snapshot())')
	{
		my $result = $n1->try($query);
		is("$result->{out}$result->{err}", 50, "no message where no version is involved: $query");
	}
	my @read = split /\n/, $n1->sql(q{PREPARE p AS SELECT xmin FROM item WHERE id = 100; EXECUTE p; SET paxos.xmin = 'transaction'; EXECUTE p});
	ok($read[0] != $highest_xid && $read[1] == $highest_xid, 'the setting applies to statements that are prepared already');

	$_->sql('CREATE ROLE outsider LOGIN; CREATE SCHEMA shut') for $c->nodes;
	$n1->sql(<<~'SQL');
	CREATE TABLE shut.t (id int PRIMARY KEY, pin int) USING paxos;
	GRANT SELECT ON shut.t TO outsider;
	CREATE VIEW into_shut WITH (security_invoker) AS SELECT id, xmin AS version FROM shut.t;
	GRANT SELECT ON into_shut TO outsider;
	SQL
	like($n1->try('TABLE into_shut', user => 'outsider')->{err}, qr/permission denied for row versions/, 'any view needs USAGE on the schema of the table');
};

done_testing();
