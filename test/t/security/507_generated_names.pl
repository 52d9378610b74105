# Generated names, OIDs and unusual names give a role no way to disturb replicated DDL.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A default that calls nextval() does not affect a replicated object of another role that merely has the same name as its
# argument (src/features/ddl/apply/alter.c).
run_case 'nextval namesake', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n->sql(q{SET paxos.ddl = 'all'; CREATE SEQUENCE parameters});
	$n->sql('CREATE TABLE t (id int PRIMARY KEY, a bigint NOT NULL) PARTITION BY HASH (id) USING paxos', user => 'app');
	note $n->try(q{ALTER TABLE t ALTER a SET DEFAULT nextval('information_schema.parameters')}, user => 'app')->{err};
	is($n->sql(q{SELECT paxos_sequence_mode('public.parameters')}), 'ordered', 'the sequence is still replicated');
};

# No column can have a name that stands for a dropped column in a snapshot (src/features/ddl/deparse/table_rules.c).
run_case 'dropped column name', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	my $app = $n->session(user => 'app');
	my $name = '"........pg.dropped.2........"';
	$app->query($_)
	  for 'CREATE TABLE t (id int PRIMARY KEY, a int) USING paxos', 'CREATE TABLE u (id int PRIMARY KEY) USING paxos',
	  "CREATE TABLE mine (id int PRIMARY KEY, $name int)";

	like($app->query($_), qr/42939: column name .* is reserved/, "refused: $_")
	  for "ALTER TABLE t RENAME a TO $name", "ALTER TABLE u ADD $name int", "CREATE TABLE v (id int PRIMARY KEY, $name int) USING paxos",
	  "CREATE TABLE w USING paxos AS SELECT 1 AS id, 1 AS $name", 'ALTER TABLE mine SET ACCESS METHOD paxos';
	is($app->query($_), '', "allowed: $_") for 'ALTER TABLE t DROP a', 'ALTER TABLE t ADD b int';
};

# A default that calls nextval() on a null value names no sequence (src/features/ddl/apply/alter.c).
run_case 'null sequence', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n->sql($_, user => 'app') for 'CREATE TABLE t (id int PRIMARY KEY, a int) USING paxos', 'ALTER TABLE t ALTER a SET DEFAULT nextval(NULL)';
	is($n->sql('INSERT INTO t VALUES (1) RETURNING a IS NULL', user => 'app'), 't', 'the default is null, as in PostgreSQL');
};

# Trial runs of DDL and the load of a snapshot create objects that are never committed.  No role can make them
# fail by taking their names (src/features/ddl/trial/scratch_name.c).
run_case 'scratch names', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	my $setup = q{CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app;
		DO $$ BEGIN EXECUTE format('GRANT CREATE ON DATABASE %I TO app', current_database()); END $$};
	$n->sql($setup);
	$n->sql('CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos');

	my $victim = $n->session;
	my $pid = $victim->{pid};
	my $public = $n->sql(q{SELECT 'public'::regnamespace::oid});
	$n->sql($_, user => 'app')
	  for "CREATE TABLE paxos_trial_$pid ()",
	  (map { "CREATE SCHEMA paxos_$_" } "trial_$pid", "trial_${pid}_$public", "trial_${pid}_0", "trial_${pid}_1", "rehearsal_$pid"),
	  q{SET paxos.ddl = 'all'; CREATE SCHEMA paxos_loading_0},
	  'CREATE TABLE paxos_ext_key_0 () USING paxos', 'CREATE TABLE keyed (id int CONSTRAINT named_like_a_seq PRIMARY KEY) USING paxos';

	for my $ddl ('CREATE INDEX ON t (v)', 'ALTER TABLE t ADD w int', 'ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES t',
		'CREATE POLICY p ON t USING (true)', 'CREATE TABLE u USING paxos AS SELECT 1 AS id')
	{
		unlike($victim->query($ddl), qr/ERROR|42P0[67]/, $ddl);
	}

	# The rows of CREATE TABLE AS pass through a temporary table.  The query can find its name.
	$n->sql(<<~'END');
	CREATE FUNCTION report() RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS
	$$BEGIN CREATE TABLE IF NOT EXISTS public.report USING paxos AS SELECT 'genuine'::text AS v; END$$;
	CREATE FUNCTION temporary_table() RETURNS text LANGUAGE sql AS $$SELECT relname::text FROM pg_class WHERE relnamespace = pg_my_temp_schema() AND relkind = 'r'$$
	END
	my $caller = $n->session(user => 'app');
	$caller->query('SET paxos.local_writes = allow; BEGIN; CREATE TABLE probe USING paxos AS SELECT temporary_table() AS name');
	my $seen = $caller->query('TABLE probe');
	$caller->query('ROLLBACK');
	like($seen, qr/^paxos_\w+$/, 'a role finds the name of that table');
	$caller->query("CREATE TEMP VIEW $_ AS SELECT 'forged by ' || current_user AS v") for $seen, $seen =~ s/_0$/_1/r;
	unlike($caller->query('SELECT report()'), qr/skipping|not a table/, "IF NOT EXISTS does not take the caller's view for it");
	$caller->query('DISCARD TEMP; SELECT report()');
	is($n->sql('TABLE report'), 'genuine', 'the table has the rows of its query');

	# For the hooks of other libraries, DDL is executed again on a name that no object may have.
	my $NOTHING = '"paxos_ext: nothing"';
	$n->sql(<<~'END');
	CREATE TABLE secret AS SELECT 'hidden'::text AS v;
	CREATE TABLE archived (id int PRIMARY KEY) USING paxos;
	ALTER TABLE archived OWNER TO app;
	CREATE FUNCTION archive() RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS
	$$BEGIN ALTER TABLE public.archived OWNER TO postgres; END$$
	END
	$caller->query("CREATE TEMP VIEW $NOTHING AS TABLE secret; GRANT SELECT ON $NOTHING TO PUBLIC; SELECT archive()");
	like($caller->query("TABLE $NOTHING"), qr/42501/, "a superuser's ALTER TABLE ... OWNER leaves the caller's view alone");
	$caller->query('DISCARD TEMP');

	my $offset = $n->log_size;
	$n->sql('SET log_min_messages = notice; ALTER TABLE archived DISABLE TRIGGER USER; ALTER TABLE archived ENABLE TRIGGER USER');
	my @names = $n->log_since($offset) =~ /relation "(.*nothing.*)" does not exist, skipping/g;
	ok(@names == 2 && $names[0] ne $names[1], 'that name is never used twice') or diag("@names");

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$new->sql($setup);
	$n->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new', false)");
	$new->poll_sql(q{SELECT state = 'loaded' OR last_error !~ 'has a later state' FROM paxos.snapshot_progress}, 't');
	is($new->sql('SELECT state, last_error FROM paxos.snapshot_progress'), 'loaded|', 'a new node loads a snapshot');
};

# An unportable definition that a table has already does not keep it from being altered (src/features/ddl/deparse/suspect.c).
run_case 'unportable definition', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	my $columns = '(x float8 PRIMARY KEY, y float8 GENERATED ALWAYS AS (exp(x)) STORED)';
	$n->sql($_)
	  for 'SELECT paxos_replicate_database()', "CREATE TABLE old $columns", 'SELECT paxos_unreplicate_database()';

	is($n->try('ALTER TABLE old ADD a int')->{err}, '', 'the old definition stays');
	$n->fails($_, '0A000', qr/different values on other nodes/, "a new one is rejected: $_")
	  for "CREATE TABLE new $columns USING paxos", 'ALTER TABLE old ADD z float8 GENERATED ALWAYS AS (exp(x)) STORED';
};

# PostgreSQL leaves it to a unique index of the catalogs that the name of a constraint trigger is free.  A violation does not stop the cluster.
run_case 'constraint names', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';

	my sub trigger
	{
		my ($name, $table) = @_;
		return "CREATE CONSTRAINT TRIGGER $name AFTER UPDATE ON $table FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()";
	}

	$n1->sql($_, %guest)
	  for 'CREATE TABLE plain (id int PRIMARY KEY)', trigger('renamed', 'plain'), 'ALTER TRIGGER renamed ON plain RENAME TO other',
	  'CREATE TABLE tree (id int) PARTITION BY LIST (id)', 'CREATE TABLE leaf PARTITION OF tree (CONSTRAINT own CHECK (id > 0)) FOR VALUES IN (1)',
	  trigger('cloned', 'tree'), 'CREATE TABLE loose (id int CONSTRAINT cloned CHECK (id > 0))';
	$n1->fails($_, '23505', qr/already exists/, $_, %guest) for trigger('plain_pkey', 'plain'), trigger('renamed', 'plain'), trigger('own', 'tree');
	is($n1->sql('SELECT count(*) FROM paxos.alarms'), 0, 'these are not sent');

	# While the apply worker retries, it shares the session's table locks.  The notifier must not cancel the session if it sees that (session/yield.c).
	my %sqlstates = map { $n1->try('ALTER TABLE tree ATTACH PARTITION loose FOR VALUES IN (2)', %guest)->{sqlstate} => 1 } 1 .. 25;
	is(join(' ', sort keys %sqlstates), '23505', 'a clone fails on all nodes');
	$n2->sql('INSERT INTO tree VALUES (1)');
	is($c->same_everywhere('SELECT count(*) FROM tree', 'the next write'), 1, '... is applied');

	$n1->sql('REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC');
	ok($n1->try(q{COMMENT ON CONSTRAINT own ON leaf IS 'positive'}, %guest)->{ok}, 'COMMENT needs no temporary table');
};

# A name is data, and never becomes a clause of replicated DDL.  Nor does it displace another role's sequence.
run_case 'names in ddl', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; SELECT paxos_replicate_database()');
	$n1->sql($_) for 'GRANT CREATE ON SCHEMA public TO app, other', 'CREATE SCHEMA mine AUTHORIZATION app';

	for my $name ('x GENERATED ALWAYS AS IDENTITY, SET UNLOGGED --', 'a GENERATED b', 'a (b) c')
	{
		$n1->sql($_, %app) for qq{CREATE TABLE t (id int PRIMARY KEY, "$name" int NOT NULL)},
		  qq{ALTER TABLE t ALTER "$name" ADD GENERATED BY DEFAULT AS IDENTITY (SEQUENCE NAME "$name" START 5)};
		is($n2->sql(qq{INSERT INTO t (id) VALUES (1) RETURNING "$name"; SELECT relpersistence FROM pg_class WHERE relname IN ('t', '$name')}),
			"5\np\np", qq{an identity column "$name"});
		$n1->sql('DROP TABLE t', %app);
	}

	my @theirs = qw(orders bills notes items);
	$n1->sql("CREATE TABLE $_ (id serial PRIMARY KEY)", user => 'other') for @theirs;
	$n1->sql($_, %app) for 'CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL, CONSTRAINT bills_id_seq CHECK (n > 0))',
	  'CREATE UNIQUE INDEX spare ON t (n)';
	$n1->fails($_, '42P07', qr/already exists/, $_, %app)
	  for 'ALTER TABLE t ALTER n ADD GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME orders_id_seq)',
	  'ALTER TABLE t ADD CONSTRAINT items_id_seq UNIQUE USING INDEX spare';
	$n1->sql($_, %app) for 'ALTER TABLE t RENAME CONSTRAINT bills_id_seq TO items_id_seq',
	  'CREATE TABLE mine.notes (id serial)', 'ALTER TABLE mine.notes RENAME TO moved', 'ALTER TABLE mine.moved SET SCHEMA public';
	is($n2->sql("SELECT pg_get_serial_sequence('$_', 'id')"), "public.${_}_id_seq", "the sequence of $_ keeps its name") for @theirs;

	$n1->sql($_, %app) for 'ALTER TABLE t ALTER n ADD GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME own)',
	  'ALTER TABLE t ALTER n DROP IDENTITY, ALTER id ADD GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME own)';
	is($n2->sql(q{SELECT attname FROM pg_attribute WHERE attrelid = 't'::regclass AND attidentity = 'a'}),
		'id', 'a name is free if the statement drops its holder');
};

# The generated names of sequences do not keep a node from creating a table (src/features/ddl/apply/create_table.c).
run_case 'names of sequences', sub {
	my %app = (user => 'app');
	my $c = shared_cluster(nodes => 2);
	my $n1 = $c->node(1);
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');

	my $long = 'c' x 60;
	my @tables;
	for my $kind ('serial', 'bigint GENERATED ALWAYS AS IDENTITY')
	{
		# A consensus table is altered, or a local one is altered and converted.
		for my $method (qw(paxos heap))
		{
			my $t = substr($kind, 0, 1) . "_$method";
			my $like_sequence = $t . ('x' x (57 - length $t)) . '_a_seq';
			my $ddl = $method eq 'heap' ? 'SET paxos.ddl = tables;' : '';
			$n1->sql("$ddl $_", %app)
			  for "CREATE TABLE ${t}1 (x $kind, y $kind, CONSTRAINT ${t}1_a_seq EXCLUDE (x WITH =), CONSTRAINT ${t}1_b_seq UNIQUE (y)) USING $method",
			  "ALTER TABLE ${t}1 RENAME x TO a", "ALTER TABLE ${t}1 RENAME y TO b",
			  "CREATE TABLE ${t}2 (${long}1 $kind, a $kind) USING $method", "ALTER TABLE ${t}2 RENAME a TO ${long}2",
			  "CREATE TABLE ${t}3 (a $kind) USING $method", "ALTER TABLE ${t}3 RENAME TO $like_sequence";
			for my $table ("${t}1", "${t}2", $like_sequence)
			{
				$n1->sql("ALTER TABLE $table SET ACCESS METHOD paxos", %app) if $method eq 'heap';
				$n1->sql("ALTER TABLE $table ADD z int", %app);
				push @tables, $table;
			}
		}
	}

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
	PaxosSchema::await_snapshot($new, 0);
	$c->await_equal;
	is(PaxosSchema::differences($new, [$n1]), '', 'a node joins, with the same schema');
	for my $node ($c->node(2), $new)
	{
		is($node->sql("INSERT INTO $_ DEFAULT VALUES RETURNING 1", %app), 1, "node $node->{number} draws numbers for $_") for @tables;
	}
};

# Each node names the sequence of a column itself.  A definition that names one is not bound to another role's sequence
# on a node where that has the name (src/features/ddl/bindings/named_sequences.c).
run_case 'sequence with other name', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my %other = (user => 'other');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other';
	$c->await_equal;
	$n2->sql('SET paxos.ddl = tables; CREATE SEQUENCE cart_item_id_seq', %other);
	$n1->sql('CREATE TABLE cart_item (id serial PRIMARY KEY); CREATE FUNCTION old() RETURNS bigint RETURN 0', %app);
	$n2->sql($_, %other) for 'DROP SEQUENCE cart_item_id_seq', 'CREATE TABLE cart (item_id serial PRIMARY KEY); GRANT ALL ON cart, cart_item_id_seq TO PUBLIC';

	my $NEXT = q{nextval('cart_item_id_seq')};
	$n1->fails($_, '55000', qr/"cart_item_id_seq" has another meaning/, $_, %app)
	  for "CREATE FUNCTION new() RETURNS bigint RETURN $NEXT", "CREATE OR REPLACE FUNCTION old() RETURNS bigint RETURN $NEXT",
	  "CREATE VIEW v AS SELECT $NEXT FROM cart", "CREATE POLICY p ON cart_item USING ($NEXT > 0)";

	$n1->sql("ALTER SEQUENCE cart_item_id_seq RENAME TO item_ids; CREATE VIEW v AS SELECT nextval('item_ids')", %app);
	is($n2->sql('TABLE v', %app), 1, 'once it has the same name everywhere, a view can use it');
};

# PostgreSQL names the triggers of constraints by their OIDs, which differ between nodes.  Replicated DDL cannot use
# such a name (src/features/ddl/origin/trigger.c).
run_case 'system trigger names', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$other->sql('SELECT lo_create(0) FROM generate_series(1, 100)');
	my $app = $n->session(user => 'app');
	my $action = 'BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()';
	$app->query($_) for 'CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t) USING paxos', "CREATE TRIGGER g $action";
	$other->sql('SELECT paxos_barrier()');
	my ($here, $there) = map { $_->sql(q{SELECT min(tgname) FROM pg_trigger WHERE tgrelid = 't'::regclass AND tgname ~ '^RI'}) } $c->nodes;
	isnt($here, $there, 'the nodes have different names');

	my %attempts = (
		'CREATE TRIGGER' => qq{CREATE TRIGGER "$there" $action},
		'ALTER TRIGGER' => qq{ALTER TRIGGER g ON t RENAME TO "$there"},
		'COMMENT' => qq{COMMENT ON TRIGGER "$here" ON t IS 'x'});
	for my $what (sort keys %attempts)
	{
		like($app->query($attempts{$what}), qr/42939: trigger name .* is reserved/, "$what is refused");
		is($other->try(q{SET statement_timeout = '10s'; SELECT paxos_barrier()})->{err}, '', 'the other node applies the log');
	}
	my $triggers = q{SELECT string_agg(tgname, ',') FROM pg_trigger WHERE tgrelid = 't'::regclass AND NOT tgisinternal};
	is($_->sql($triggers), 'g', 'the node has the same triggers as before') for $c->nodes;
};

# A replicated definition cannot name an object by an OID, which means something else on each node
# (src/features/ddl/bindings/reparse.c).
run_case 'numbers as names', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other',
	  'CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NEW; END$$';
	$n1->sql('CREATE TABLE t (a text); CREATE DOMAIN d AS oid', %app);

	# The next table has an OID on node 2 that node 1 has not used.
	$n2->sql('BEGIN; SET paxos.ddl = tables; SELECT count(lo_create(0)) FROM generate_series(1, 10000); ROLLBACK');
	$n1->sql('CREATE TABLE theirs (a int)', user => 'other');
	my ($table, $type) = split /\|/, $n2->sql(q{SELECT 'theirs'::regclass::oid, 'theirs'::regtype::oid});
	my $toast = $n1->sql(q{SELECT reltoastrelid FROM pg_class WHERE relname = 't'});

	for my $sql (
		"CREATE VIEW v AS SELECT '$table'::regclass", "CREATE VIEW w AS SELECT '$type'::regtype",
		"CREATE TABLE u (a oid DEFAULT '$table'::regclass)", "ALTER TABLE t ADD CHECK ('$table'::regclass IS NOT NULL)",
		"CREATE INDEX ON t (a) WHERE '$table'::regclass IS NOT NULL", "CREATE POLICY p ON t USING ('$table'::regclass IS NULL)",
		"CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW WHEN ('$table'::regclass IS NULL) EXECUTE FUNCTION f()",
		"CREATE FUNCTION g() RETURNS oid RETURN '$table'::regclass", "ALTER DOMAIN d SET DEFAULT '$table'::regclass",
		"CREATE VIEW x AS SELECT '$toast'::regclass")
	{
		is($n1->try($sql, %app)->{sqlstate}, '0A000', 'rejected: ' . $sql =~ s/\d+/N/r);
	}
	$n1->sql(q{CREATE TABLE "20000" (); CREATE VIEW y AS SELECT '"20000"'::regclass AS a, '0'::regclass AS b, '1259'::regclass AS c}, %app);

	$n1->sql('DROP TABLE theirs', user => 'other');
	$c->same_everywhere(q{SELECT to_regclass('theirs') IS NULL}, 'the other role drops its table on all nodes');
};

# Default arguments, constants of domains and privileges can depend on OIDs.  No other node evaluates them (src/formats/values/portable.c).
run_case 'node dependent constants', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n2->sql('CREATE TEMP TABLE takes_oids (a text)');
	$n1->sql(q{CREATE TYPE label AS ENUM ('a'); CREATE TABLE t (id int PRIMARY KEY)}, %guest);

	my sub function { my ($name, $default) = @_; return "CREATE OR REPLACE FUNCTION $name(v int, w int DEFAULT $default) RETURNS int IMMUTABLE RETURN v" }
	my $HASH = q{hashenum('a'::label)};
	$n1->sql($_, %guest) for function('hashed', $HASH), function('plain', 1), function('for_domain', 1), function('for_column', 1), function('nested', 'hashed(1)'),
	  'CREATE FUNCTION omits_null(v label, w int DEFAULT NULL) RETURNS label IMMUTABLE STRICT RETURN v';

	for my $f (qw(hashed nested))
	{
		$n1->fails("BEGIN; $_", '0A000', qr/local state|depends on an OID/, $_, %guest)
		  for "CREATE TABLE g (id int, g int GENERATED ALWAYS AS ($f(id)) STORED)", "CREATE DOMAIN d AS int CHECK ($f(VALUE) > 0)";
	}
	$n1->sql($_, %guest)
	  for 'CREATE DOMAIN d AS int CHECK (for_domain(VALUE) > 0)', 'ALTER TABLE t ADD g int GENERATED ALWAYS AS (for_column(id) + plain(id) + hashed(id, 1)) STORED';
	$n1->fails(function($_, $HASH), '0A000', qr/local state/, "a new default argument $_", %guest) for qw(for_domain for_column);

	$n1->sql('CREATE DOMAIN by_hash AS label CHECK (hashenum(VALUE::label) IS NOT NULL)', %guest);
	$n1->fails("BEGIN; $_", '42501', qr/cannot check a value of domain/, $_, %guest)
	  for q{CREATE VIEW v AS SELECT '{a}'::by_hash[]}, q{CREATE TABLE k (n int DEFAULT cardinality('{a}'::by_hash[]))};

	$n1->fails("CREATE TABLE g (id int, m label, g int GENERATED ALWAYS AS (plain(id) + $_) STORED)", '0A000', qr/local state/, "a null makes a constant of $_", %guest)
	  for q{hash_array(array_append('{a}'::label[], enum_larger(m, NULL)))}, q{hash_array(array_append('{a}'::label[], omits_null(m)))},
	  q{hash_array_extended('{a}'::label[], length('' || 1))}, q{hash_array_extended('{a}'::label[], ('2020-01-01'::date IS DISTINCT FROM NULL::timestamptz)::int)},
	  q{hash_array(array_fill('a'::label, array_append('{}'::int[], num_nulls(id + NULL))))};
	$n1->sql('CREATE TABLE varies (m label, g int GENERATED ALWAYS AS (plain(1 + hashenum(m))) STORED)', %guest);

	$n1->sql('CREATE DOMAIN type_name AS text CHECK (VALUE::regtype IS NOT NULL); CREATE DOMAIN nested AS text CHECK (VALUE::type_name IS NOT NULL)', %guest);
	$n1->fails("BEGIN; CREATE VIEW v AS SELECT '{label}'::${_}[]", '42501', qr/cannot check a value of domain/, "a constant of $_, which only casts", %guest)
	  for qw(type_name nested);
	$n1->fails($_, '42501', qr/cannot check a value of domain/, $_, %guest)
	  for map { s/N/cardinality('{int}'::type_name[])/r } 'create table k (n int default N)', 'alter table t add check (id > N)', 'alter table t alter id set default N';
	$n1->sql(q{CREATE VIEW empty AS SELECT '{}'::type_name[]}, %guest);

	$n1->sql('CREATE EXTENSION hstore');
	$n1->sql(q{CREATE TYPE mood AS ENUM ('a'); CREATE DOMAIN printed AS text CHECK (VALUE = hstore(ROW('a'::mood)) -> 'f1'); CREATE VIEW moods AS SELECT '{a}'::printed[]}, %guest);
	my $RENAME = q{ALTER TYPE mood RENAME VALUE 'a' TO 'b'};
	$n1->fails("SELECT 'a'::printed; $RENAME", '23514', qr/printed/, 'a session that has simplified a constraint does so again after a rename', %guest);
	$n1->sql("DROP VIEW moods; $RENAME; CREATE VIEW moods AS SELECT '{b}'::printed[]", %guest);
	is($n2->sql_after_barrier('TABLE moods'), '{b}', '... and so do the apply workers');

	$n1->fails(q{CREATE INDEX ON t ((makeaclitem(id::oid, id::oid, 'SELECT', false) IS NULL))}, '0A000', qr/local state/, 'a privilege in an index', %guest);

	$n1->sql('CREATE VIEW shape AS SELECT 1 AS x; CREATE TYPE around AS (s shape)', %guest);
	$n1->fails($_, '0A000', qr/row type of a table or view/, $_, %guest)
	  for 'CREATE INDEX ON t (hstore(ROW(id)::shape))', q{CREATE INDEX ON t ((id + length(hstore('("(1)")'::around)::text)))},
	  'ALTER TABLE t ADD h hstore GENERATED ALWAYS AS (hstore(ROW(id)::shape)) STORED', 'BEGIN; CREATE DOMAIN shaped AS int CHECK (ROW(VALUE)::shape IS NOT NULL); ALTER TABLE t ADD s shaped';

	$n1->fails('CREATE STATISTICS s ON (id + length(hstore(ROW(NULL, 1)::varies)::text)) FROM t', '0A000', qr/row type of a table/, 'statistics', %guest);

	$n1->sql($_, %guest)
	  for 'CREATE FUNCTION given(v text) RETURNS bool IMMUTABLE RETURN v IS NOT NULL', 'CREATE DOMAIN inlined AS text CHECK (given(VALUE))',
	  q{CREATE DOMAIN joined AS text CHECK (VALUE || 1 <> '')};
	$n1->fails("BEGIN; SELECT 'a'::$_; CREATE TABLE k (n int DEFAULT cardinality('{a}'::${_}[]))", '42501', qr/cannot check a value of domain/,
		"a constant of $_, which the session has simplified", %guest)
	  for qw(inlined joined);

	$n1->sql($_, %guest)
	  for 'CREATE OPERATOR === (LEFTARG = text, RIGHTARG = text, FUNCTION = texteq)', q{CREATE DOMAIN negated AS text CHECK (NOT VALUE === 'x')},
	  q{CREATE DOMAIN in_hex AS text CHECK (VALUE = '\x41'::bytea::text); CREATE TABLE letters (v text); INSERT INTO letters VALUES ('A')};
	$n1->fails(q{CREATE VIEW v AS SELECT '{a}'::negated[]}, '42501', qr/replicated operator/, 'an operator that can get a negator', %guest);
	my $ESCAPED = q{BEGIN; SET bytea_output = escape; SELECT 'A'::in_hex; RESET bytea_output};
	$n1->fails("$ESCAPED; $_", '23514', qr/in_hex/, "$_ after the session has simplified the constraint with its settings", %guest)
	  for q{CREATE TABLE k (n int DEFAULT cardinality('{A}'::in_hex[]))}, q{CREATE TYPE own AS (); CREATE VIEW v AS SELECT NULL::own, '{A}'::in_hex[] AS a};
	ok(!$n1->try("$ESCAPED; CREATE INDEX ON letters ((v::in_hex || 'x'))", %guest)->{ok}, '... and an index');

	$n1->sql('CREATE TABLE docs (j jsonb, h hstore)', %guest);
	$n1->fails("CREATE INDEX ON docs ($_)", '0A000', qr/local state|not immutable/, "$_ depends on the client's encoding", %guest) for 'jsonb_send(j)', 'hstore_send(h)';
	$n1->sql(q{CREATE INDEX ON docs (jsonb_path_query_first(j, '$.appointment.datetime("YYYY-MM-DD")'))}, %guest);
	my $LOCALIZED = q{SET lc_time = 'POSIX'; INSERT INTO docs VALUES ('[]')};
	ok($n1->try($LOCALIZED, %guest)->{ok}, 'a JSON path does not depend on lc_time');
	my $PATH = q{'$[*].datetime("DD TMMonth YYYY")'::jsonpath};
	for my $call ("jsonb_path_exists(j, $PATH)", "jsonb_path_exists(path => $PATH, target => j)", "j \@? ANY (ARRAY[$PATH])",
		q{j @? '$."x.datetime(".datetime("TMMonth")'})
	{
		$n1->sql("CREATE INDEX translated ON docs (($call))", %guest);
		$n1->fails($LOCALIZED, '0A000', qr/SET lc_time/, "... but $call does", %guest);
		$n1->sql('DROP INDEX translated', %guest);
	}

	$n1->sql('CREATE TABLE spans (a timestamptz, b timestamptz); CREATE INDEX ON spans (age(a, b))', %guest);
	$n1->fails(q{SET TimeZone = 'America/New_York'; INSERT INTO spans VALUES (now(), now())}, '0A000', qr/SET TimeZone/, 'age() depends on the time zone', %guest);

	$n1->sql(q{CREATE TABLE paths (d xml); CREATE UNIQUE INDEX ON paths (((xpath('number(/a)', d))[1]::text)); INSERT INTO paths VALUES ('<a>1.26</a>')}, %guest);
	$n1->fails(q{SET extra_float_digits = -15; INSERT INTO paths VALUES ('<a>1.26</a>')}, '23505', qr/duplicate key/, 'xpath() prints numbers as a learner does', %guest);
	$n1->sql(q{CREATE TYPE moment AS (at timestamptz); CREATE FUNCTION printed(x moment) RETURNS text RETURN hstore(x) -> 'at'; CREATE TABLE moments (x moment)}, %guest);
	$n1->fails('CREATE INDEX ON moments (printed(x))', '0A000', qr/time zone/, 'an inlined function must not print a time', %guest);

	for my $check ('VALUE::timestamp(0) > localtimestamp', q{VALUE > 'epoch'::text::timestamp})
	{
		$n1->sql("CREATE DOMAIN future AS timestamp CHECK ($check)");
		$n1->fails(q{CREATE VIEW v AS SELECT '{infinity}'::future[]}, '42501', qr/cannot check a value of domain/, "no constant needs $check", %guest);
		$n1->sql('DROP DOMAIN future');
	}

	$n1->sql($_, %guest)
	  for q{CREATE TABLE q (v text) PARTITION BY LIST ((v || '\x41'::bytea::text))}, q{CREATE TABLE q0 PARTITION OF q FOR VALUES IN ('0')}, 'CREATE TABLE rest PARTITION OF q DEFAULT',
	  q{INSERT INTO q VALUES ('a')}, q{CREATE TABLE loose (v text); INSERT INTO loose VALUES ('b')};
	$n1->fails("BEGIN; SET bytea_output = escape; SELECT FROM q WHERE v = 'x'; RESET bytea_output; $_", '23514', qr/violated by some row/, "$_ uses the key as all nodes do", %guest)
	  for q{CREATE TABLE q1 PARTITION OF q FOR VALUES IN ('a\x41')}, q{ALTER TABLE q ATTACH PARTITION loose FOR VALUES IN ('bA')};

	$n1->sql('CREATE TYPE single AS (a int); CREATE DOMAIN whole AS int CHECK (ROW(VALUE)::single IS NOT NULL)', %guest);
	$n1->fails('ALTER TYPE single ADD ATTRIBUTE b int', '0A000', qr/constructs a row/, 'a row in a domain that no table uses', %guest);

	$n1->sql(q{CREATE EXTENSION earthdistance VERSION '1.1' CASCADE});    # whose bodies are strings
	$n1->sql('CREATE TABLE far (id int, g float8 GENERATED ALWAYS AS (id + sec_to_gc(1)) STORED); CREATE FUNCTION less(float8, int) RETURNS bool IMMUTABLE RETURN true', %guest);
	$n1->fails('CREATE OPERATOR < (LEFTARG = float8, RIGHTARG = int, FUNCTION = less)', '42501', qr/sec_to_gc/, 'an overload that a constant part of a generated column would meet', %guest);

	my $here = $n1->sql("SELECT $HASH");
	$n1->sql($_, %guest)
	  for "CREATE DOMAIN only_here AS label CHECK (hashenum(VALUE::label) = $here)", q{CREATE TABLE u (l label); INSERT INTO u VALUES ('a')},
	  'ALTER TABLE u ALTER l TYPE bool USING l::only_here IS NULL';
	is($c->same_everywhere('TABLE u', 'a conversion that checks such a domain'), 'f', '... is computed by the origin');

	$n1->sql('INSERT INTO t VALUES (1)', %guest);
	$n1->fill_log(100);
	$c->cut_logs(0, $c->nodes);
	is($c->add_newcomer('n3', cut => 0)->sql_after_barrier('TABLE t'), '1|3', 'the other definitions are loaded from a snapshot');
};

done_testing();
