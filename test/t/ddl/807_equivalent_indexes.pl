# REINDEX and snapshots leave definitions with the same index on all nodes.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# REINDEX CONCURRENTLY leaves neither a replicated definition with the OID of a dropped index, nor an index that commands
# would notice (src/features/indexes/reindex.c).
run_case 'reindex of named index', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql($_, %app)
	  for 'CREATE TABLE t (a text); CREATE INDEX i ON t (a)', q{CREATE VIEW v AS SELECT 'i'::regclass AS a},
	  'CREATE TABLE parent (a text PRIMARY KEY); CREATE TABLE child (a text REFERENCES parent)',
	  q{CREATE VIEW by_text AS SELECT 'parent_pkey'::text::regclass};

	is($n1->try("REINDEX $_")->{sqlstate}, '2BP01', "rejected: $_") for 'INDEX CONCURRENTLY i', 'TABLE CONCURRENTLY t', 'SCHEMA CONCURRENTLY public';
	is($n1->sql('SELECT count(*) FROM pg_index WHERE NOT indisvalid'), 0, 'no invalid index is left');
	$n1->sql($_, %app) for 'REINDEX INDEX i', 'REINDEX TABLE CONCURRENTLY parent';

	# The definition arrives while the statement waits for an older transaction.
	my ($reader, $owner) = map { $n1->session(%app) } 1, 2;
	$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE child');
	$owner->ask('REINDEX INDEX CONCURRENTLY parent_pkey');
	$n1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'});
	$n2->sql(q{CREATE VIEW late AS SELECT 'parent_pkey'::regclass AS a}, %app);
	$c->await_equal;
	$reader->query('COMMIT');
	like($owner->answer, qr/2BP01/, 'a definition that arrives meanwhile makes it fail, too');

	my $INVALID = 'SELECT count(*) FROM pg_index WHERE NOT indisvalid';
	ok($n1->poll_sql($INVALID, 0), 'its copy is dropped');

	# The statement fails before it has swapped the indexes, or afterwards.  The reader keeps the leftover from being dropped.
	for my $case ([ ccnew => 'REPEATABLE READ' ], [ ccold => 'READ COMMITTED' ])
	{
		my ($suffix, $isolation) = @$case;
		my $left = "${suffix}_a_idx_$suffix";
		$n1->sql("CREATE TABLE $suffix (a int); CREATE UNIQUE INDEX ON $suffix (a)", %app);
		$reader->query("BEGIN ISOLATION LEVEL $isolation; TABLE $suffix");
		$owner->ask("REINDEX INDEX CONCURRENTLY ${suffix}_a_idx");
		$n1->poll_sql("SELECT to_regclass('$left') IS NOT NULL AND count(*) = 1 FROM pg_stat_progress_create_index WHERE phase ~ 'waiting for (old|readers)'");
		$n1->sql("SELECT pg_cancel_backend($owner->{pid})");
		like($owner->answer, qr/57014/, "$left is left behind");
		is($n1->try("SET lock_timeout = '200ms'; DROP INDEX $left", %app)->{sqlstate}, '55P03', 'DROP INDEX waits for the reader, as in PostgreSQL');
		is($n1->try($_, %app)->{sqlstate}, '55006', "rejected: $_")
		  for "ALTER INDEX $left RENAME TO mine", "CREATE VIEW w AS SELECT '$left'::regclass";
		$n2->sql("INSERT INTO $suffix VALUES (1)", %app);
		is($n2->try("INSERT INTO $suffix VALUES (1)", %app)->{sqlstate}, '23505', 'the index is still enforced');
		$n2->sql("CREATE TABLE $left ()", %app);
		$c->same_everywhere("SELECT relkind FROM pg_class WHERE relname = '$left'", 'the leftover gives up its name');
		$reader->query('COMMIT');
		$n2->sql($_, %app) for "DROP INDEX ${suffix}_a_idx", "INSERT INTO $suffix VALUES (1)";
		is($c->same_everywhere("SELECT count(*) FROM $suffix", 'rows'), 2, 'and rejects no row after its index is dropped');
	}
	is($n1->sql($INVALID), 0, 'no invalid index is left');

	PaxosSchema::resync($c, $n2);
	$c->same_everywhere('SELECT v.a, late.a FROM v, late', 'the constants name their indexes');
	is($n2->try('DROP INDEX i', %app)->{sqlstate}, '2BP01', 'a node that has loaded a snapshot keeps the index, too');
};

# All nodes choose the same one of equivalent indexes, also after REINDEX CONCURRENTLY (src/features/indexes/reindex.c).
run_case 'reindex of equivalent index', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql(<<~'SQL', %app);
		CREATE TABLE t (a text, b text);
		CREATE UNIQUE INDEX key1 ON t (a, b);
		CREATE UNIQUE INDEX key2 ON t (b, a);
		CREATE INDEX lower1 ON t (lower(a));
		CREATE INDEX lower2 ON t (lower(a) DESC);
		CREATE INDEX other_expression ON t (lower(b));
		CREATE INDEX not_unique ON t (a, b);
		CREATE INDEX other_class ON t (a text_pattern_ops, b);
		CREATE UNIQUE INDEX with_predicate ON t (a, b) WHERE a > b;
		CREATE TABLE whole (LIKE t) PARTITION BY LIST (a);
		CREATE INDEX whole_lower ON whole (lower(a));
		SQL

	is($n1->try("REINDEX INDEX CONCURRENTLY $_", %app)->{sqlstate}, '0A000', "rejected: $_") for qw(key1 lower1);
	is($n1->sql('SELECT count(*) FROM pg_index WHERE NOT indisvalid'), 0, 'no invalid index is left');
	$n1->sql("REINDEX INDEX CONCURRENTLY $_", %app) for qw(other_expression not_unique other_class with_predicate);
	$n1->sql($_, %app) for 'REINDEX INDEX key1', 'REINDEX TABLE CONCURRENTLY t';

	$n2->sql($_, %app)
	  for 'CREATE TABLE child (a text, b text, FOREIGN KEY (a, b) REFERENCES t (a, b))', 'ALTER TABLE whole ATTACH PARTITION t DEFAULT';
	$c->same_everywhere(q{SELECT conindid::regclass FROM pg_constraint WHERE conrelid = 'child'::regclass}, 'the index of a foreign key');
	$c->same_everywhere(q{SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'whole_lower'::regclass}, 'the index of a partition');

	$n2->sql('DROP INDEX CONCURRENTLY key2', %app);
	$c->await_equal;
	$n1->sql('REINDEX INDEX CONCURRENTLY key1', %app);
};

# A foreign key uses the same one of equivalent indexes on all nodes, also after a snapshot (src/features/ddl/apply/foreign_key.c).
run_case 'index of foreign key', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';

	# A snapshot creates the primary key before the older index.
	for my $case ([ t => '' ], [ p => 'PARTITION BY LIST (a)' ])
	{
		my ($table, $partitioning) = @$case;
		$n1->sql($_, %app)
		  for "CREATE TABLE $table (a int NOT NULL) $partitioning", ($partitioning ? 'CREATE TABLE p1 PARTITION OF p DEFAULT' : ()),
		  qq{CREATE UNIQUE INDEX "$table */ old" ON $table (a)}, "CREATE TABLE ${table}_child (a int REFERENCES $table (a))",
		  "ALTER TABLE $table ADD PRIMARY KEY (a)", "INSERT INTO $table VALUES (1)";
	}

	# Keys that a change of a column's type creates again.
	$n1->sql(<<~'END', %app);
	CREATE TABLE tree (a int NOT NULL, b int); CREATE UNIQUE INDEX tree_old ON tree (a);
	ALTER TABLE tree ADD FOREIGN KEY (b) REFERENCES tree (a); ALTER TABLE tree ADD PRIMARY KEY (a);
	CREATE TABLE wood (a int NOT NULL, b int) PARTITION BY LIST (a); CREATE TABLE wood1 PARTITION OF wood DEFAULT;
	CREATE UNIQUE INDEX wood_old ON wood (a) INCLUDE (b);
	ALTER TABLE wood ADD FOREIGN KEY (b) REFERENCES wood (a); ALTER TABLE wood ADD PRIMARY KEY (a);
	CREATE TABLE twin (a int NOT NULL CONSTRAINT twin_old UNIQUE); CREATE TABLE twin_child (a int REFERENCES twin (a));
	ALTER TABLE twin ADD PRIMARY KEY (a);
	CREATE TABLE word (a text PRIMARY KEY, b text REFERENCES word, c int); CREATE UNIQUE INDEX ON word (a text_pattern_ops);
	END
	PaxosSchema::resync($c, $n2);

	my $INDEXES = q{SELECT string_agg(DISTINCT conindid::regclass::text, ', ') FROM pg_constraint
		WHERE contype = 'f' AND confrelid IN ('t'::regclass, 'p'::regclass)};
	my $OLD = '"p */ old", "t */ old"';
	is($n2->sql($INDEXES), $OLD, 'a snapshot keeps the index');

	$n1->sql($_, %app)
	  for 'CREATE TABLE later (a int REFERENCES t (a), b int); INSERT INTO later VALUES (1, 1)', 'CREATE TABLE alone (a int REFERENCES t (a))',
	  'ALTER TABLE later ADD FOREIGN KEY (b) REFERENCES t (a)', 'ALTER TABLE later ADD c int REFERENCES t (a)',
	  'ALTER TABLE later ADD FOREIGN KEY (b) REFERENCES p (a)';
	is($c->same_everywhere($INDEXES, 'later keys'), $OLD, 'use the index that their origin has chosen');
	$n1->sql("ALTER TABLE $_ ALTER a TYPE bigint", %app) for qw(t_child p_child);
	is($c->same_everywhere($INDEXES, 'keys of converted columns'), $OLD, 'keep theirs');
	is($n2->sql('SELECT count(*) FROM pg_index WHERE NOT indisvalid'), 0, 'all indexes are valid');

	$n1->sql("ALTER TABLE $_ DROP CONSTRAINT ${_}_pkey", %app) for qw(t p);
	is($c->same_everywhere(q{SELECT count(*) FROM pg_indexes WHERE tablename IN ('t', 'p')}, 'indexes'), 2, 'the other ones can be dropped');

	# The keys, their triggers and their dependencies agree.
	my $BOUND = q{SELECT string_agg(DISTINCT i::regclass::text, ' ') FROM pg_constraint k,
		LATERAL (SELECT conindid UNION SELECT tgconstrindid FROM pg_trigger WHERE tgconstraint = k.oid
			UNION SELECT indexrelid FROM pg_depend JOIN pg_index ON refobjid = indexrelid WHERE objid = k.oid) x(i)
		WHERE contype = 'f' AND confrelid::regclass::text ~ '^(tree|wood|twin)'};
	$n1->sql("ALTER TABLE $_ ALTER b TYPE bigint", %app) for qw(tree wood);
	is($c->same_everywhere($BOUND, 'keys within a table'), 'tree_old twin_old wood1_a_b_idx wood_old', 'keep their indexes');
	$n2->sql("ALTER TABLE $_ ALTER a TYPE bigint", %app) for qw(tree twin);
	is($c->same_everywhere($BOUND, 'keys to converted columns'), 'tree_pkey twin_old wood1_a_b_idx wood_old', 'prefer a constraint, as in PostgreSQL');
	$n2->fails("ALTER TABLE word ALTER $_ TYPE varchar", '0A000', qr/different operator classes/, "no choice between operators for $_", %app) for qw(a b);
	$n2->sql('ALTER TABLE word ALTER c TYPE bigint', %app);
	$c->await_equal;
	is(PaxosSchema::differences($n2, [$n1]), '', 'the schemas are equal');

	# ATTACH PARTITION chooses among them, too.
	$n1->sql($_, %app)
	  for 'CREATE TABLE part (a int NOT NULL)', 'CREATE UNIQUE INDEX part_old ON part (a)', 'ALTER TABLE part ADD PRIMARY KEY (a)',
	  'CREATE TABLE loose (a int NOT NULL) PARTITION BY LIST (a)', 'CREATE UNIQUE INDEX ON loose (a)',
	  'CREATE TABLE keyed (a int PRIMARY KEY) PARTITION BY LIST (a)';
	PaxosSchema::resync($c, $n2);
	$_->fails('ALTER TABLE loose ATTACH PARTITION part DEFAULT', '0A000', qr/equivalent indexes/, "node $_->{number} rejects a choice", %app)
	  for $n1, $n2;
	$n2->sql('ALTER TABLE keyed ATTACH PARTITION part DEFAULT', %app);
	is($c->same_everywhere(q{SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'keyed_pkey'::regclass}, 'a key'),
		'part_pkey', 'has no choice');
};

done_testing();
