# Changes of types and columns leave rows and definitions that other nodes can apply and load.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# States that ALTER or a later object can produce, but a single CREATE cannot, do not keep a node from joining
# (src/features/snapshot/objects.c, src/features/ddl/deparse/table.c).
run_case 'altered objects', sub {
	my %app = (user => 'app');
	my $c = shared_cluster(nodes => 1);
	my $n1 = $c->node(1);
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');

	my $ints = 'leftarg = int, rightarg = int';
	$n1->sql($_, %app)
	  for 'SET paxos.ddl = tables; CREATE SCHEMA one; CREATE SCHEMA two',
	  "CREATE OPERATOR <<< (function = int4lt, $ints)",
	  "CREATE OPERATOR one.>>> (function = int4gt, $ints, commutator = OPERATOR(public.<<<))",
	  "CREATE OPERATOR two.>>= (function = int4ge, $ints, negator = OPERATOR(public.<<<))",
	  'CREATE TYPE e AS ENUM ()', 'CREATE SEQUENCE s', 'ALTER SEQUENCE s RENAME TO e', 'CREATE SCHEMA three',
	  (map { "CREATE DEFAULT CONVERSION $_ FOR 'LATIN1' TO 'UTF8' FROM iso8859_1_to_utf8" } qw(c1 three.c2)),
	  'ALTER CONVERSION three.c2 SET SCHEMA public',
	  'CREATE TABLE t (a int GENERATED ALWAYS AS IDENTITY)', 'ALTER SEQUENCE t_a_seq AS bigint', 'ALTER TABLE t ADD b int';

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
	PaxosSchema::await_snapshot($new, 0);
	$c->await_equal;
	is(PaxosSchema::differences($new, [$n1]), '', 'a node joins, with the same schema');
	is($new->sql(q{SELECT seqmax FROM pg_sequence WHERE seqrelid = 't_a_seq'::regclass}), '9223372036854775807', 'and the same bounds of the identity');
};

# Expressions can use the names of attributes and enum labels.  After a rename, a node that joins gets the same table (src/features/ddl/origin/attribute.c).
run_case 'renamed labels', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my $has_xml = $n1->try('SELECT xmlelement(name a)')->{ok};
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', 'CREATE EXTENSION hstore';
	$n1->sql($_, %guest)
	  for q{CREATE TYPE mood AS ENUM ('a')}, 'CREATE TYPE pair AS (x mood)', q{CREATE FUNCTION first_key(p pair) RETURNS text IMMUTABLE RETURN (akeys(hstore(p)))[1]},
	  'CREATE TABLE t (id int PRIMARY KEY, m mood, p pair, v text)', q{INSERT INTO t VALUES (1, 'a', '(a)', NULL), (2, NULL, NULL, 'b')};

	my $LABEL = q{ALTER TYPE mood RENAME VALUE 'a' TO 'b'};
	my $ATTRIBUTE = 'ALTER TYPE pair RENAME ATTRIBUTE x TO b';
	my @uses = (
		[ $LABEL, q{hstore(ROW(m)) -> 'f1'} ],
		[ $LABEL, q{hstore(p) -> 'x'} ],
		[ $ATTRIBUTE, '(akeys(hstore(p)))[1]' ],
		$has_xml ? [ $LABEL, 'substr(xmlconcat(xmlforest(m), NULL)::text, 4, 1)' ] : ());

	for my $use (@uses, [ $ATTRIBUTE, 'first_key(p)' ])
	{
		my ($rename, $expression) = @{$use};
		$n1->sql("CREATE UNIQUE INDEX i ON t (coalesce(v, $expression))", %guest);
		$n1->fails($rename, '23505', qr/could not create unique index/, "an index on $expression is rebuilt", %guest);
		$n1->sql('DROP INDEX i', %guest);
	}
	for my $use (@uses)
	{
		my ($rename, $expression) = @{$use};
		for my $definition (
			[ "ALTER TABLE t ADD g text GENERATED ALWAYS AS ($expression) STORED", 'ALTER TABLE t DROP g' ],
			[ "ALTER TABLE t ADD CONSTRAINT k CHECK ($expression <> 'b')", 'ALTER TABLE t DROP CONSTRAINT k' ],
			[ "CREATE TABLE parted (m mood, p pair) PARTITION BY LIST (($expression))", 'DROP TABLE parted' ])
		{
			$n1->sql($definition->[0], %guest);
			$n1->fails($rename, '0A000', qr/can use the text of its values/, $definition->[0], %guest);
			$n1->sql($definition->[1], %guest);
		}
	}
	if ($has_xml)
	{
		$n1->sql(q{CREATE DOMAIN calm AS mood CHECK (xmlforest(VALUE AS m)::text <> '<m>b</m>'); CREATE INDEX i ON t ((m::calm::mood IS NULL))}, %guest);
		$n1->fails($LABEL, '0A000', qr/type calm can use the text/, 'a domain that an index converts to', %guest);
		$n1->sql('DROP INDEX i; DROP DOMAIN calm', %guest);
	}
	$n1->sql(q{CREATE TYPE counts AS (a int, b int); CREATE TABLE h (h hstore); INSERT INTO h VALUES ('c=>word'); CREATE INDEX ON h (((NULL::counts #= h).a))}, %guest);
	$n1->fails('ALTER TYPE counts RENAME ATTRIBUTE b TO c', '22P02', qr/"word"/, 'an index that looks up attributes is rebuilt', %guest);
	$n1->sql('ALTER TABLE h OWNER TO postgres');
	for my $sql ('ALTER TYPE counts RENAME ATTRIBUTE b TO c', 'ALTER TYPE counts ADD ATTRIBUTE c int')
	{
		my $error = $n1->try($sql, %guest)->{err};
		ok($error =~ /could not rebuild index/ && $error !~ /word/, "$sql does not quote the rows of another role") or diag $error;
	}
	$n1->sql('ALTER TABLE counts RENAME b TO d', %guest);
	is($c->same_everywhere('SELECT to_json(NULL::counts #= $$d=>1$$::hstore)', 'ALTER TABLE renames an attribute'), '{"a":null,"d":1}', '... like ALTER TYPE');

	$n1->sql($_, %guest)
	  for q{CREATE INDEX ON t ((hstore(p) -> 'b'))}, q{ALTER TABLE t ADD CHECK (m = 'a'), ADD CHECK (m::text <> ''), ADD g mood GENERATED ALWAYS AS ((p).x) STORED}, $LABEL, $ATTRIBUTE;
	my $FIND = q{SET enable_seqscan = off; SELECT id, g FROM t WHERE hstore(p) -> 'b' = 'b'};
	is($c->same_everywhere($FIND, 'other definitions allow both'), '1|b', '... and the index has the new names');
	PaxosSchema::resync($c, $n2);
	is($n2->sql($FIND), '1|b', '... also after a snapshot');
};

# DDL that changes stored rows without writing them leaves them such that other nodes can apply changes of them, and that a
# node can join (src/features/ddl/origin/attribute.c, src/formats/tables/composite.c, src/commit/apply/limits.c).
run_case 'stored rows stay valid', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON DATABASE postgres TO app');

	my $cases = 0;

	# In a schema of its own, which has type c.  Without an SQLSTATE, the change has to succeed.
	my sub change
	{
		my ($setup, $change, $sqlstate, $message) = @_;
		my $schema = 's' . ++$cases;
		$n1->sql("CREATE SCHEMA $schema; SET search_path = $schema; CREATE TYPE c AS (a int, b int); $setup", %app);
		my $sql = "SET search_path = $schema; $change";
		my $name = sprintf '%.100s; %.60s', $setup, $change;
		return $n1->fails($sql, $sqlstate, $message, $name, %app) if $sqlstate;
		my $result = $n1->try($sql, %app);
		return ok($result->{ok}, $name) || diag $result->{err};
	}

	my ($add, $add_json, $drop) = map { "ALTER TYPE c $_" } 'ADD ATTRIBUTE n int', 'ADD ATTRIBUTE j json', 'DROP ATTRIBUTE b';
	my @whole = ('0A000', qr/uses its values as a whole/);
	my $rows = 'INSERT INTO t VALUES (ROW(1, 1)), (ROW(1, 2))';

	change('CREATE TABLE t (v c CHECK (v IS NOT NULL))', $add, @whole);
	change('CREATE TABLE t (v c, g boolean GENERATED ALWAYS AS (v IS NULL) STORED)', $drop, @whole);
	change('CREATE TABLE t (n int CHECK (ROW(n, n)::c IS NOT NULL))', $add, '0A000', qr/constructs a row/);
	change('CREATE DOMAIN d AS c CHECK (VALUE IS NOT NULL); CREATE TABLE t (v d[])', $add, @whole);
	change('CREATE TABLE t (v c) PARTITION BY LIST (v)', $drop, @whole);
	change('CREATE TYPE r AS RANGE (subtype = c); CREATE TABLE t (v r)', $drop, @whole);
	change('CREATE TABLE t (v c)', 'ALTER TYPE c ADD ATTRIBUTE r regclass', '0A000', qr/not supported for a consensus table/);
	change("CREATE TABLE t (v c); CREATE VIEW w AS $_", $add_json, '0A000', qr/sorts or groups/)
	  for 'SELECT DISTINCT v FROM t', 'SELECT count(DISTINCT v) FROM t', 'SELECT 1 AS n FROM t GROUP BY t',
	  'SELECT rank() OVER (ORDER BY v) FROM t', 'SELECT count(*) FROM (TABLE t UNION TABLE t) u';

	my @no_order = ('42883', qr/could not identify a comparison function for type json/);
	change('CREATE TABLE t (v c PRIMARY KEY)', $add_json, @no_order);
	change('CREATE TYPE o AS (x c); CREATE TABLE t (v o[]); CREATE INDEX ON t (v)', $add_json, @no_order);
	change('CREATE TYPE j AS (j json)', $_, @no_order)
	  for 'CREATE TABLE t (k j PRIMARY KEY)', 'CREATE TABLE t (k json[]); CREATE INDEX ON t (k)';

	change('CREATE TABLE t (v c, g int GENERATED ALWAYS AS ((v).b) STORED)', "$drop CASCADE", '2BP01', qr/depends on it/);
	change("CREATE TABLE t (v c, g int GENERATED ALWAYS AS ((v).b) STORED); $rows", 'ALTER TYPE c RENAME ATTRIBUTE b TO z; UPDATE t SET v.z = 7');
	is($n2->sql("SELECT sum(g) FROM s$cases.t"), 14, 'a generated column selects a field');
	change("CREATE TABLE t (v c PRIMARY KEY CHECK ((v).a > 0)); $rows", "$add; DELETE FROM t WHERE (v).b = 1");
	change("CREATE TABLE t (v c); CREATE INDEX ON t (((v).a)); $rows; CREATE VIEW w AS SELECT DISTINCT v FROM t",
		"$drop; UPDATE t SET v.a = 2");
	change("CREATE TABLE t (v c); $rows; CREATE VIEW w AS SELECT v FROM t", "$add_json; DELETE FROM t WHERE (v).b = 1");

	# ---- indexes are rebuilt ----
	change("CREATE TABLE t (v c UNIQUE); $rows", $drop, '23505', qr/could not create unique index/);
	change("CREATE TABLE t (v c); CREATE UNIQUE INDEX ON t ((1)) WHERE NOT v IS NOT NULL; $rows", $add, '23505', qr/could not create unique index/);
	my $by_index = 'SET enable_seqscan = off; SELECT count(*)';
	change("CREATE TABLE t (v c); CREATE INDEX ON t USING hash (v); $rows", $add);
	is($n2->sql("$by_index FROM s$cases.t WHERE v = '(1,2,)'::s$cases.c"), 1, 'a hash index finds the row');
	change('CREATE TABLE t (v c PRIMARY KEY); INSERT INTO t SELECT ROW(i, 100 - i)::c FROM generate_series(1, 99) i', 'ALTER TYPE c DROP ATTRIBUTE a');
	is($n2->sql("$by_index FROM s$cases.t WHERE v < '(10)'::s$cases.c"), 9, 'a B-tree has the new order');

	# ---- constant defaults are not stored in the rows that exist ----
	my sub additions { my ($from, $to, $type) = @_; return 'ALTER TABLE t ' . join ', ', map { "ADD c$_ $type DEFAULT 'x'" } $from .. $to; }
	my $table = 'CREATE TABLE t (id int); INSERT INTO t VALUES (1)';
	change($table, additions(1, 130, 'name'), '22000', qr/row is too big/);
	change("$table; " . additions(1, 125, 'name'), additions(126, 128, 'name'), '22000', qr/row is too big/);
	change('CREATE TABLE t (' . join(', ', map { "c$_ text" } 1 .. 1100) . '); INSERT INTO t VALUES (' . join(', ', (q{'abc'}) x 1100) . ')',
		additions(1101, 1101, 'text'));

	# ---- CREATE AGGREGATE has rules for its functions ----
	my $aggregate = q{CREATE FUNCTION f(bigint, text) RETURNS bigint RETURN 1; CREATE AGGREGATE a(text) (SFUNC = f, STYPE = bigint)};
	change($aggregate, 'ALTER FUNCTION f STRICT', '42P13', qr/must not omit initial value/);
	change($aggregate, 'ALTER FUNCTION f IMMUTABLE');

	PaxosSchema::same_after_snapshot($c);
};

# A composite value can be stored in a smaller form than other nodes get from its text.  No row is accepted, and no type is
# changed, such that its index entry would fit on the origin alone (src/features/indexes/entry.c, src/features/ddl/origin/attribute.c).
run_case 'composite index entries', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');

	# It cannot be compressed, and just fits into an entry.
	my $text = q{(SELECT left(string_agg(encode(sha512(g::text::bytea), 'base64'), ''), 2660) FROM generate_series(1, 40) g)};
	my $additions = join ', ', map { "ADD ATTRIBUTE b$_ int" } 1 .. 400;
	my @too_large = ('54000', qr/index row size/);

	# ---- the index exists ----
	$n1->sql("CREATE TYPE c AS (a text); CREATE TABLE t (id int, v c UNIQUE); INSERT INTO t VALUES (1, ROW($text))", %app);
	$n1->fails("ALTER TYPE c $additions", @too_large, 'new attributes would make a key too large', %app);
	$n1->sql('DROP TABLE t; CREATE TABLE t (id int, v c, PRIMARY KEY (id) INCLUDE (v))', %app);
	$n1->sql("INSERT INTO t VALUES (1, ROW(left($text, 2650)))", %app);
	$n1->fails("BEGIN; ALTER TYPE c $additions; COMMIT", @too_large, 'or an included column', %app);
	$n1->sql('ALTER TYPE c ADD ATTRIBUTE n int; UPDATE t SET id = 2', %app);
	is($n2->sql('SELECT id, length((v).a), (v).n IS NULL FROM t'), '2|2650|t', 'an attribute that fits is added');

	# ---- the value is older than the attributes, and comes into an index later ----
	$n1->sql("CREATE TYPE o AS (a text); CREATE TABLE old (v o); INSERT INTO old VALUES (ROW($text))", %app);
	$n1->sql("CREATE TYPE w AS (x o); CREATE TABLE nested (v w[]); INSERT INTO nested VALUES (ARRAY[ROW(ROW(left($text, 2620)))::w])", %app);
	$n1->sql($_, %app) for "ALTER TYPE o $additions", 'CREATE TABLE keyed (v o UNIQUE, n w[] UNIQUE)';
	$n1->fails('INSERT INTO keyed (v) TABLE old', @too_large, 'it is copied', %app);
	$n1->fails('INSERT INTO keyed (n) TABLE nested', @too_large, 'within an array of rows', %app);
	$n1->fails('CREATE INDEX ON old (v)', '54000', qr/do not allow index/, 'it is indexed', %app);

	# ---- large values that fit ----
	$n1->sql(<<~'SQL', %app);
	CREATE TYPE p AS (a text, gone int, b int[]);
	CREATE TYPE r AS RANGE (subtype = p);
	CREATE TABLE large (id int PRIMARY KEY, v p UNIQUE, vs p[] UNIQUE, r r UNIQUE);
	INSERT INTO large SELECT 1, v, ARRAY[[v, NULL], [v, v]], r(v, NULL) FROM (SELECT ROW(repeat('x', 9000), 1, '{1}')::p AS v) s;
	ALTER TYPE p ADD ATTRIBUTE n int;
	UPDATE large SET id = 2;
	SQL
	is($_->sql('SELECT id, v = vs[2][2] AND v = lower(r), length((v).a), vs[1][2] IS NULL FROM large'), '2|t|9000|t',
		'compressible values are kept') for $c->nodes;

	# ---- a new index entry does not depend on a constraint that the stored value violates ----
	$n1->sql(<<~'SQL', %app);
	CREATE DOMAIN d AS int;
	CREATE TYPE bound AS (a d);
	CREATE TYPE span AS RANGE (subtype = bound);
	CREATE TABLE spans (id int PRIMARY KEY, one span, several span_multirange, n int);
	CREATE INDEX ON spans (n, one, several);
	INSERT INTO spans VALUES (1, '["(1)","(2)")', '{["(1)","(2)"), ["(3)",)}', 0), (2, 'empty', '{}', 0);
	ALTER DOMAIN d ADD CHECK (VALUE > 5) NOT VALID;
	SQL
	is($n1->try("UPDATE spans SET n = 1 WHERE id = $_", %app)->{err}, '', "row $_ with ranges is updated") for 1, 2;
	is($n2->sql('SET enable_seqscan = off; SELECT one, several FROM spans WHERE n = 1 ORDER BY 1'),
		"empty|{}\n" . '["(1)","(2)")|{["(1)","(2)"),["(3)",)}',
		'... and the index has their values');

	PaxosSchema::same_after_snapshot($c);
	$c->await_equal;
};

# PostgreSQL checks no expression again when a table gets a column, or a domain a constraint.  That neither stops a node nor
# keeps one from joining (src/features/ddl/apply/origin_only.c, src/features/ddl/deparse/table_rules.c, src/features/ddl/origin/attribute.c).
run_case 'unchecked changes', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');

	# ---- whole rows ----
	$n1->sql($_, %app) for 'CREATE TABLE t (n int, CHECK (t.* IS NOT NULL))', 'INSERT INTO t VALUES (1)', 'ALTER TABLE t ADD x int';
	$n1->fails($_, '0A000', qr/whole-row reference/, $_, %app)
	  for 'CREATE TABLE p (n int) PARTITION BY LIST ((p IS NOT NULL))',
	  'CREATE TABLE e (n int, EXCLUDE (n WITH =) WHERE (e IS NULL))';

	# ---- domains ----
	$n1->sql(<<~'SQL', %app);
	CREATE DOMAIN d AS int;
	CREATE DOMAIN above AS d;
	CREATE DOMAIN beside AS int CHECK (VALUE::d <> 0);
	CREATE TYPE c AS (a int);
	CREATE DOMAIN complete AS int CHECK (VALUE IS NULL OR ROW(VALUE)::c IS NOT NULL);
	CREATE TABLE u (n int, v d UNIQUE);
	INSERT INTO u VALUES (1, 9), (NULL, 8);
	SQL
	for my $index ('((n::d + 1))', '((n::above + 1))', '(n) WHERE n::beside > 0')
	{
		$n1->sql("CREATE INDEX i ON u $index", %app);
		$n1->fails("ALTER DOMAIN d $_", '23514', qr/value for domain/, "$_ with $index", %app)
		  for 'ADD CHECK (VALUE > 5)', 'ADD CHECK (VALUE > 5) NOT VALID';
		$n1->fails('ALTER DOMAIN d SET NOT NULL', '23502', qr/does not allow null values/, "SET NOT NULL with $index", %app);
		$n1->sql('DROP INDEX i', %app);
	}
	$n1->sql($_, %app) for 'CREATE INDEX ON u ((n::d + 1))', 'ALTER DOMAIN d ADD CHECK (VALUE > 0)', 'CREATE INDEX ON u ((n::complete + 1))';

	# ---- ROW() ----
	my @constructs = ('0A000', qr/constructs a row/);
	$n1->fails('ALTER TYPE c ADD ATTRIBUTE b int', @constructs, 'a domain of an index constructs a row', %app);
	$n1->sql('CREATE TYPE o AS (a int, b int); CREATE UNIQUE INDEX ON u ((1)) WHERE NOT ROW(v, 1)::o IS NOT NULL', %app);
	$n1->fails('ALTER TYPE o DROP ATTRIBUTE b', @constructs, 'an index does', %app);

	# The text of a ROW() follows its type, so a joining node could give it other dependencies, or another result.
	$n1->sql(q{CREATE TYPE mood AS ENUM ('a'); CREATE TYPE pair AS (a int, b int); CREATE TABLE w (a int, b int)}, %app);
	for my $user ('CREATE INDEX ON x (((ROW(n, n)::pair).a))', 'ALTER TABLE x ADD CHECK ((ROW(n, n)::pair).a > 0)',
		'ALTER TABLE x ADD g int GENERATED ALWAYS AS ((ROW(n, n)::pair).a) STORED', 'CREATE POLICY p ON x USING (ROW(n, n)::pair IS NOT NULL)')
	{
		$n1->sql("CREATE TABLE x (n int); $user", %app);
		$n1->fails('ALTER TYPE pair ADD ATTRIBUTE z int', @constructs, "a new attribute after $user", %app);
		$n1->sql('DROP TABLE x', %app);
	}
	$n1->sql('CREATE VIEW rows AS SELECT (ROW(n, 1)::w).b FROM u', %app);
	$n1->fails($_, @constructs, "a view and $_", %app) for 'ALTER TABLE w ADD z int', 'ALTER TABLE w DROP a';
	$n1->sql('CREATE TABLE defaults (p pair DEFAULT ROW(1, 2))', %app);
	$n1->fails('ALTER TYPE pair ADD ATTRIBUTE z mood', @constructs, 'a default would depend on another type', %app);
	is($n1->try($_, %app)->{sqlstate}, '00000', "but $_") for 'ALTER TYPE pair ADD ATTRIBUTE z text', 'ALTER TYPE pair DROP ATTRIBUTE b';
	$n1->sql('DROP TABLE defaults', %app);

	# ---- conversions to the type of a parent ----
	$n1->sql(<<~'SQL', %app);
	CREATE TABLE parent (a int);
	CREATE TABLE child (b int) INHERITS (parent);
	CREATE TABLE root (a int) PARTITION BY LIST (a);
	CREATE TABLE middle PARTITION OF root FOR VALUES IN (1) PARTITION BY LIST (a);
	CREATE TABLE leaf PARTITION OF middle FOR VALUES IN (1);
	CREATE TABLE typed OF c;
	CREATE VIEW converts AS SELECT (child::parent).a, (leaf::root).a AS b, (typed::c).a AS c FROM child, leaf, typed;
	CREATE POLICY converts ON child USING ((child::parent).a > 0);
	SQL
	my @unlinks = ('child NO INHERIT parent', 'root DETACH PARTITION middle', 'middle DETACH PARTITION leaf CONCURRENTLY', 'typed NOT OF');
	$n1->fails("ALTER TABLE $_", '0A000', qr/converts a row/, $_, %app) for @unlinks;

	PaxosSchema::same_after_snapshot($c);
	is($n2->sql('SELECT n FROM t'), 1, 'it has the row that violates a constraint on the whole row');
	$n2->fails('INSERT INTO t VALUES (2)', '23514', qr/t_check/, 'and enforces that constraint', %app);

	$n1->sql('DROP VIEW converts; DROP POLICY converts ON child', %app);
	is($n1->try("ALTER TABLE $_", %app)->{sqlstate}, '00000', "without conversions: $_") for @unlinks;
};

# A change of columns cannot leave a definition that a joining node would fail to create (src/features/ddl/bindings/loadable.c).
run_case 'changed columns', sub {
	my %app = (user => 'app');
	my $c = shared_cluster(nodes => 2);
	my $n1 = $c->node(1);
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');

	$n1->sql($_, %app) for split /;\n/, <<~'END';
	CREATE TABLE parent (a int);
	CREATE TABLE sorted () INHERITS (parent);
	CREATE VIEW whole AS SELECT sorted AS r FROM sorted;
	CREATE VIEW counted AS SELECT count(DISTINCT r) FROM whole;
	CREATE TABLE u (a int);
	CREATE VIEW grouped AS SELECT a FROM u;
	CREATE VIEW united AS SELECT (g).a FROM (SELECT g FROM grouped g UNION SELECT g FROM grouped g) x;
	CREATE TABLE ruled (a int, b int);
	CREATE RULE r AS ON INSERT TO ruled DO INSTEAD INSERT INTO u VALUES (NEW.a) RETURNING a, 1;
	CREATE VIEW v AS SELECT a FROM u;
	CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO u VALUES (NEW.a) RETURNING a;
	CREATE TABLE orders (a int);
	CREATE FUNCTION orders(x int) RETURNS int RETURN (SELECT a + x FROM orders);
	CREATE FUNCTION other(a int) RETURNS int RETURN (SELECT count(*) FROM orders WHERE a = $1);
	CREATE FUNCTION renamed(a int) RETURNS int RETURN (SELECT count(*) FROM ruled WHERE a = $1);
	CREATE VIEW shown AS SELECT 1 AS a;
	CREATE FUNCTION shown(x int) RETURNS int RETURN (SELECT a + x FROM shown);
	CREATE TYPE c AS (a int);
	CREATE TABLE measured (a c, b int);
	CREATE STATISTICS s ON a, b FROM measured;
	CREATE PROCEDURE q(a int, OUT b int) LANGUAGE sql AS 'SELECT 1';
	CREATE PROCEDURE p(a int, b int) LANGUAGE sql AS 'SELECT 1';
	CREATE TABLE watched (a int);
	CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE TRIGGER g BEFORE UPDATE ON watched FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION f();
	END

	for my $sql ('ALTER TABLE sorted ADD j json', 'ALTER TABLE parent ADD j json', 'CREATE OR REPLACE VIEW grouped AS SELECT a, NULL::json AS j FROM u',
		'ALTER TABLE ruled ADD c int', 'ALTER TABLE ruled DROP b', 'ALTER TABLE ruled ALTER b TYPE bigint', 'CREATE OR REPLACE VIEW v AS SELECT a, 1 AS b FROM u',
		'ALTER TABLE watched ADD b int GENERATED ALWAYS AS (a) STORED',
		'ALTER TABLE orders ADD x int', 'ALTER TABLE orders RENAME a TO x', 'ALTER TABLE orders RENAME TO other', 'ALTER VIEW shown RENAME a TO x',
		'CREATE FUNCTION u(a int) RETURNS int RETURN (SELECT count(*) FROM u WHERE a = $1)',
		'ALTER FUNCTION renamed RENAME TO ruled',
		'ALTER TYPE c ADD ATTRIBUTE j json', 'ALTER PROCEDURE q(IN int) RENAME TO p')
	{
		for ($sql, "BEGIN; $sql; COMMIT")
		{
			my $result = $n1->try($_, %app);
			like("$result->{sqlstate} $result->{err}", qr/^0A000 .*A node that joins/s, "rejected: $_");
		}
	}

	$n1->sql(q{CREATE DOMAIN required AS int NOT NULL; CREATE VIEW one AS SELECT 1 AS a; CREATE VIEW constant AS SELECT ('(1)'::one)::text AS x}, %app);
	is($n1->try('CREATE OR REPLACE VIEW one AS SELECT 1 AS a, 2::required AS b', %app)->{sqlstate}, '23502', 'a constant must remain readable');

	# These leave the definitions valid.
	$n1->sql($_, %app)
	  for 'ALTER TABLE orders ADD y int', 'ALTER TABLE sorted RENAME TO still_sorted', 'ALTER VIEW whole RENAME r TO s', 'ALTER TYPE c ADD ATTRIBUTE b text',
	  'ALTER TABLE parent ADD b text', 'ALTER TABLE watched ADD b int', 'ALTER TABLE u ADD j json', 'CREATE OR REPLACE VIEW grouped AS SELECT a, 1 AS b FROM u';

	$n1->sql(<<~'END', %app);
	SET paxos.ddl = tables;
	CREATE TABLE mine (a int) USING heap;
	CREATE TRIGGER g BEFORE UPDATE ON mine FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION f();
	ALTER TABLE mine ADD b int GENERATED ALWAYS AS (a) STORED;
	END
	is($n1->try('ALTER TABLE mine SET ACCESS METHOD paxos', %app)->{sqlstate}, '0A000', 'a local table with such a trigger is not converted');
	$n1->sql('DROP TABLE mine', %app);

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
	PaxosSchema::await_snapshot($new, 0);
	$c->await_equal;
	is(PaxosSchema::differences($new, [$n1]), '', 'a node joins, with the same schema');
};

done_testing();
