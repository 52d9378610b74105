# A local object that uses a replicated type does not make the nodes differ.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A local type cannot make one node skip the renaming of a table (src/features/ddl/apply/alter.c).
run_case 'rename onto type', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	$n->sql($_)
	  for 'CREATE TABLE parent (id int PRIMARY KEY) USING paxos',
	  'SET default_table_access_method = paxos; CREATE TABLE former (id int REFERENCES parent) PARTITION BY LIST (id)';
	$m->sql_after_barrier('CREATE DOMAIN renamed AS int');
	$n->sql('ALTER TABLE former RENAME TO renamed');
	$m->poll_sql('SELECT stuck FROM paxos.status');
	$m->sql('DROP DOMAIN renamed');
	$c->await_equal;
	is($m->sql('SELECT count(*) FROM renamed'), 0, 'the node waits until the name is free');
};

# A multirange type has the owner of its range type on all nodes (src/features/ddl/apply/statement.c), who cannot alter it on one alone.
run_case 'multirange owner', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $OWNERS = q{SELECT string_agg(typname || ' ' || typowner::regrole, ', ' ORDER BY typname) FROM pg_type WHERE typname ~ '^(old|span)s$'};
	$n1->sql($_)
	  for 'CREATE ROLE app LOGIN; CREATE ROLE other; GRANT other TO app; GRANT CREATE ON SCHEMA public TO app, other',
	  'CREATE TYPE old AS RANGE (subtype = int, multirange_type_name = olds); ALTER TYPE old OWNER TO app',
	  'SELECT paxos_replicate_database()', 'CREATE SCHEMA s AUTHORIZATION app';
	$n1->sql('CREATE TYPE span AS RANGE (subtype = int, multirange_type_name = spans)', %app);
	is($c->same_everywhere($OWNERS, 'converted and new types'), 'olds app, spans app', 'have the owner of the range type');

	$n1->fails($_, '0A000', qr/on this node alone/, $_, %app)
	  for 'ALTER TYPE spans RENAME TO x', 'ALTER TYPE spans SET SCHEMA s', 'SET paxos.ddl = tables; ALTER TYPE spans RENAME TO x';
	ok(!$n1->try('ALTER TYPE spans OWNER TO other', %app)->{ok}, 'nor can it get another owner');

	$n1->sql('CREATE CAST (spans AS int) WITH INOUT', %app);
	$n1->sql('REASSIGN OWNED BY app TO other');
	is($c->same_everywhere($OWNERS, 'REASSIGN OWNED'), 'olds other, spans other', 'takes them along');

	PaxosSchema::same_after_snapshot($c);
	$c->same_everywhere($OWNERS, 'after a snapshot');
	$n1->sql($_) for 'DROP OWNED BY other CASCADE', 'DROP ROLE other';
	is($c->same_everywhere($OWNERS, 'DROP OWNED'), '', 'drops them');
};

# ALTER TYPE ... RENAME ATTRIBUTE ... CASCADE also renames the column of typed tables.  A local one on another node must
# belong to the owner of the type (src/features/ddl/apply/object.c).
run_case 'local typed table', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %alice = (user => 'alice');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
	$n1->sql('CREATE TYPE pair AS (a int, b int)', %alice);
	$c->await_equal;
	$n2->sql('SET paxos.ddl = tables; CREATE TABLE typed OF pair USING heap', user => 'bob');

	my $rename = 'ALTER TYPE pair RENAME ATTRIBUTE a TO z CASCADE';
	my $column = q{SELECT attname FROM pg_attribute WHERE attrelid = 'typed'::regclass AND attnum = 1};
	like($n1->try($rename, %alice)->{err}, qr/table (public\.)?typed/, "another role's table is in the way");
	is($n2->sql_after_barrier($column), 'a', 'and keeps its column');

	$n2->sql('ALTER TABLE typed OWNER TO alice');
	$n1->sql($rename, %alice);
	is($n2->sql_after_barrier($column), 'z', "the role's own table follows the type");
};

# A change of a type reaches the columns of local tables through other types.  A node that has such a table objects,
# instead of deciding by itself that the command has failed (src/features/ddl/apply/object.c).
run_case 'indirect local users', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %alice = (user => 'alice');
	my %bob = (user => 'bob');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
	$n1->sql($_, %alice)
	  for 'CREATE DOMAIN inner_d AS int', 'CREATE DOMAIN outer_d AS inner_d', 'CREATE TABLE t (k int PRIMARY KEY, v inner_d)',
	  'CREATE TYPE inner_t AS (a int)', 'CREATE TYPE outer_t AS (i inner_t)',
	  'CREATE DOMAIN viewed_d AS int', 'CREATE TABLE u (k int PRIMARY KEY, v viewed_d)', 'CREATE VIEW v AS SELECT * FROM u';
	$c->await_equal;
	$n2->sql(<<~'SQL', %bob);
	SET paxos.ddl = tables;
	CREATE TABLE of_domain (v outer_d) USING heap;
	INSERT INTO of_domain VALUES (-1), (NULL);
	CREATE TABLE of_type (v outer_t[]) USING heap;
	CREATE TABLE of_view (v v) USING heap;
	SQL

	my $state = <<~'SQL';
	SELECT (SELECT count(*) FROM pg_constraint WHERE contypid IN ('inner_d'::regtype, 'viewed_d'::regtype) AND contype = 'c'),
		(SELECT typnotnull FROM pg_type WHERE oid = 'inner_d'::regtype),
		(SELECT atttypid::regtype FROM pg_attribute WHERE attrelid = 'inner_t'::regclass)
	SQL
	my @changes = (
		[ 'ALTER DOMAIN inner_d ADD CHECK (VALUE > 0)', 'of_domain' ],
		[ 'ALTER DOMAIN inner_d SET NOT NULL', 'of_domain' ],
		[ 'ALTER TYPE inner_t ALTER ATTRIBUTE a TYPE bigint', 'of_type' ],
		[ 'ALTER DOMAIN viewed_d ADD CHECK (VALUE > 0)', 'of_view' ]);
	for (@changes)
	{
		my ($sql, $table) = @$_;
		like($n1->try($sql, %alice)->{err}, qr/table (public\.)?$table of this node uses/, "$table is in the way of $sql");
		is($n2->sql_after_barrier($state), $n1->sql($state), 'the nodes agree');
	}

	$n2->sql('DROP TABLE of_domain, of_type, of_view', %bob);
	is($n1->try($_->[0], %alice)->{err}, '', "without it: $_->[0]") for @changes;
	is($n2->sql_after_barrier($state), '2|t|bigint', 'all have been applied');
};

# A temporary view that reads a replicated view does not keep its node from loading a snapshot
# (src/features/snapshot/objects.c).
run_case 'temporary view and snapshot', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql($_) for 'CREATE ROLE bob LOGIN', 'CREATE TABLE t (k int PRIMARY KEY)', 'CREATE VIEW v AS SELECT k FROM t';
	$c->await_equal;

	my $bob = $n2->session(user => 'bob');
	is($bob->query('CREATE TEMP VIEW mine AS SELECT k FROM v'), '', 'the view needs no privileges');
	$n2->sql('SELECT paxos_resync()');
	$n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
	is($n2->sql(q{SELECT count(*) FROM pg_class WHERE relname = 'mine'}), 0, 'it is dropped when the snapshot is loaded');
};

# PostgreSQL refuses some changes of a table whose row type is in use.  A local user must not make the command fail on
# its node alone (src/features/ddl/apply/alter.c, src/features/ddl/apply/temporary.c).
run_case 'local users of rows', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql($_)
	  for 'CREATE ROLE bob LOGIN', 'GRANT CREATE ON SCHEMA public TO bob', 'CREATE TABLE t (k int PRIMARY KEY, a int)',
	  'CREATE VIEW v AS SELECT t FROM t';
	$c->await_equal;
	my $columns = q{SELECT string_agg(atttypid::regtype::text, ',' ORDER BY attnum) FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 1};
	my $bob = $n2->session(user => 'bob');

	# Node 2 either applies the statement, or waits for the repair.
	my sub applied
	{
		my ($sql, $repair, $name) = @_;
		my $from = $n2->log_size;
		$n1->sql($sql);
		my $slot = $n1->sql('SELECT applied FROM paxos.status');
		PaxosCluster::poll('node 2 stops or catches up', sub {
			return $n2->sql("SELECT applied >= $slot FROM paxos.status") eq 't'
			  || join('', $n2->log_since($from)) =~ /of this node uses the row type/;
		});
		$bob->query($repair);
		return is($n2->sql_after_barrier($columns), $n1->sql($columns), $name);
	}

	is($bob->query('CREATE TEMP VIEW mine AS SELECT NULL::t IS NULL'), '', 'a temporary view names the row type');
	$n1->sql('ALTER TABLE t ALTER a TYPE numeric');
	is($n2->sql_after_barrier($columns), 'numeric', 'and gives way');

	is($bob->query('CREATE FUNCTION pg_temp.f() RETURNS bool RETURN NULL::t IS NULL'), '', 'a temporary function names it');
	$bob->query(q{CREATE FUNCTION pg_temp.g(t) RETURNS int LANGUAGE sql AS 'SELECT $1.k'});
	$n1->sql('ALTER TABLE t ALTER a TYPE bigint');
	is($n2->sql_after_barrier($columns), 'bigint', 'and gives way, too');
	is($bob->query('SELECT pg_temp.g((1, 2))'), 1, 'one that merely takes a row stays');

	is($bob->query('SET paxos.ddl = tables; CREATE TABLE l (v v) USING heap'), '', 'a local table stores rows through a view');
	$n1->sql('ALTER TABLE t ADD b text');
	is($n2->sql_after_barrier($columns), 'bigint,text', 'which does not hold up a column without a default');
	applied('ALTER TABLE t ADD c int DEFAULT 1', 'DROP TABLE l', 'the nodes agree on one with a default');
};

# A temporary function that uses a table's row type goes with the table, also if that is dropped along with another
# object (src/features/ddl/apply/object.c).
run_case 'dropped with schema', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql($_)
	  for 'CREATE ROLE bob LOGIN', 'CREATE SCHEMA s', 'GRANT USAGE ON SCHEMA s TO bob', 'CREATE TABLE s.t (k int PRIMARY KEY)';
	$c->await_equal;

	my $bob = $n2->session(user => 'bob');
	is($bob->query(q{CREATE FUNCTION pg_temp.f(s.t) RETURNS int LANGUAGE sql AS 'SELECT 1'}), '', 'it needs no privileges on the table');
	$n1->sql('DROP SCHEMA s CASCADE');
	is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_namespace WHERE nspname = 's'}), 0, 'the other node drops the schema, too');
};

# RENAME ATTRIBUTE ... CASCADE leaves a local table alone that gets another owner while the statement waits for it.
run_case 'typed table owner', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.yield_timeout = '60s'");
	my ($n1, $n2) = $c->nodes;
	my %alice = (user => 'alice');
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob; GRANT CREATE ON SCHEMA public TO alice, bob') for $n1, $n2;
	$n1->sql(q{SET paxos.ddl = 'all'; CREATE TYPE pair AS (a int)}, %alice);
	$c->await_equal;
	$n2->sql('CREATE TABLE typed OF pair USING heap', %alice);
	my $s = $n2->session;
	$s->query('BEGIN; ALTER TABLE typed OWNER TO bob');
	my $from = $n2->log_size;
	my $h = $n1->start_sql(q{SET paxos.ddl = 'all'; ALTER TYPE pair RENAME ATTRIBUTE a TO z CASCADE}, %alice);
	$n2->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND wait_event_type = 'Lock'});
	$s->query('COMMIT');
	$n1->finish_sql($h);
	my $q = q{SELECT relowner::regrole, attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE relname = 'typed' AND attnum = 1};
	PaxosCluster::poll('the learner has tried it', sub { $n2->log_since($from) =~ /of this node uses/ || $n2->sql($q) =~ /z/ });
	is($n2->sql($q), 'bob|a', "another role's table keeps its column");
};

# A local table that uses a type is committed while a statement about that type waits for a lock.  A superuser applies
# ALTER TYPE, which must not cascade to the table (src/features/ddl/apply/object.c).  Nor may the table decide the result (src/features/ddl/bindings/impostor.c).
run_case 'typed table during wait', sub {
	my $c = PaxosCluster->new(nodes => 2, conf => "paxos.yield_timeout = '60s'\npaxos.connect_timeout = '20s'");
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $n1, $n2;
	$n1->sql(<<~'SQL', %app);
	SET paxos.ddl = 'all';
	CREATE TYPE ty AS (a int);
	CREATE DOMAIN d AS text DEFAULT pg_create_physical_replication_slot('made')::text;
	SQL
	$c->await_equal;

	# These sessions must not wait for the apply worker.
	local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

	# A new table is committed as soon as that process waits for it.
	my sub alter_during_creation
	{
		my ($waiter) = @_;
		my $creator = $n2->session(%app);
		$creator->query('BEGIN; CREATE TABLE typed OF ty USING heap; INSERT INTO typed VALUES (1)');
		my $alter = $n1->start_sql(q{SET paxos.ddl = 'all'; ALTER TYPE ty ADD ATTRIBUTE b d CASCADE}, %app);
		$n2->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE $waiter AND wait_event_type = 'Lock'");
		$creator->query('COMMIT');
		$creator->close;
		return $n1->finish_sql($alter);
	}

	alter_during_creation(q{(application_name = 'paxos_ext check' OR backend_type = 'paxos learner')});
	is($n2->sql('SELECT slot_name FROM pg_replication_slots'), '', 'the advance check evaluates no default');

	# On a slow machine the check can have given up, and the statement has then gone into the log.
	$n2->sql('DROP TABLE IF EXISTS typed; SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots');
	$c->await_equal;
	$n1->sql(q{SET paxos.ddl = 'all'; ALTER TYPE ty DROP ATTRIBUTE IF EXISTS b}, %app);
	$c->await_equal;

	my $from = $n2->log_size;
	is(alter_during_creation(q{backend_type = 'paxos learner'})->{err}, '', 'a statement passes the check while the table is not committed');
	PaxosCluster::poll('the learner has tried it',
		sub { $n2->log_since($from) =~ /table public.typed of this node uses/ || $n2->sql('SELECT count(*) FROM pg_replication_slots') });
	is($n2->sql('SELECT slot_name FROM pg_replication_slots'), '', 'the learner evaluates no default either');
	$n2->sql('DROP TABLE typed');
	is($c->same_everywhere(q{SELECT string_agg(attname, ' ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = 'ty'::regclass AND NOT attisdropped},
			'it goes on when the table is gone'), 'a b', '... and adds the attribute');

	# ---- an error that such a table causes is no result ----

	$n1->sql(q{SET paxos.ddl = 'all'; CREATE DOMAIN base AS int; CREATE VIEW v AS SELECT 1::base; CREATE DOMAIN derived AS base}, %app);
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY, x base) USING paxos', %app);
	$c->await_equal;
	my $s = $n2->session(%app);
	$s->query('BEGIN; CREATE TABLE late (x derived) USING heap; INSERT INTO late VALUES (-1); LOCK v IN ROW EXCLUSIVE MODE');
	my $alter_domain = $n1->start_sql(q{SET paxos.ddl = 'all'; ALTER DOMAIN base ADD CONSTRAINT positive CHECK (VALUE > 0)}, %app);
	$n2->poll_sql(q{SELECT count(*) > 0 FROM pg_locks WHERE relation = 'v'::regclass AND NOT granted});
	$from = $n2->log_size;
	$s->query('COMMIT');
	PaxosCluster::poll('the learner has tried it', sub { $n2->log_since($from) =~ /of this node uses|divergence/ });
	$s->query('DROP TABLE late');
	is($n1->finish_sql($alter_domain)->{err}, '', 'ALTER DOMAIN succeeds');
	is($c->same_everywhere(q{SELECT count(*) FROM pg_constraint WHERE conname = 'positive'}, 'ALTER DOMAIN has the same result on all nodes'),
		1, '... although a local table has violated it');
};

done_testing();
