# An extension that a node lacks, or has alone, does not change what replicated definitions mean.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosExtensions qw(create_local_extension keep_extensions_local);
use PaxosSchema;
use Test::More;

# A node that lacks an extension must not bind a definition to another role's overload of its function
# (src/features/ddl/bindings/needed_extension.c).
run_case 'missing extension', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	keep_extensions_local($c);
	$n1->sql(q{CREATE FUNCTION digest(varchar, text) RETURNS bytea RETURN bytea 'guest'; CREATE FUNCTION unaccent(varchar) RETURNS text RETURN 'guest'}, user => 'guest');
	$c->await_equal;

	my sub await_complaint
	{
		my ($extension, $since) = @_;
		PaxosCluster::poll("the node waits for $extension", sub { $n3->log_since($since) =~ /extension "$extension" (does not exist|has version \S+) on this node/ });
		return;
	}

	$n3->stop;
	$c->await_leader;
	create_local_extension([ $c->alive ], 'pgcrypto');
	$n1->sql($_) for q{CREATE FUNCTION token(t text) RETURNS bytea SECURITY DEFINER RETURN public.digest(t, 'md5'::text)};
	my $since = $n3->log_size;
	$n3->start;
	await_complaint('pgcrypto', $since);
	is($n3->sql(q{SET paxos.read_consistency = local; SELECT to_regproc('token')}), '', 'a node that has missed CREATE EXTENSION stops at a definition that uses it');
	$n3->sql('SET paxos.ddl = tables; CREATE EXTENSION pgcrypto');
	$c->await_equal;
	is($n3->sql(q{SELECT encode(token('a'), 'hex') = md5('a')}), 't', '... until it has the extension');

	# A local function keeps the snapshot from creating it.
	$n3->sql('SET paxos.ddl = tables; CREATE FUNCTION unaccent(regdictionary, text) RETURNS int RETURN 1', user => 'guest');
	$c->await_equal;
	my $applied = $n3->sql('SELECT applied FROM paxos.status');
	$n3->stop;
	$c->await_leader;
	create_local_extension([ $c->alive ], 'unaccent');
	$n1->sql(q{CREATE VIEW plain AS SELECT public.unaccent('a'::text)});
	$n1->fill_log(100);
	$c->cut_logs($applied, $n1, $n2);
	$since = $n3->log_size;
	$n3->start;
	await_complaint('unaccent', $since);
	$n3->sql('SET paxos.ddl = tables; DROP FUNCTION unaccent(regdictionary, text)');
	$c->await_equal;
	is($n3->sql('TABLE plain'), 'a', 'so does a snapshot');

	$n1->sql('SET paxos.ddl = tables; CREATE EXTENSION fuzzystrmatch');
	$n1->sql(q{CREATE FUNCTION soundex(varchar) RETURNS text RETURN 'guest'}, user => 'guest');
	$n1->fails(q{CREATE VIEW sound AS SELECT public.soundex('a'::text)}, '55000', qr/extension "fuzzystrmatch" does not exist/, 'a member that is up objects in advance');

	$n1->sql('GRANT CREATE ON DATABASE ' . $n1->sql('SELECT current_database()') . ' TO guest');
	$n1->sql(q{CREATE FUNCTION strict_word_similarity(varchar, varchar) RETURNS real RETURN -1}, user => 'guest');
	$c->await_equal;
	$n3->sql(q{SET paxos.ddl = tables; CREATE EXTENSION pg_trgm VERSION '1.3'}, user => 'guest');
	$since = $n3->log_size;
	create_local_extension([ $n1, $n2 ], 'pg_trgm');
	$n1->sql($_) for q{CREATE VIEW alike AS SELECT public.strict_word_similarity('a'::text, 'a'::text)};
	await_complaint('pg_trgm', $since);
	$n3->sql('SET paxos.ddl = tables; ALTER EXTENSION pg_trgm UPDATE', user => 'guest');
	$c->await_equal;
	is($n3->sql('TABLE alike'), 1, q{a node waits for an update of an ordinary role's older version});

	create_local_extension([ $c->alive ], 'citext');
	$n1->sql($_) for 'CREATE DOMAIN word AS citext', 'CREATE SCHEMA moved';
	is($n1->try('BEGIN; ALTER EXTENSION citext SET SCHEMA moved; ALTER DOMAIN word SET NOT NULL; COMMIT')->{err}, '', 'a transaction can move an extension that it uses');

	$c->await_equal;
	$n3->sql(q{SET paxos.ddl = tables; CREATE EXTENSION hstore; CREATE FUNCTION lower(varchar) RETURNS text RETURN 'guest'; ALTER EXTENSION hstore ADD FUNCTION public.lower(varchar)}, user => 'guest');
	$n1->sql('SET paxos.ddl = tables; DROP EXTENSION fuzzystrmatch');
	$_->sql('SET paxos.ddl = tables; CREATE EXTENSION hstore SCHEMA pg_catalog', user => 'guest') for $n1, $n2;
	PaxosSchema::resync($c, $n3);
	is($n3->sql(q{SELECT pg_catalog.lower('A'::varchar)}), 'a', 'a snapshot does not move what an ordinary role has added to an extension');
};

# A trusted extension that an ordinary role installs does not change what replicated definitions mean (src/features/ddl/bindings/local_extension.c).
run_case 'trusted extensions', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	my %guest = (user => 'guest');
	my $LOCAL = 'SET paxos.ddl = tables';
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON DATABASE postgres TO guest';
	keep_extensions_local($c);
	$n1->sql($_)
	  for 'CREATE TABLE t (id int PRIMARY KEY, v int[], w int[], s smallint[], x text)', q{INSERT INTO t VALUES (1, '{1,NULL}', '{1,NULL}', '{1}', 'x')},
	  q{CREATE FUNCTION digest(v anyelement, salt text) RETURNS bytea IMMUTABLE LANGUAGE sql AS 'SELECT ''mine''::bytea'};

	# The learner keeps retrying its command, and cancels a DROP (40001) that holds a lock on the overload at that moment.
	my sub drop_obstacle
	{
		my ($extension, %as) = @_;
		return PaxosCluster::poll("$extension is dropped", sub { $n3->sql("$LOCAL; DROP EXTENSION $extension", %as); 1 });
	}

	my $INTARRAY = 'intarray SCHEMA pg_catalog';
	for my $case (
		[ $INTARRAY, q{ALTER TABLE t ADD g bool GENERATED ALWAYS AS (v @> '{1}'::int[]) STORED}, 'ALTER TABLE t DROP g' ],
		[ $INTARRAY, q{ALTER TABLE t ALTER w TYPE bool USING w @> '{1}'::int[]}, 'ALTER TABLE t DROP w' ],
		[ $INTARRAY, q{ALTER TABLE t ADD CONSTRAINT k CHECK (s @> '{1}'::smallint[])}, 'ALTER TABLE t DROP CONSTRAINT k' ],
		[ 'pgcrypto', q{CREATE POLICY p ON t USING (digest(x, 'md5') <> 'mine')}, 'DROP POLICY p ON t' ])
	{
		my ($extension, $sql, $undo) = @{$case};
		my ($name) = split ' ', $extension;
		$n3->sql_after_barrier('SELECT 1');
		$n3->sql("$LOCAL; CREATE EXTENSION $extension", %guest);
		my $offset = $n3->log_size;
		$n1->sql($sql);
		ok(PaxosCluster::poll($sql, sub { $n3->log_since($offset) =~ /extension "$name" of this node overloads/ }), "a node with $name objects to $sql");
		drop_obstacle($name, %guest);
		$c->same_everywhere('TABLE t', '... until that is dropped');
		$n1->sql($undo);
	}

	$n3->sql_after_barrier('SELECT 1');
	$n3->sql("$LOCAL; CREATE EXTENSION $INTARRAY", %guest);
	$n1->sql('CREATE VIEW harmless AS SELECT id + 1 AS n FROM t');
	is($n3->sql_after_barrier('TABLE harmless'), 2, 'other DDL is applied');
	my $applied = $n3->sql('SELECT applied FROM paxos.status');
	$n3->stop;
	$c->await_leader;
	$n1->sql(q{CREATE VIEW tagged AS SELECT id FROM t WHERE v @> '{1}'::int[]});
	$n1->fill_log(100);
	$c->cut_logs($applied + 5, $n1, $n2);
	my $offset = $n3->log_size;
	$n3->start;
	ok(PaxosCluster::poll('the snapshot', sub { $n3->log_since($offset) =~ /extension "intarray" of this node overloads/ }), 'it objects to a snapshot');
	drop_obstacle('intarray');
	is($n3->sql_after_barrier('TABLE tagged'), 1, '... until the extension is dropped');

	$n1->sql($_)
	  for q{CREATE VIEW hashed AS SELECT digest(x, 'md5') FROM t}, q{CREATE FUNCTION strict_word_similarity(a text, b text, c int DEFAULT 1) RETURNS int RETURN 1},
	  q{CREATE VIEW similar_words AS SELECT strict_word_similarity(x, x) FROM t};
	$n1->sql('CREATE SCHEMA aside', %guest);
	create_local_extension([ $c->alive ], $_, %guest) for q{pg_trgm VERSION '1.3'}, 'pgcrypto SCHEMA aside';
	$n1->fails($_, '0A000', qr/extension \w+ would invalidate/, $_, %guest)
	  for "$LOCAL; CREATE EXTENSION $INTARRAY", map { ($_, "$LOCAL; $_") } 'ALTER EXTENSION pg_trgm UPDATE';
	$n1->fails('ALTER EXTENSION pgcrypto SET SCHEMA public', '0A000', qr/extension pgcrypto would invalidate/, 'SET SCHEMA by a superuser');

	$_->sql("$LOCAL; CREATE SCHEMA ext") for $n1, $n2;
	$n3->sql("$LOCAL; CREATE SCHEMA ext AUTHORIZATION guest");
	create_local_extension([ $n1, $n2 ], 'ltree SCHEMA ext');
	PaxosSchema::resync($c, $n3);
	is($n3->sql(q{SELECT count(*) FROM pg_extension WHERE extname = 'ltree'}), 0, 'a snapshot puts no extension into the schema of a third role');

	create_local_extension([ $c->alive ], 'hstore', %guest);
	$n1->sql('CREATE TABLE aside.h (h hstore)', %guest);
	$n1->sql('REVOKE CREATE ON DATABASE postgres FROM guest');
	my $n4 = $c->add_newcomer('n4', cut => 0);
	is( $n4->sql_after_barrier(q{SELECT extowner::regrole, has_database_privilege(extowner, 'postgres', 'CREATE'), to_regclass('aside.h') FROM pg_extension WHERE extname = 'hstore'}),
		'guest|f|aside.h', 'a node joins after the owner of an extension has lost CREATE');
};

done_testing();
