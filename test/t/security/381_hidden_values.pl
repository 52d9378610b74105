# Errors and messages quote nothing that the role may not read.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

# A failed ADD CONSTRAINT quotes no row that SELECT would hide (src/features/ddl/apply/foreign_key.c, src/features/ddl/apply/alter.c, src/features/ddl/origin/retry.c).
run_case 'constraint detail', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n->sql($_, %app)
	  for 'CREATE TABLE parent (s text PRIMARY KEY) USING paxos', 'CREATE TABLE child (id int PRIMARY KEY, s text) USING paxos',
	  q{INSERT INTO child VALUES (1, 'secret'), (2, 'secret')};

	my %sqlstate = ('ALTER TABLE child ADD FOREIGN KEY (s) REFERENCES parent, ADD z int' => '23503');
	for ([ 'FOREIGN KEY (s) REFERENCES parent', '23503' ], [ 'UNIQUE (s)', '23505' ], [ 'EXCLUDE (s WITH =)', '23P01' ])
	{
		my ($constraint, $code) = @$_;
		my $add = "ALTER TABLE child ADD $constraint";
		$sqlstate{$_} = $code for $add, "BEGIN; $add";
	}
	my @statements = sort keys %sqlstate;
	$n->fails($_, $sqlstate{$_}, qr/secret/, "the owner sees the key: $_", %app) for @statements;

	$n->sql('ALTER TABLE child ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY', %app);
	for (@statements)
	{
		$n->fails($_, $sqlstate{$_}, qr/\A(?!.*secret)/s, "not under row-level security: $_", %app);
		$n->fails($_, $sqlstate{$_}, qr/secret/, '... but a superuser does');
	}
};

# The error that is remembered under a request ID shows no value to a role that cannot read the table
# (src/formats/tables/readable.c).
run_case 'remembered errors', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql(<<~'END');
	CREATE ROLE nobody LOGIN;
	CREATE TABLE secret (id int PRIMARY KEY, v text, n int, CHECK (n = 0 OR v::int > 0)) USING paxos;
	INSERT INTO secret VALUES (1, 'swordfish', 0);
	END

	my %calls = (
		paxos_txn => q{'[]', '[{"op": "update", "table": "secret", "key": {"id": 1}, "set": {"n": 1}}]', '[]'},
		paxos_update_if => q{'secret', '{"id": 1}', '{"n": 1}', '{}'});
	for my $function (sort keys %calls)
	{
		my $id = $n->sql('SELECT gen_random_uuid()');
		my $outcome = "SELECT * FROM paxos_outcome('$id')";
		like($n->try("SELECT $function($calls{$function}, '$id')")->{err}, qr/22P02: .*swordfish/, "$function: the error quotes the row");
		like($n->sql($outcome), qr/swordfish/, 'a superuser can look it up');
		like($n->sql($outcome, user => 'nobody'), qr/22P02\|the command failed; its message requires/, 'another role gets the SQLSTATE only');
		like($n->try("SELECT $function($calls{$function}, '$id') LIMIT 1", user => 'nobody')->{err},
			qr/22P02: the command failed; its message requires/, 'also when it uses the ID again');
	}
};

# RETURNING of a single-row statement cannot fail after the slot because of a stored value (src/features/keyed/scan.c).
run_case 'returning hidden columns', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->await_leader;
	my %app = (user => 'app');
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE DOMAIN code AS text',
	  'CREATE TYPE pair AS (c code, i int)',
	  'CREATE TABLE item (id int PRIMARY KEY, gone int, many code[], n int, two pair)', 'ALTER TABLE item DROP gone',
	  q{INSERT INTO item SELECT i, '{secret}', 0, '(secret,1)' FROM generate_series(1, 3) i},
	  'GRANT SELECT (id, n), UPDATE (n), DELETE ON item TO app', 'ALTER DOMAIN code ADD CHECK (VALUE::int > 0) NOT VALID';

	# The result, or the error.
	my sub outcome
	{
		my ($sql, %options) = @_;
		return eval { $n->sql($sql, %options) } // $@;
	}

	# ---- columns that are not returned ----
	is(outcome('UPDATE item SET n = 1 WHERE id = 1 RETURNING n, 7, id', %app), '1|7|1', 'UPDATE does not read hidden columns');
	is(outcome('DELETE FROM item WHERE id = 1 RETURNING n', %app), '1', 'nor does DELETE');

	# ---- domains within a column that is returned ----
	is(outcome('DELETE FROM item WHERE id = 2 RETURNING many, two'), '{secret}|(secret,1)', 'DELETE returns them unchecked');
	like(outcome('UPDATE item SET n = 1 WHERE id = 3 RETURNING many'), qr/22000/, 'an UPDATE that keeps such a value fails');
	is($n->sql('SELECT id, n FROM item'), '3|0', '... and has no effect');
	is($n->sql(q{UPDATE item SET many = '{1}', two = '(2,2)' WHERE id = 3 RETURNING *}), '3|{1}|0|(2,2)', 'the row can be corrected');
};

# The error about a value that cannot be replicated does not quote it (src/formats/values/value_check.c).
run_case 'unreadable hidden value', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->await_leader;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE DOMAIN code AS text',
	  'CREATE TABLE item (id code PRIMARY KEY, n int, c code)', q{INSERT INTO item VALUES ('1', 0, 'secret')},
	  'GRANT SELECT (n), UPDATE (n) ON item TO app', 'ALTER DOMAIN code ADD CHECK (VALUE::int > 0) NOT VALID';

	my $error = $n->try('UPDATE item SET n = 1', user => 'app')->{err};
	like($error, qr/22000: value of type code cannot be stored/, 'an UPDATE keeps a value that a later constraint cannot evaluate');
	unlike($error, qr/secret/, 'the client is not shown the hidden column');
	like($n->log_since(0), qr/DETAIL: .*"secret"/, 'the server log has the reason');

	$n->sql($_) for 'ALTER DOMAIN code DROP CONSTRAINT code_check', 'ALTER DOMAIN code ADD CHECK (VALUE::float8::text = VALUE) NOT VALID';
	$error = $n->try('UPDATE item SET n = 1', user => 'app')->{err};
	like($error, qr/22000: value of type code cannot be stored/, 'a constraint that depends on a setting');
	unlike($error, qr/secret/, '... does not show the column either');

	# The warnings of libxml quote the document.
	my $parsed = q{(xpath('/a/text()', xmlparse(DOCUMENT s)))[1]::text};
	for ([ 'xml', 'SELECT' ], [ 'text', "CREATE INDEX ON doc ((${parsed}::jsonb))" ])
	{
		my ($type, $definition) = @$_;
		$n->sql($_) for "CREATE TABLE doc (id int PRIMARY KEY, n int, s $type)", $definition,
		  q{INSERT INTO doc VALUES (1, 0, '<a pin="secret" xml:space="keep">1</a>')}, 'GRANT UPDATE (n) ON doc TO app';
		my $result = $n->try('UPDATE doc SET n = 1; SHOW client_min_messages', user => 'app');
		is("$result->{err}$result->{out}", $n->sql('SHOW client_min_messages'), "no warning about a hidden column: $type, $definition");
		$n->sql('DROP TABLE doc');
	}
};

# The owner of a type can make another role's index be rebuilt.  If that fails, it sees no key that it may not read
# (src/features/gate/origin.c).
run_case 'keys in rebuild errors', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app, other');
	$n1->sql('CREATE TYPE c AS (a text, b int)', user => 'app');
	$n1->sql(q{CREATE TABLE t (v c UNIQUE); INSERT INTO t VALUES ('(secret,1)'), ('(secret,2)')}, user => 'other');

	my sub error_of_drop { return $n1->try('ALTER TYPE c DROP ATTRIBUTE b', user => 'app')->{err}; }

	like(error_of_drop(), qr/23505: could not rebuild index/, 'the statement fails');
	unlike(error_of_drop(), qr/secret/, 'without showing the key');
	$n1->sql('GRANT SELECT ON t TO app', user => 'other');
	like(error_of_drop(), qr/secret.* is duplicated/, 'which a role with SELECT does see');

	# CASCADE alters the type as its owner.
	$n1->sql(q{CREATE TYPE e AS ENUM ('x', 'y')}, user => 'app');
	$n1->sql(q{CREATE TYPE d AS (a text, b e); CREATE TABLE u (v d UNIQUE); INSERT INTO u VALUES ('(secret,x)'), ('(secret,y)')}, user => 'other');
	my $failed = $n1->fails('DROP TYPE e CASCADE', '23505', qr/could not rebuild index/, 'DROP CASCADE fails', user => 'app');
	unlike($failed->{err}, qr/secret/, 'without showing the key either');
};

# A hidden column stays hidden if it is dropped while paxos_txn() formats its result (src/formats/tables/readable.c).
run_case 'dropped during answer', sub {
	my $c = shared_cluster(nodes => 1, conf => "log_min_messages = error\n");
	my ($n) = $c->nodes;
	$n->sql(<<~'SQL');
	CREATE ROLE app LOGIN;
	CREATE SCHEMA bank;
	GRANT USAGE ON SCHEMA bank TO app;
	CREATE TABLE bank.card (id int PRIMARY KEY, n int, pin text) USING paxos;
	INSERT INTO bank.card VALUES (1, 0, 'hidden value');
	GRANT SELECT (id, n), UPDATE (n) ON bank.card TO app;
	CREATE TABLE warns (id int PRIMARY KEY, v json) USING paxos;
	INSERT INTO warns VALUES (1, '"\u0000"');
	GRANT SELECT ON warns TO app;
	SQL
	my $request = q{'00000000-0000-4000-8000-000000000001'};
	my $operations = join ',', ('{"op": "get", "table": "warns", "key": {"id": 1}}') x 200,
	  '{"op": "update", "table": "bank.card", "key": {"id": 1}, "set": {"n": 1}}';
	my $session = $n->session(user => 'app');
	unlike($session->query("SET client_min_messages = error; SELECT paxos_txn('[]', '[$operations]', '[]', $request); RESET client_min_messages"),
		qr/hidden value|ERROR/, 'the column is hidden');

	# A new session reads the catalogs on the way, and so notices the DDL.
	$session->close;
	$session = $n->session(user => 'app');

	# Each warning quotes the long statement, and nobody reads them yet.
	my $comment = 'x' x 60_000;
	$session->query("CREATE FUNCTION pg_temp.replay(OUT r jsonb) LANGUAGE plpgsql AS \$\$BEGIN SELECT /* $comment */ paxos_txn('[]', '[$operations]', '[]', $request) INTO r; END\$\$");
	$session->ask("\\set SHOW_CONTEXT always\nSELECT 'last: ' || (pg_temp.replay() -> 'results' ->> -1)");
	$n->poll_sql("SELECT wait_event = 'ClientWrite' FROM pg_stat_activity WHERE pid = $session->{pid}");
	$n->sql('ALTER TABLE bank.card DROP pin');
	my ($result) = $session->answer =~ /^last: (.*)/m;
	like($result, qr/"applied": true/, 'the request is replayed');
	unlike($result, qr/hidden value/, 'without the dropped column');
	$session->close;
};

# The nesting limit applies to what PostgreSQL evaluates, and its check reveals nothing (src/formats/values/nesting.c).
run_case 'skipped conditions', sub {
	my $c = shared_cluster(nodes => 2);
	my $node = $c->node(1);
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$node->sql(
		q{SET paxos.ddl = 'all'; CREATE FUNCTION body(s text) RETURNS text IMMUTABLE LANGUAGE plpgsql
		AS $$BEGIN IF s = 'hunter2' THEN RAISE 'not a document: %', s; END IF; RETURN s; END$$});
	my $deep = q{repeat('[', 1001) || repeat(']', 1001)};

	my sub create_table
	{
		my ($predicate) = @_;
		$node->sql($_)
		  for 'DROP TABLE IF EXISTS t', 'CREATE TABLE t (id int PRIMARY KEY, kind text, raw text) USING paxos',
		  'GRANT SELECT (id), UPDATE (kind) ON t TO app', "CREATE INDEX ON t (id) WHERE $predicate";
		return;
	}

	for my $predicate (q{kind = 'json' AND body(raw)::jsonb ? 'a'}, q{NOT (kind <> 'json' OR body(raw)::jsonb ? 'a')})
	{
		create_table($predicate);
		$node->sql(q{INSERT INTO t VALUES (1, 'plain', 'hunter2')});
		is($node->try($_, user => 'app')->{err}, '', "$predicate: $_")
		  for 'UPDATE t SET kind = NULL WHERE id = 1', 'BEGIN; UPDATE t SET kind = NULL; COMMIT';
	}

	create_table(q{kind = 'json' AND raw::jsonb ? 'a'});
	is($node->try("INSERT INTO t VALUES (1, NULL, $deep)")->{err}, '', 'text that is not parsed has no limit');

	for my $predicate (q{(raw::int > 0 AND raw::jsonb ? 'a') OR raw::jsonb ? 'a'}, q{cardinality(ARRAY[kind, raw]::text[]::jsonb[]) > 0})
	{
		create_table($predicate);
		is($node->try(q{INSERT INTO t VALUES (1, NULL, '[]')})->{err}, '', $predicate);
		is($node->try($_)->{sqlstate}, '54001', 'has the limit') for "INSERT INTO t VALUES (2, NULL, $deep)", "BEGIN; UPDATE t SET raw = $deep; COMMIT";
	}
};

# An error does not quote a hidden column that has been dropped since the command failed (src/formats/tables/readable.c).
run_case 'dropped before error', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$n->sql(<<~'SQL');
	CREATE TABLE card (id int PRIMARY KEY, n int CHECK (n >= 0)) USING paxos;
	INSERT INTO card VALUES (1, 0);
	GRANT SELECT (id, n), UPDATE (n) ON card TO app;
	SQL
	my $learner = $n->worker_pid('learner');
	my $session = $n->session(user => 'app');
	$session->query('SET paxos.row_locks = local');    # DDL overtakes its statements
	for my $sql (
		'UPDATE card SET n = -1 WHERE id = 1',
		q{SELECT paxos_update_if('card', '{"id": 1}', '{"n": -1}', '{}')},
		q{SELECT paxos_txn('[]', '[{"op": "update", "table": "card", "key": {"id": 1}, "set": {"n": -1}}]', '[]')})
	{
		like($session->query($sql), qr/Failing row contains/, "$sql: the role sees a row that it may read");
		$n->sql(q{ALTER TABLE card ADD pin text DEFAULT 'secret'});
		my $applied = $m->sql_after_barrier('SELECT applied FROM paxos.status');
		PaxosCluster::stand_still($learner);
		$session->ask($sql);
		$m->poll_sql("SELECT applied > $applied FROM paxos.status");
		PaxosCluster::stand_still($session->{pid});
		kill 'CONT', $learner;
		$m->sql('SET paxos.row_locks = local; ALTER TABLE card DROP pin');
		$n->sql('SELECT paxos_barrier()');
		kill 'CONT', $session->{pid};
		my $error = $session->answer;
		like($error, qr/violates check constraint/, 'the command fails');
		unlike($error, qr/secret/, 'without the dropped column');
	}
	$session->close;
};

# What only a consensus table evaluates does not quote hidden values (src/formats/tables/fixed_rows.c, src/features/row_locks/lock_key.c).
run_case 'quiet evaluations', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN';
	$n->sql(<<~'SQL');
	CREATE TABLE generated (n int, doc xml, g text GENERATED ALWAYS AS ((xpath('/a', doc))[1]::text) STORED);
	CREATE TABLE indexed (n int PRIMARY KEY, doc xml);
	CREATE UNIQUE INDEX ON indexed (((xpath('/a', doc))[1]::text));
	CREATE SCHEMA closed;
	CREATE TABLE parent (n int, doc float8 CHECK (get_byte(float8send(doc), 0) > 127), pin text) PARTITION BY LIST (n);
	CREATE TABLE closed.part PARTITION OF parent DEFAULT;
	INSERT INTO parent VALUES (1, NULL, 'secret');
	GRANT UPDATE (n, doc), DELETE ON generated, indexed, parent TO app;
	GRANT SELECT ON closed.part TO app;
	SQL
	like($n->try(qq{INSERT INTO $_ SELECT 1, '<a xmlns="secret"/>'})->{err}, qr/WARNING.*secret/s, "$_: libxml quotes the document") for qw(generated indexed);
	is($n->try("BEGIN; $_; ROLLBACK", user => 'app')->{err}, '', "$_: no warning")
	  for 'UPDATE generated SET n = 2', 'UPDATE indexed SET doc = NULL', 'DELETE FROM indexed';

	my $result = $n->try(q{UPDATE parent SET doc = '-NaN'}, user => 'app');
	is($result->{sqlstate}, '23514', 'a normalized value can violate a constraint');
	unlike($result->{err}, qr/secret/, 'the error does not show the row');

	$n->sql(<<~'SQL');
	CREATE TABLE bytes (n int PRIMARY KEY, b bytea);
	CREATE UNIQUE INDEX ON bytes ((substr(b::text, 3)::uuid));
	INSERT INTO bytes VALUES (1, '01secret89abcdef');
	GRANT DELETE ON bytes TO app;
	SQL
	is($n->try(q{MERGE INTO bytes USING (SELECT) x ON true WHEN MATCHED AND set_config('bytea_output', 'escape', true) <> '' THEN DELETE}, user => 'app')->{err},
		'', 'an old row is evaluated with the settings with which it was stored');
};

# A SECURITY DEFINER function does not show its caller why a member refuses connections (src/base/confidential.c).
run_case 'definer messages', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_leader;
	my ($node, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT ALL ON t TO app');
	$node->sql(q{CREATE FUNCTION make() RETURNS void SECURITY DEFINER SET search_path = pg_catalog LANGUAGE plpgsql AS 'BEGIN CREATE TABLE public.u (id int PRIMARY KEY) USING paxos; END'});
	$c->await_equal;

	# Connections that are open stay open.
	open my $hba, '>', $other->datadir . '/pg_hba.conf' or die "pg_hba.conf: $!";
	print $hba "host all all all reject\n";
	close $hba;
	$other->reload;
	PaxosCluster::poll('the node refuses connections', sub { !$other->try('SELECT 1')->{ok} });

	my $r = $node->try('SET client_min_messages = debug1; SELECT make()', user => 'app');
	unlike($r->{err}, qr/pg_hba/, 'the caller does not see the reason');
	like($r->{err}, qr/pg_read_all_stats only/, 'it is told who does');
};

# Why another member refuses a connection is for the server log, not for a client that sets client_min_messages.
run_case 'errors of lock proxy', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_leader;
	my ($node, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT ALL ON t TO app');
	$c->await_equal;

	# Connections that are open stay open.
	open my $hba, '>', $other->datadir . '/pg_hba.conf' or die "pg_hba.conf: $!";
	print $hba "host all all all reject\n";
	close $hba;
	$other->reload;
	PaxosCluster::poll('the node refuses connections', sub { !$other->try('SELECT 1')->{ok} });

	my $log = $node->log_size;
	my $r = $node->try('SET client_min_messages = log; BEGIN; LOCK TABLE t; ROLLBACK', user => 'app');
	like($node->log_since($log), qr/table locks are not taken.*pg_hba/, 'the log has the reason');
	unlike($r->{err}, qr/pg_hba/, 'the client does not');

	$node->sql('GRANT CREATE ON SCHEMA public TO app');
	$r = $node->try('SET client_min_messages = debug1; CREATE TABLE u (id int PRIMARY KEY) USING paxos', user => 'app');
	like($r->{err}, qr/was not asked/, 'the check that precedes DDL leaves the member out');
	unlike($r->{err}, qr/pg_hba/, 'and does not say why');
};

# The DETAIL of a deadlock is made for its victim.  A later session in the same process slot does not get it.
run_case 'detail of old deadlock', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_leader;
	my ($node, $other) = $c->nodes;
	$node->sql('CREATE ROLE app LOGIN');

	my ($survivor, $victim) = map { session_on($_) } $other, $node;
	my ($first, $second) = map { "SELECT pg_advisory_xact_lock($_)" } 1, 2;
	like(cycle('a deadlock across nodes', [ $survivor, $first, $second ], [ $victim, $second, $first ]),
		qr/DETAIL: .*waits/, 'its victim is told about it');
	$victim->close;
	$node->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $victim->{pid}", 0);

	my @sessions = map { $node->session(user => 'app') } 1 .. 6;
	my $raise = q{DO $$BEGIN RAISE USING ERRCODE = '40P01', DETAIL = ''; END$$};
	unlike(join("\n", map { $_->query($raise) } @sessions), qr/waits/, 'later sessions are not');
};

done_testing();
