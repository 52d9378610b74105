# What a role does on one node does not make that node skip or fail replicated DDL.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosExtensions qw(create_local_extension keep_extensions_local);
use Test::More;

# No catalog keeps the expression of ALTER COLUMN ... TYPE ... USING.  What it names must not stop the nodes that lack it
# (src/features/ddl/origin/alter_clauses.c).
run_case 'names in using', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1) = $c->nodes;
	my %guest = (user => 'guest');
	$_->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest') for $c->nodes;
	$n1->sql('CREATE EXTENSION citext');
	$n1->sql($_, %guest)
	  for 'CREATE TABLE t (a int, b text) USING paxos', q{INSERT INTO t VALUES (2, 'x')}, 'CREATE COLLATION own FROM "C"',
	  'CREATE OPERATOR ### (function = int4pl, leftarg = int, rightarg = int)';

	$n1->fails('ALTER TABLE t ALTER b TYPE text USING b::citext', '55000', qr/extension "citext" does not exist/, 'a type of an extension', %guest);
	$n1->sql("ALTER TABLE t $_", %guest) for 'ALTER a TYPE bigint USING a ### a', 'ALTER b TYPE varchar USING b COLLATE own';
	is($c->same_everywhere('TABLE t', 'a local operator and collation'), '4|x', 'are used by the origin');

	$n1->sql("ALTER TABLE t $_", %guest) for 'ALTER a TYPE int USING coalesce(greatest(a, 5), 0)', 'ADD r int[] DEFAULT ARRAY[1, 2]';
	is($c->same_everywhere('TABLE t', 'expressions with lists of arguments'), '5|x|{1,2}', 'are accepted');

	$n1->sql(q{SET TimeZone = 'Asia/Kolkata'; SET DateStyle = SQL; SET extra_float_digits = -14; ALTER TABLE t}
		  . q{ ALTER a TYPE float8 USING '1.25'::float8, ALTER b TYPE timestamptz USING '2020-01-01 00:00+00'});
	is($c->same_everywhere(q{SELECT a, b = '2020-01-01 00:00+00' FROM t}, 'constants'), '1.25|t', 'keep their values with any settings');
};

# No local object makes one node skip a REVOKE (src/entry/hooks/dependents.c, src/features/gate/function_names.c, src/base/error.c).
run_case 'no missed revoke', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest LOGIN',
	  'GRANT CREATE ON SCHEMA public TO app', 'CREATE SCHEMA guest AUTHORIZATION guest';
	$n->sql('CREATE VIEW _v AS SELECT 1; CREATE TABLE card (id int); GRANT SELECT ON _v, card TO guest', user => 'app');

	$n->sql('CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq)', user => 'guest');
	is($n->try('SET paxos.ddl = tables; CREATE OPERATOR =#= (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq, COMMUTATOR = ===)', user => 'guest')->{sqlstate},
		'0A000', 'a local operator cannot be linked to a replicated one');

	$n->sql(<<~'SQL', user => 'guest');
	SET paxos.ddl = tables;
	CREATE DOMAIN _v AS int;
	RESET paxos.ddl;
	CREATE DOMAIN v AS int;
	CREATE FUNCTION mentions(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true /* _v */';
	CREATE DOMAIN checked AS int CHECK (mentions(VALUE));
	SQL
	$n->sql('REVOKE SELECT ON _v FROM guest', user => 'app');
	is($m->sql_after_barrier(q{SELECT has_table_privilege('guest', '_v', 'SELECT')}), 'f', 'the name of an array type decides nothing');

	$m->sql(<<~'SQL');
	SET paxos.ddl = tables;
	CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'DECLARE i int; BEGIN SELECT 1 INTO STRICT i FROM pg_authid WHERE false; END';
	CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
	ALTER EVENT TRIGGER audit ENABLE REPLICA;
	SQL
	$n->sql('REVOKE SELECT ON card FROM guest', user => 'app');
	$m->poll_sql('SELECT stuck FROM paxos.status');
	$m->sql(q{SET paxos.ddl = tables; ALTER FUNCTION audit SECURITY DEFINER});
	$m->poll_sql(q{SELECT stuck_why ~ 'no rows' FROM paxos.status});
	$m->sql('ALTER EVENT TRIGGER audit DISABLE');
	$c->await_equal;
	is($m->sql(q{SELECT has_table_privilege('guest', 'card', 'SELECT')}), 'f', 'a node waits if its event trigger fails');

	$_->sql(<<~'SQL') for $c->nodes;
	SET paxos.ddl = tables;
	CREATE FUNCTION reject() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'bad name'; END$$;
	CREATE EVENT TRIGGER reject ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION reject();
	ALTER EVENT TRIGGER reject ENABLE REPLICA;
	SQL
	like($n->try('ALTER TABLE card RENAME TO bad', user => 'app')->{err}, qr/bad name/, 'a trigger can reject a statement on all nodes');
	is($n->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'command failed'}), 0, 'which needs no vote of all members');
};

# ALTER COLUMN ... TYPE converts the default, and parses statistics objects again.  Neither may come to use an object that
# only the origin has, or the statement would fail on the other nodes (src/features/gate/origin.c).
run_case 'parts parsed again', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql(<<~'SQL', %app);
	CREATE TYPE e AS ENUM ('x');
	CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN 1;
	CREATE TABLE t (a text, b int);
	CREATE STATISTICS by_cast ON (length(a)) FROM t;
	CREATE STATISTICS by_overload ON (f(b)) FROM t;
	CREATE FUNCTION late() RETURNS int RETURN (SELECT count(*) FROM t);
	CREATE TABLE p (k int, d int DEFAULT late()) PARTITION BY LIST (k);
	CREATE TABLE q (k int, d int DEFAULT late()) PARTITION BY LIST (k);
	CREATE TABLE r (k int, d int DEFAULT late()) PARTITION BY LIST (k);
	CREATE TABLE q0 PARTITION OF q DEFAULT;
	CREATE TABLE q1 PARTITION OF q FOR VALUES IN (1);
	SET paxos.ddl = tables; CREATE TABLE r0 (k int, d int) USING heap; RESET paxos.ddl;
	ALTER TABLE r ATTACH PARTITION r0 DEFAULT;
	SET paxos.sequences = interleaved;
	CREATE TABLE s (k int, id serial) PARTITION BY LIST (k);
	CREATE TABLE s0 PARTITION OF s DEFAULT PARTITION BY LIST (k);
	ALTER TABLE ONLY s ALTER id DROP DEFAULT;
	SET paxos.ddl = tables;
	CREATE CAST (bigint AS e) WITH INOUT AS ASSIGNMENT;
	CREATE CAST (int AS e) WITH INOUT AS ASSIGNMENT;
	CREATE CAST (e AS text) WITH INOUT AS IMPLICIT;
	CREATE FUNCTION f(date) RETURNS int IMMUTABLE RETURN 1;
	SQL

	is($n1->sql("SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = '$_->[0]'::regclass"), 'late()', $_->[1])
	  for [ q1 => 'a new partition gets a default that depends on a table' ], [ r => 'a table that becomes local keeps it' ];
	is($n1->try("ALTER TABLE $_->[0] USING NULL", %app)->{sqlstate}, '0A000', $_->[1])
	  for [ 'p ALTER d TYPE e' => 'no local cast converts it' ],
	  [ 's ALTER id TYPE e' => "nor a default with a parent's sequence" ],
	  [ 't ALTER b TYPE date' => 'a statistics object calls no local function' ],
	  [ 't ALTER a TYPE e' => 'nor uses a local cast' ];
	$n1->sql('ALTER TABLE t ALTER a TYPE varchar, ALTER b TYPE smallint', %app);
	$c->same_everywhere(q{SELECT array_agg(atttypid::regtype ORDER BY attname) FROM pg_attribute WHERE attrelid IN ('t'::regclass, 'p'::regclass)},
		'the types of the columns');
};

# No local object or privilege makes one node skip another role's DDL (src/features/ddl/apply/alter.c, src/features/ddl/apply/object.c).
run_case 'no missed ddl', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.ddl = 'all'\n");
	my ($n, $m) = $c->nodes;
	$_->sql('SET paxos.ddl = tables; CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; CREATE SCHEMA own; GRANT ALL ON SCHEMA own TO app') for $c->nodes;

	$m->sql('CREATE TABLE t_id_seq () USING heap');
	$n->sql('CREATE TABLE t (id serial PRIMARY KEY) USING paxos');
	is($n->try('CREATE SEQUENCE t_id_seq')->{sqlstate}, '42P07', "the name of a column's sequence is taken on the origin");
	$n->sql('CREATE SEQUENCE IF NOT EXISTS t_id_seq');
	is($n->sql(q{SELECT pg_get_serial_sequence('t', 'id')}), 'public.t_id_seq', 'and stays with it');
	$n->sql('CREATE SEQUENCE IF NOT EXISTS t_id_seq1 MAXVALUE 777');
	is($m->sql_after_barrier(q{SELECT max_value FROM pg_sequences WHERE sequencename = 't_id_seq1'}), 777, 'on another node it gives way');

	$n->sql('CREATE VIEW whole AS SELECT t FROM t');
	$c->await_equal;
	my $guest = $m->session(user => 'guest');
	$guest->query('CREATE TEMP TABLE nested (w whole)');
	$n->sql('ALTER TABLE t ADD s serial, ENABLE ROW LEVEL SECURITY');
	$m->poll_sql('SELECT stuck FROM paxos.status');
	$guest->close;
	$c->await_equal;
	is($m->sql(q{SELECT relrowsecurity FROM pg_class WHERE relname = 't'}), 't', 'a node waits for a temporary table that uses the row type');

	# The trigger takes USAGE away just before the statement is executed.
	$n->sql('CREATE TABLE own.card (id int PRIMARY KEY) USING paxos; GRANT SELECT ON own.card TO guest', user => 'app');
	$m->sql_after_barrier(<<~'SQL');
	SET paxos.ddl = tables;
	CREATE FUNCTION close_schema() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql
	AS $$BEGIN UPDATE pg_namespace SET nspacl = NULL WHERE nspname = 'own'; END$$;
	CREATE EVENT TRIGGER close_schema ON ddl_command_start WHEN TAG IN ('REVOKE') EXECUTE FUNCTION close_schema();
	ALTER EVENT TRIGGER close_schema ENABLE REPLICA;
	SQL
	$n->sql('REVOKE SELECT ON own.card FROM guest', user => 'app');
	$m->poll_sql('SELECT stuck FROM paxos.status');
	$m->sql('ALTER EVENT TRIGGER close_schema DISABLE');
	$c->await_equal;
	is($m->sql(q{SELECT has_table_privilege('guest', 'own.card', 'SELECT')}), 'f', 'and for USAGE on a local schema');

	$n->sql('CREATE SCHEMA t');
	$guest = $m->session(user => 'guest');
	$guest->query('CREATE FUNCTION pg_temp.id() RETURNS int RETURN 1');
	my $late = $n->session;
	$late->query('SET paxos.row_locks = local; SET paxos.read_consistency = local');
	is($n->overtaken($late, 'CREATE VIEW aliased AS SELECT t.id FROM t', sub { $m->sql('CREATE DOMAIN t.id AS int') }), '', 'concurrent DDL succeeds');
	is($m->sql_after_barrier(q{SELECT to_regclass('aliased')}), 'aliased', 'also on a node with a temporary function of that name');
	$_->close for $guest, $late;

	$n->sql(q{CREATE TABLE grid (id int PRIMARY KEY, a int[]) USING paxos; INSERT INTO grid VALUES (1, '{{1},{2}}')});
	$c->await_equal;
	$guest = $m->session(user => 'guest');
	$guest->query(q{CREATE FUNCTION pg_temp.of_row(grid) RETURNS int LANGUAGE sql AS 'SELECT 1'});
	is($n->try('ALTER TABLE grid ADD CHECK (array_position(a, 1) > 0)')->{sqlstate}, '23514', 'a value is not supported');
	is($m->sql_after_barrier('SELECT stuck FROM paxos.status'), 'f', 'which does not stop a node with a local user of the row type');
	$guest->close;
};

# What an ordinary role changes on one node does not make a DROP have another result there, nor reach an extension
# (src/features/ddl/apply/object.c, src/features/ddl/apply/statement.c, src/entry/hooks/dependents.c).
run_case 'drops of one node', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $LOCAL = 'SET paxos.ddl = tables;';
	$n1->sql($_) for 'SELECT paxos_replicate_database()',
	  'CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app';
	keep_extensions_local($c);
	create_local_extension([ $c->alive ], 'hstore', %app);
	$n1->sql($_, %app) for 'CREATE TABLE own (id int PRIMARY KEY)', 'CREATE SEQUENCE numbers';
	$n1->sql('CREATE TABLE other (id int PRIMARY KEY, h hstore)');
	$c->await_equal;
	my $COLUMN = q{SELECT count(*) FROM pg_attribute WHERE attrelid = 'other'::regclass AND attname = 'h'};

	my sub member_of { my ($type) = @_; return "CREATE FUNCTION pg_temp.f($type) RETURNS int LANGUAGE sql AS 'SELECT 1'; SET paxos.ddl = tables; ALTER EXTENSION hstore ADD FUNCTION pg_temp.f($type); RESET paxos.ddl" }
	$n2->fails('BEGIN; CREATE TEMP TABLE brief () ON COMMIT DROP; ' . member_of('brief') . '; COMMIT',
		'0A000', qr/cannot drop extension/, 'ON COMMIT DROP does not cascade to an extension', %app);

	my $session = $n2->session(%app);
	unlike($session->query(member_of('own')), qr/ERROR/, 'a member depends on a consensus table');
	$n1->sql('DROP TABLE own', %app);
	is($n2->sql_after_barrier($COLUMN), 1, 'dropping that leaves the extension alone');
	$n1->sql('CREATE SCHEMA whole; CREATE TABLE whole.t (id int PRIMARY KEY); GRANT USAGE ON SCHEMA whole TO app');
	unlike($session->query(member_of('whole.t')), qr/ERROR/, "a member depends on another role's table");
	$n1->sql('DROP SCHEMA whole CASCADE');
	is($n2->sql_after_barrier(q{SELECT to_regnamespace('whole')}), '', 'that does not keep its schema on one node');
	$n2->fails('ALTER EXTENSION hstore ADD SEQUENCE numbers', '0A000', qr/ALTER EXTENSION ADD/, 'a replicated sequence cannot be added', %app);

	my $ADD_LATE = "$LOCAL CREATE FUNCTION late() RETURNS int RETURN 1; BEGIN; ALTER EXTENSION hstore ADD FUNCTION late()";
	$session->query($ADD_LATE);
	$n1->sql('CREATE FUNCTION late() RETURNS int RETURN 1', %app);
	$c->await_equal;
	$session->query('COMMIT');
	$n1->sql('DROP FUNCTION late', %app);
	is($n2->sql_after_barrier(q{SELECT to_regproc('late')}), '', 'a member that was added concurrently is dropped everywhere');

	$session->query($ADD_LATE);
	$n1->sql('CREATE FUNCTION late() RETURNS int RETURN 1', %app);
	$c->await_equal;
	$session->query('COMMIT');
	like($session->query('CREATE EXTENSION tcn SCHEMA ' . $session->query('SELECT pg_my_temp_schema()::regnamespace')), qr/42939.*in a temporary schema/, 'no extension is temporary');
	$session->close;
	$c->misses_the_log($n2, sub { $c->await_leader; $n1->sql('DROP FUNCTION late', %app) });
	is($n2->sql_after_barrier(q{SELECT to_regproc('late')}), '', 'a snapshot drops such a member, too');

	$n1->sql(q{CREATE TYPE mood AS ENUM ('glad'); CREATE TABLE moods (m mood PRIMARY KEY)}, %app);
	$n2->sql_after_barrier('SELECT 1');
	$n2->sql("$LOCAL CREATE CAST (mood AS text) WITH INOUT AS IMPLICIT", %app);
	is($n2->try('CREATE TABLE refers (m mood PRIMARY KEY REFERENCES moods)', %app)->{err}, '', 'a local cast does not stop its node at a foreign key');
};

done_testing();
