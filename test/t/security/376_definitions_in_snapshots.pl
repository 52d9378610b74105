# The owners, names and definitions that ordinary roles choose do not keep a node from joining.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# Owners and names that a statement or snapshot cannot take for granted (src/features/ddl/bindings/binding.c, src/features/ddl/apply/definition.c,
# src/features/ddl/apply/names.c, src/features/snapshot/objects.c).
run_case 'owners and array names', sub {
	my $c = shared_cluster(nodes => 3, conf => "paxos.statement_timeout = '6s'");
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my %other = (user => 'other');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN SUPERUSER; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other');
	$c->await_equal;

	# ---- the members of an extension ----

	$n1->sql('CREATE EXTENSION citext', %app);
	$n1->sql(<<~'SQL', %app);
	CREATE TABLE mine (id citext PRIMARY KEY);
	CREATE VIEW my_view AS SELECT * FROM mine WHERE id = 'x';
	CREATE DOMAIN my_domain AS citext;
	CREATE TYPE my_type AS (a citext);
	CREATE FUNCTION my_function(citext) RETURNS int LANGUAGE sql RETURN 1;
	SQL
	$n1->sql(<<~'SQL', %other);
	CREATE TABLE t (id citext PRIMARY KEY);
	CREATE TABLE r (id citext);
	CREATE FUNCTION f(citext) RETURNS int LANGUAGE sql RETURN 1;
	SQL

	my $open = $n1->session(%other);
	$open->query('BEGIN; CREATE TABLE late (id citext)');
	$n1->sql('ALTER ROLE app NOSUPERUSER');
	like($open->query('COMMIT'), qr/40001/, 'a transaction fails if the owner of a member that its DDL uses is demoted before the commit');
	$open->close;
	$n1->sql('ALTER ROLE app SUPERUSER');
	is($n1->try('BEGIN; CREATE TABLE early (id citext); ALTER ROLE app NOSUPERUSER; COMMIT')->{err}, '', '... unless it demotes the owner itself');
	$c->await_equal;

	for my $sql ('ALTER TABLE t RENAME id TO k', 'BEGIN; ALTER TABLE t RENAME k TO id; COMMIT', 'REVOKE ALL ON FUNCTION f FROM PUBLIC')
	{
		is($n1->try($sql, %other)->{err}, '', $sql);
	}

	my $key = 'ALTER TABLE r ADD FOREIGN KEY (id) REFERENCES t';
	for my $sql ('CREATE TABLE u (id citext)', 'CREATE DOMAIN d AS citext', "BEGIN; $key; COMMIT")
	{
		like($n1->try($sql, %other)->{err}, qr/ERROR: .*HINT: .*REASSIGN OWNED/s, $sql);
	}
	like($n1->try($key, %other)->{err}, qr/42501: .*belongs to role "app"/, 'a command that only the slot refuses fails on all nodes');
	$c->await_equal;

	# A node that cannot load a snapshot accepts no REASSIGN OWNED, but the next snapshot brings the attributes of the role.
	my $from = $n2->log_size;
	$n2->sql('SELECT paxos_resync()');
	PaxosCluster::poll('the snapshot fails', sub { $n2->log_since($from) =~ /could not load a snapshot/ });
	like($n2->log_since($from), qr/could not load a snapshot: .*REASSIGN OWNED/, 'a snapshot names the remedy');
	$n1->sql('ALTER ROLE app SUPERUSER');
	$n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
	$n1->sql('ALTER ROLE app NOSUPERUSER');
	$c->await_equal;
	$_->sql('REASSIGN OWNED BY app TO postgres') for $c->nodes;
	is($n1->try('CREATE TABLE u (id citext)', %other)->{err}, '', '... which works');
	$c->await_equal;

	# ---- an event trigger ----

	$n1->sql(<<~'SQL');
	ALTER ROLE app SUPERUSER;
	CREATE FUNCTION et() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
	CREATE EVENT TRIGGER et ON ddl_command_end EXECUTE FUNCTION et();
	ALTER EVENT TRIGGER et OWNER TO app;
	ALTER ROLE app NOSUPERUSER;
	SQL
	PaxosSchema::resync($c, $n2);
	is($n2->sql(q{SELECT evtowner::regrole, refobjid::regrole FROM pg_event_trigger e JOIN pg_shdepend ON (classid, objid) = (e.tableoid, e.oid)}),
		'app|app', 'a snapshot keeps the owner of an event trigger');

	# ---- more long names than PostgreSQL 15 has names for their array types ----

	my $long = 'p' x 62;
	my @endings = ('a' .. 'z', 'A' .. 'Z', 0 .. 7);
	$n1->sql('CREATE SCHEMA s AUTHORIZATION other');
	$n1->sql(join('; ', "CREATE VIEW s.${long}8 AS SELECT 1", "CREATE DOMAIN s.${long}9 AS int", map { qq{CREATE TABLE s."$long$_" ()} } @endings), %other);
	$n1->sql(qq{CREATE TABLE "$long$_" (); ALTER TABLE "$long$_" SET SCHEMA s}, %other) for qw(_ + -);
	$n1->sql("CREATE OR REPLACE VIEW s.${long}8 AS SELECT 2", %other);
	PaxosSchema::resync($c, $n2);
	is($n2->sql(q{SELECT count(*) FROM pg_type WHERE typnamespace = 's'::regnamespace AND typname ~ '^(p{62}|_)'}),
		130, 'a snapshot has all the types, and their array types');

	# ---- a local partitioned table of another role ----

	my $local = q{SET paxos.ddl = 'tables'; SET default_table_access_method = heap; CREATE TABLE parent (id int) PARTITION BY RANGE (id)};
	$n1->sql($local);
	$n2->sql($local, %other);
	$n1->sql('CREATE TABLE child (id int)');
	$n2->stop;
	$n1->sql('ALTER TABLE parent ATTACH PARTITION child DEFAULT');
	$from = $n2->log_size;
	$n2->start;
	my $owner = q{SELECT relowner::regrole FROM pg_class WHERE relname = 'parent'};
	PaxosCluster::poll('the statement is tried',
		sub { $n2->log_since($from) =~ /local relation "parent" blocks replication/ || $n2->sql($owner) ne 'other' });
	is($n2->sql($owner), 'other', "a superuser's partitioned table does not replace it");
	$n2->sql('ALTER TABLE parent RENAME TO kept', %other) if $n2->sql($owner) eq 'other';
	$c->await_equal;
};

# What an ordinary role defines does not keep a node from joining (src/features/snapshot, paxos.table_rest()).
run_case 'snapshot definitions', sub {
	my %app = (user => 'app');
	my $TRIGGER = q{RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.a := 7; RETURN NEW; END'};

	# Runs the statements on a node of its own, and adds a second one.  'check' gets the cluster and both nodes.
	my sub joins_after
	{
		my ($name, $sql, $check) = @_;
		my $c = PaxosCluster->new(nodes => 1);
		my ($n1) = $c->nodes;
		$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
		$n1->sql('GRANT CREATE ON SCHEMA public TO app');
		$n1->sql('CREATE ROLE local_role', database => 'template1', options => '-c paxos.ddl=tables');
		$n1->sql($sql, %app);

		my $n2 = $c->add_server;
		$n2->start;
		$n2->create_extension;
		$n1->sql("SELECT paxos_add_member('" . $n2->member_conninfo . "', 'two')");
		my $state = eval { PaxosSchema::await_snapshot($n2, 0); 'loaded' } // $@;
		if (is($state, 'loaded', "$name: a node joins"))
		{
			$c->await_equal;
			$check ? $check->($c, $n1, $n2) : is(PaxosSchema::differences($n2, [$n1]), '', "$name: with the same schema");
		}
		$c->stop_all;
		return;
	}

	joins_after('an option that is no number in SQL', q{CREATE TABLE t (a int, b int); ALTER TABLE t ALTER a SET (n_distinct = '0x10'), ALTER b SET (n_distinct = -0.5)});

	joins_after('a replica identity without its index', <<~'END', sub { is($_[2]->sql(q{SELECT relreplident FROM pg_class WHERE relname = 't'}), 'n', 'which means NOTHING') });
	CREATE TABLE t (a int NOT NULL); CREATE UNIQUE INDEX i ON t (a); ALTER TABLE t REPLICA IDENTITY USING INDEX i; DROP INDEX i;
	END

	joins_after('names of array types', <<~'END');
	CREATE TYPE _t AS ENUM ('a'); CREATE TABLE t (a int);
	CREATE TYPE e AS ENUM ('a'); CREATE TABLE _e (a e[]);
	CREATE TABLE u (a int); CREATE TABLE _u (a int); CREATE TABLE __u (a int);
	CREATE TYPE x AS ENUM (); CREATE TYPE _y AS ENUM (); ALTER TYPE x RENAME TO y;
	END

	joins_after('constructors of range types', <<~'END', sub {
	CREATE TYPE r AS RANGE (subtype = int); CREATE VIEW v AS SELECT r(1, 2), r_multirange(); ALTER TYPE r RENAME TO renamed;
	CREATE FUNCTION renamed(int, int) RETURNS int RETURN 1; CREATE TYPE r AS ENUM ();
	CREATE SCHEMA s; CREATE TYPE moved AS RANGE (subtype = date); CREATE TABLE t (a moved DEFAULT moved(NULL, NULL)); ALTER TYPE moved SET SCHEMA s;
	COMMENT ON TYPE s.moved IS 'x';
	END
		my ($c, $n1, $n2) = @_;
		$c->same_everywhere(q{SELECT string_agg(oid::regprocedure::text, ' ' ORDER BY oid::regprocedure::text) FROM pg_proc WHERE prosrc ~ 'range_constructor'},
			'with the same constructors');
		is($n2->sql('TABLE v'), '[1,2)|{}', 'which work');
		is(PaxosSchema::differences($n2, [$n1]), '', 'and the same schema');
	});

	joins_after('a policy with a subquery, for a local role', <<~'END');
	CREATE TABLE t (a int); CREATE TABLE u (a int); CREATE POLICY p ON t TO local_role USING (a IN (SELECT a FROM u));
	END

	joins_after('a trigger function in a local schema', <<~"END", sub { is($_[2]->sql('INSERT INTO t VALUES (1) RETURNING a'), 7, 'which fires') });
	SET paxos.ddl = tables; CREATE SCHEMA mine; CREATE FUNCTION mine."f'%s"() $TRIGGER; RESET paxos.ddl;
	CREATE TABLE t (a int); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION mine."f'%s"();
	END

	joins_after('constraint triggers and their constraints, renamed separately', <<~"END", sub {
	CREATE FUNCTION f() $TRIGGER; CREATE TABLE p (a int); CREATE TABLE t (a int) PARTITION BY LIST (a); ALTER TABLE t ATTACH PARTITION p DEFAULT;
	CREATE CONSTRAINT TRIGGER g AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION f();
	COMMENT ON CONSTRAINT g ON t IS 'parent'; COMMENT ON CONSTRAINT g ON p IS 'partition';
	CREATE TABLE u (a int); CREATE CONSTRAINT TRIGGER g AFTER INSERT ON u FOR EACH ROW EXECUTE FUNCTION f();
	ALTER TRIGGER g ON t RENAME TO h; ALTER TRIGGER g ON u RENAME TO "H h"; ALTER TABLE u ADD CONSTRAINT "H h" CHECK (a > 0);
	END
		$_[0]->same_everywhere(q{SELECT string_agg(concat_ws(' ', conrelid::regclass, tgname, conname, obj_description(c.oid)), ', ' ORDER BY conrelid::regclass::text)
			FROM pg_trigger JOIN pg_constraint c ON c.oid = tgconstraint WHERE contype = 't'}, 'with the same names');
	});

	# No other node is there to object.
	my $alone = PaxosCluster->new(nodes => 1)->node(1);
	$alone->sql('SELECT paxos_replicate_database()');
	$alone->sql('CREATE FUNCTION f() RETURNS int RETURN 1');
	$alone->fails("BEGIN ISOLATION LEVEL SERIALIZABLE; $_ SET transaction_isolation = serializable; COMMIT", '0A000',
		qr/sets transaction_isolation|"transaction_isolation" cannot be set locally in functions/,    # the latter is PostgreSQL's own
		"$_ cannot set the isolation level")
	  for q{CREATE FUNCTION g() RETURNS int LANGUAGE sql AS 'SELECT 1'}, 'ALTER FUNCTION f';
	$alone->fails(q{ALTER FUNCTION f SET default_text_search_config = 'postgres.pg_catalog.english'}, '0A000', qr/names a database/,
		'nor name the database, which can have another name on other nodes');
	$alone->fails("$_ = postgres", '0A000', qr/sets role or session_authorization/, "$_ is rejected")
	  for q{CREATE FUNCTION g() RETURNS int LANGUAGE sql AS 'SELECT 1' SET role}, 'ALTER FUNCTION f SET role',
	  'ALTER FUNCTION f SET session_authorization';

	# The text of these would name the copy on which they are tried, and no node could apply it.
	$alone->sql(q{CREATE TABLE t (a serial, b int); CREATE INDEX i ON t (b); CREATE FUNCTION known(regclass) RETURNS bool RETURN true});
	$alone->sql(q{SELECT paxos_set_sequence_mode('t_a_seq', 'interleaved')});
	$alone->sql(q{SET paxos.ddl = tables; CREATE TABLE mine (a text DEFAULT 'mine'::regclass) USING heap});
	for my $sql (q{ALTER TABLE t ALTER b SET DEFAULT nextval('t_a_seq') * 2}, q{ALTER TABLE t ALTER b SET DEFAULT 'i'::regclass::int},
		q{ALTER TABLE t ALTER b SET DEFAULT (ROW(1, 2)::t).a}, q{ALTER TABLE t ADD c text DEFAULT 't'::regclass},
		q{ALTER TABLE t ADD CHECK (known('t'))}, q{ALTER TABLE t ADD c int DEFAULT nextval('t_a_seq')},
		q{CREATE TABLE u (a text DEFAULT 'u'::regclass)}, 'ALTER TABLE mine SET ACCESS METHOD paxos')
	{
		my $result = $alone->try("SET statement_timeout = '10s'; $sql");
		is($result->{sqlstate}, '0A000', "rejected: $sql") or diag($result->{err});
		last if $result->{sqlstate} eq '40003';
	}
};

done_testing();
