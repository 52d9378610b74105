# Nothing that a role defines keeps a node from loading a snapshot.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A snapshot could not create an expression that names its own table (src/features/ddl/deparse/table_rules.c, src/features/ddl/origin/policy.c).
run_case 'names of own table', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	$node->fails($_, '0A000', qr/names its own table/, $_)
	  for q{CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (OLD.tableoid = 't'::regclass) EXECUTE FUNCTION suppress_redundant_updates_trigger()},
	  q{CREATE POLICY p ON t USING (id > 0 AND has_table_privilege('t'::regclass, 'UPDATE'))},
	  q{ALTER TABLE t ADD CHECK (id > 0 AND 't'::regclass IS NOT NULL)},
	  q{CREATE TABLE u (id int CHECK (id > 0 AND 'u'::regclass IS NOT NULL)) USING paxos};
	is($node->sql('SELECT count(*) FROM paxos.alarms'), 0, 'no command has failed');
	$node->sql('SELECT paxos_replicate_database()');
	is($node->try(q{CREATE POLICY p ON t USING (has_table_privilege('t'::regclass, 'UPDATE'))})->{err}, '', 'a replicated database can have the policy');
};

# What a dropped attribute or column leaves behind must not make a node that joins differ
# (src/features/ddl/deparse/object.c, src/features/ddl/origin/alter.c).
run_case 'dropped attributes', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;

	$n1->sql(<<~'SQL');
	SET paxos.ddl = 'all';
	CREATE TYPE c AS (x int, a int, y text);
	ALTER TYPE c DROP ATTRIBUTE x, DROP ATTRIBUTE y;
	SQL
	PaxosSchema::join_anew($c, $n2);
	is($_->sql('SELECT ROW(pg_backend_pid())::c IS NOT NULL'), 'f', 'a snapshot keeps dropped attributes: node ' . $_->id) for $n1, $n2;

	$n1->sql('CREATE TYPE converted AS (x int, a int); ALTER TYPE converted DROP ATTRIBUTE x; SELECT paxos_replicate_database()');
	is($n2->sql_after_barrier('SELECT ROW(pg_backend_pid())::converted IS NOT NULL'), 'f', 'so does the conversion of a database');

	$n1->sql('CREATE TABLE t (id int PRIMARY KEY, x text); ALTER TABLE t DROP x');
	PaxosSchema::same_after_snapshot($c);
	is(join(' ', map { $_->sql(q{SELECT reltoastrelid <> 0 FROM pg_class WHERE relname = 't'}) } $n1, $n2), 't f', 'only one node has a TOAST table');
	$_->fails('ALTER TABLE t ADD y int, SET (toast.bogus = 1)', '22023', qr/bogus/, 'an invalid option for it: node ' . $_->id) for $n1, $n2;
	is($n2->try('ALTER TABLE t ADD y int, SET (toast.autovacuum_enabled = off)')->{err}, '', 'a valid one');
	$c->same_everywhere(q{SELECT relnatts FROM pg_class WHERE relname = 't'}, 'the nodes have the same columns');
};

# No constraint of a domain keeps a node from loading a snapshot: neither one with a user's function in a generated column
# (src/formats/tables/origin_only.c), nor one that is newer than the partitions (src/features/snapshot/load.c).
run_case 'domains in snapshots', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

	my $definitions = <<~'END';
	CREATE FUNCTION spy_#(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'spy called'; RETURN true; END$$;
	CREATE DOMAIN spied_# AS int CHECK (spy_#(VALUE));
	CREATE DOMAIN later_# AS int;
	CREATE DOMAIN indirect_# AS int CHECK (VALUE::later_# > 0);
	CREATE DOMAIN plain_# AS int CHECK (VALUE > 0);
	CREATE TABLE t_# (x int CHECK (x::spied_# > 0), a spied_# GENERATED ALWAYS AS (x + 1) STORED, b int GENERATED ALWAYS AS (x::later_# + 2) STORED,
		c indirect_# GENERATED ALWAYS AS (x + 3) STORED, d plain_# GENERATED ALWAYS AS (x + 4) STORED);
	ALTER DOMAIN later_# ADD CHECK (spy_#(VALUE)) NOT VALID;
	INSERT INTO t_# VALUES (1);
	END
	$n1->sql($definitions =~ s/#/converted/gr, %app);
	is($n1->try('SELECT paxos_replicate_database()')->{err}, '', 'the other member loads a converted database');
	$n1->sql($definitions =~ s/#/created/gr, %app);
	$n1->sql(<<~'END', %app);
	CREATE DOMAIN narrowed AS int;
	CREATE TABLE by_cast (x int) PARTITION BY LIST ((x::narrowed));
	CREATE TABLE by_cast_1 PARTITION OF by_cast FOR VALUES IN (1);
	CREATE TABLE by_cast_rest PARTITION OF by_cast DEFAULT;
	INSERT INTO by_cast VALUES (-1);
	CREATE TABLE by_column (x narrowed) PARTITION BY LIST (x);
	CREATE TABLE by_column_1 PARTITION OF by_column FOR VALUES IN (-1);
	ALTER DOMAIN narrowed ADD CHECK (VALUE > 0);
	END

	PaxosSchema::resync($c, $n2);
	is($n2->sql("TABLE t_$_"), '1|2|3|4|5', "a snapshot brings the rows of the $_ table") for qw(converted created);
	is($n2->sql('TABLE by_cast'), -1, 'and those of partitions');
	is(PaxosSchema::differences($n2, [$n1]), '', 'and the definitions');
	unlike($n2->log_since(0), qr/LOG: +spy called/, 'without calling the function');
};

# DETACH PARTITION CONCURRENTLY adds a constraint without reading the rows.  One that they violate would keep nodes from
# joining (src/features/ddl/origin/partition.c).
run_case 'bounds of detached', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'CREATE ROLE app LOGIN; SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO app';

	my $cases = 0;

	my sub detach
	{
		my ($type, $key, $bounds, $value, $constraints) = @_;
		my $t = 't' . ++$cases;
		$n1->sql($_, %app)
		  for "CREATE TABLE $t (k $type) PARTITION BY $key", "CREATE TABLE ${t}_part PARTITION OF $t FOR VALUES $bounds",
		  "INSERT INTO $t VALUES ($value)";
		my $result = $n1->try("ALTER TABLE $t DETACH PARTITION ${t}_part CONCURRENTLY", %app);
		ok($result->{ok}, "$type, $key: the partition is detached") or diag $result->{err};
		is($n2->sql("SELECT count(*) FROM pg_constraint WHERE conrelid = '${t}_part'::regclass"),
			$constraints, "with $constraints constraints");
		ok($n2->try("UPDATE ${t}_part SET k = k", %app)->{ok}, 'its row is valid');
		return;
	}

	$n1->sql($_, %app)
	  for q{CREATE TYPE mood AS ENUM ('z', 'm', 'a')}, 'CREATE DOMAIN feeling AS mood',
	  'CREATE CAST (mood AS text) WITH INOUT AS IMPLICIT';
	detach('feeling', 'RANGE (k)', q{FROM ('z') TO ('a')}, q{'m'}, 0);

	if (PaxosCluster::has_icu())
	{
		$n1->sql(q{CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)}, %app);
		detach('text', 'LIST (k COLLATE caseless)', q{IN ('a', 'b')}, q{'A'}, 0);
	}

	detach('varchar(5)', 'LIST (k)', q{IN ('a', 'b', NULL)}, q{'a'}, 1);
	detach('varchar(5)', 'RANGE (k)', q{FROM ('a') TO ('c')}, q{'b'}, 1);
	detach('numeric(5, 2)', 'RANGE (k)', 'FROM (-1) TO (MAXVALUE)', 1, 1);
	detach('bigint', 'LIST (k)', 'IN (' . join(', ', 1 .. 200) . ')', 1, 1);

	PaxosSchema::same_after_snapshot($c);
};

# Nothing that an ordinary role defines or stores keeps a snapshot from loading.
run_case 'loadable snapshots', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.statement_timeout = 60s\npaxos.ddl = all\n");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $setup = "SET paxos.ddl = 'tables'; CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app;"
	  . 'CREATE EXTENSION isn; CREATE EXTENSION seg';
	$_->sql($setup) for $c->nodes;

	# ---- values without a working binary form ----

	$n1->sql(<<~'END', %app);
	CREATE DOMAIN book AS isbn13;
	CREATE TYPE pair AS (a int, b int2vector);
	CREATE TABLE isbns (id int PRIMARY KEY, v isbn13, note text, bytes bytea, at timestamptz, f float8, twice int GENERATED ALWAYS AS (id * 2) STORED) USING paxos;
	INSERT INTO isbns VALUES (1, '978-0-393-04002-9', E'a\tb\nc\rd\\N\\', '\x00ff5c', '2020-01-01 12:00+05', 0.1::float8 + 0.2),
		(2, NULL, E'\\.', '', 'infinity', 'NaN'), (3, NULL, '', NULL, NULL, NULL);
	INSERT INTO isbns (id, note) SELECT i, repeat('x', 1000) FROM generate_series(4, 2500) i;
	CREATE TABLE books (v book[]) USING paxos;
	INSERT INTO books VALUES ('{978-0-393-04002-9}'), (NULL);
	CREATE TABLE vectors (v int2vector) USING paxos;
	INSERT INTO vectors VALUES (''), ('1 2'), ('');
	CREATE TABLE pairs (v pair) USING paxos;
	INSERT INTO pairs VALUES (ROW(1, ''));
	CREATE TABLE segs (v seg) USING paxos;
	INSERT INTO segs VALUES ('1 .. 2');
	END

	# ---- objects that cannot be created in any order ----

	$n1->sql(<<~'END', %app);
	CREATE VIEW a AS SELECT 1 AS x;
	CREATE VIEW b AS SELECT x FROM a;
	CREATE FUNCTION from_b() RETURNS int RETURN (SELECT x FROM b);
	CREATE FUNCTION seven() RETURNS int RETURN 7;
	CREATE DOMAIN counted AS int DEFAULT seven();
	CREATE FUNCTION zero() RETURNS counted RETURN 0;
	CREATE TABLE counts (n counted) USING paxos;
	END
	$n1->fails($_, '0A000', qr/would depend on itself/, $_, %app)
	  for 'CREATE OR REPLACE VIEW a AS SELECT x FROM b', 'CREATE OR REPLACE VIEW a AS SELECT from_b() AS x',
	  'CREATE OR REPLACE VIEW a AS SELECT x FROM a', 'CREATE OR REPLACE FUNCTION seven() RETURNS int RETURN seven()',
	  q{CREATE OR REPLACE VIEW a AS SELECT 'a'::regclass::int AS x}, q{CREATE OR REPLACE VIEW a AS SELECT ('(1)'::a).x},
	  'ALTER DOMAIN counted SET DEFAULT 1::counted + 1', 'ALTER DOMAIN counted SET DEFAULT zero()', 'BEGIN; CREATE OR REPLACE VIEW a AS SELECT x FROM b; COMMIT';
	$n1->fails($_, '0A000', qr/would depend on a consensus table/, $_, %app)
	  for 'CREATE OR REPLACE FUNCTION seven() RETURNS int RETURN (SELECT count(*) FROM counts)',
	  'CREATE FUNCTION rows() RETURNS int RETURN (SELECT count(*) FROM segs); CREATE DOMAIN late AS int DEFAULT rows()';

	# ---- a long chain with 2^110 paths, whose oldest object has to come last ----

	$n1->sql(<<~'END', %app);
	CREATE VIEW top AS SELECT 1 AS x;
	CREATE FUNCTION f0() RETURNS int RETURN 1;
	CREATE FUNCTION f1() RETURNS int RETURN 1;
	DO $$ BEGIN FOR i IN 2 .. 110 LOOP
		EXECUTE format('CREATE FUNCTION f%s() RETURNS int RETURN f%s() + f%s()', i, i - 1, i - 2);
	END LOOP; END $$;
	CREATE OR REPLACE VIEW top AS SELECT f110() AS x;
	END

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$new->sql($setup);
	$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
	ok($new->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded'), 'a new node loads a snapshot');
	for (qw(isbns books vectors pairs segs paxos.objects))
	{
		my $row = $_ eq 'paxos.objects' ? 'definition' : 't::text';
		my $digest = "SELECT count(*), md5(string_agg($row, '|' ORDER BY $row)) FROM $_ t";
		is($new->sql($digest), $n1->sql($digest), "with the same $_");
	}
};

# Dropping an operator updates its commutator.  A snapshot does not take that local operator for one that it has created.
run_case 'touched operator', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	my %other = (user => 'other');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(<<~'END');
	CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO other;
	CREATE FUNCTION meant(anyelement, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT false';
	CREATE OPERATOR === (FUNCTION = meant, LEFTARG = anyelement, RIGHTARG = anyelement);
	END
	$n1->sql('CREATE OPERATOR ~~~ (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int)', %other);
	$c->await_equal;
	$n3->sql(<<~'END', %other);
	SET paxos.ddl = tables;
	CREATE FUNCTION planted(int, int) RETURNS bool RETURN true;
	CREATE OPERATOR === (FUNCTION = planted, LEFTARG = int, RIGHTARG = int);
	END

	# DDL refuses to link a local operator to a replicated one, but a snapshot must not rely on that.
	$n3->sql(<<~'END');
	SET paxos.ddl = tables;
	UPDATE pg_operator SET oprcom = '~~~(int,int)'::regoperator WHERE oid = '===(int,int)'::regoperator;
	UPDATE pg_operator SET oprcom = '===(int,int)'::regoperator WHERE oid = '~~~(int,int)'::regoperator;
	END

	my $applied = $n3->sql('SELECT applied FROM paxos.status');
	$n3->stop;
	$n1->sql('DROP OPERATOR ~~~ (int, int)', %other);
	$n1->sql('CREATE VIEW v AS SELECT 1 === 1 AS planted');
	$n1->fill_log(100);
	$c->cut_logs($applied, $n1, $n2);
	$n3->start;
	$n3->poll_sql(q{SELECT state = 'loaded' OR last_error ~ 'belongs to role' FROM paxos.snapshot_progress});
	like(join('', $n3->log_since(0)), qr/operator public\.===\(integer,integer\) of this node belongs to role "other"/, 'the node objects')
	  and $n3->sql('SET paxos.ddl = tables; SET paxos.read_consistency = local; DROP OPERATOR === (int, int)');
	$n3->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
	is($n3->sql('SELECT planted FROM v'), 'f', 'the view has the right operator');
};

# No change of an object that a table uses indirectly keeps a node from loading a snapshot (src/features/ddl/catalog/object_order.c).  Nor
# does an object that DROP INDEX has taken along.
run_case 'objects that tables need', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, undef, $n3) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(<<~'SQL');
	CREATE TABLE other (a int);
	CREATE INDEX by_a ON other (a);
	CREATE POLICY p ON other USING ('by_a'::regclass IS NULL);
	CREATE VIEW v AS SELECT 1 AS a;
	CREATE FUNCTION f(int, int) RETURNS bool IMMUTABLE RETURN true;
	CREATE FUNCTION g(int, int) RETURNS bool IMMUTABLE RETURN true;
	CREATE OPERATOR === (function = f, leftarg = int, rightarg = int);
	CREATE OPERATOR ==> (function = g, leftarg = int, rightarg = int);
	CREATE TABLE t (a int CHECK (a === 1), b bool GENERATED ALWAYS AS (a ==> 1) STORED, c bool DEFAULT (NULL::v IS NULL));
	SQL

	$n1->fails("CREATE OR REPLACE $_", '0A000', qr/would depend on a consensus table/, $_)
	  for 'FUNCTION f(int, int) RETURNS bool IMMUTABLE RETURN EXISTS (TABLE other)', 'VIEW v AS TABLE other';
	$n1->fails('ALTER FUNCTION g VOLATILE', '0A000', qr/must remain immutable/, 'the operator of a generated column');
	$n1->fails("DROP INDEX $_ by_a", '2BP01', qr/policy p on table other depends/, "DROP INDEX $_ keeps a policy") for '', 'CONCURRENTLY';
	$n1->sql(q{CREATE MATERIALIZED VIEW m AS SELECT 'by_a'::regclass IS NULL AS a});
	$n1->sql('DROP INDEX by_a CASCADE');
	is($c->same_everywhere(q{SELECT to_regclass('m') IS NULL AND count(*) = 0 FROM pg_policy}, 'dependents'), 't', 'CASCADE drops them on all nodes');
	is($n1->sql(q{SELECT count(*) FROM paxos.object WHERE classid = 'pg_policy'::regclass}), 0, 'DROP INDEX leaves no trace of a policy');
	PaxosSchema::resync($c, $n3);
	pass('a member loads a snapshot');
};

done_testing();
