# A change of a built-in object stays on its node, so no replicated definition may rely on it.
#
# Fails without each of these:
#	new definitions are searched (paxos_require_original_built_ins) ("is rejected")
#	so are the existing ones after a change (paxos_require_change_unused) ("in use")
#	the other members are asked (paxos_members_compare_built_ins) ("another node's change")
#	a node reads commands with the original functions (paxos_make_original) ("single-row statements")
#	a running function is not refused for a change (minds_changes) ("stops no learner")
#	a rewritten row is compared with postgres.bki (original_row) ("as before")
#	which nodes evaluate a constraint does not depend on the change (paxos_contains_mutable) ("its domain")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
my $join = 'ALTER FUNCTION array_to_string(anyarray, text)';
my $here = 'SET paxos.ddl = tables;';
my $changed = qr/changed on this node/;

# ---- converting ----

$n1->sql("$join IMMUTABLE; CREATE TABLE old (tags text[]); CREATE INDEX advised ON old (array_to_string(tags, ' '))");
like($n1->sql('SELECT * FROM paxos_conversion_obstacles()'), qr/table public.old.*array_to_string/, 'an index that needs the change is an obstacle');
$n1->fails('SELECT paxos_replicate_database()', '0A000', qr/array_to_string/, '... and the conversion is rejected');
$n1->sql('DROP INDEX advised');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
  'CREATE TABLE post (id int PRIMARY KEY, tags text[], body text, at timestamptz)', 'ALTER TABLE post OWNER TO app';

# ---- volatility ----

$n1->sql("$here ALTER FUNCTION to_char(timestamptz, text) IMMUTABLE");
my $text = q{array_to_string(tags, ' ')};
for my $sql (
	"CREATE INDEX ON post (id) WHERE $text <> ''", "CREATE INDEX CONCURRENTLY ON post ($text)",
	"BEGIN; CREATE INDEX ON post (id) WHERE $text <> ''; COMMIT",
	"ALTER TABLE post ADD joined text GENERATED ALWAYS AS ($text) STORED", "ALTER TABLE post ADD CHECK ($text <> '')",
	"ALTER TABLE post ADD EXCLUDE (($text) WITH =)", "CREATE TABLE parted (tags text[]) PARTITION BY LIST (($text))",
	"CREATE STATISTICS joined ON ($text) FROM post", q{CREATE DOMAIN tags AS text[] CHECK (array_to_string(VALUE, '') <> '')})
{
	$n1->fails($sql, '0A000', qr/array_to_string.*$changed/s, "$sql is rejected");
}
$n1->sql(q{CREATE FUNCTION day_of(timestamptz) RETURNS date IMMUTABLE LANGUAGE sql AS 'SELECT date($1)'}, user => 'app');
$n1->sql("$here ALTER FUNCTION date(timestamptz) IMMUTABLE");
$n1->fails('CREATE INDEX ON post (day_of(at))', '0A000', qr/not immutable/, "a call in an index's function is rejected", user => 'app');
is($n1->try("CREATE VIEW joined AS SELECT $text FROM post")->{err}, '', 'a view does not mind volatility');

$n2->sql("CREATE TABLE checked (id int PRIMARY KEY, tags text[] CHECK ($text <> ''))");
unlike($n1->sql(q{EXPLAIN INSERT INTO checked VALUES (1, '{a}')}), qr/PaxosKeyed/, "another node's constraint keeps the fast path closed");
$n2->sql(q{CREATE DOMAIN morning AS timestamptz CHECK (to_char(VALUE, 'HH24') < '12')});
$n1->fails('CREATE TABLE shift (at morning[])', '0A000', qr/every node would have to check a domain/, '... and its domain is not immutable here either');
$n1->sql(q{INSERT INTO checked VALUES (1, '{a}'); INSERT INTO post VALUES (1, '{a,b}', 'Text', '2020-01-01 23:00Z')});
$n1->sql(q{SET TimeZone = 'Asia/Tokyo'; UPDATE post SET body = to_char(at, 'DD') WHERE id = 1});
$n1->sql(q{SET TimeZone = 'Asia/Tokyo'; ALTER TABLE post ALTER at TYPE text USING to_char(at, 'HH24')});
is($c->same_everywhere('SELECT body, at FROM post', 'statements that call such a function'), '02|08', "... have the origin's result");

$n1->sql("$here $join STABLE");
$n1->sql('REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA pg_catalog FROM app; SET paxos.ddl = tables; ALTER FUNCTION lower(text) COST 2; VACUUM FULL pg_proc, pg_ts_dict');
is($n1->try("ALTER TABLE post ADD CHECK ($text <> lower(lpad(body, 9)) AND jsonb_set('{}', '{a}', '1') IS NOT NULL);"
	  . q{CREATE INDEX words ON post USING gin (to_tsvector('english', body))})->{err},
	'', 'a function that is as before can be used, whatever its privileges and cost');

# ---- names and meanings ----

for (
	[ 'ALTER FUNCTION reverse(text) RENAME TO backwards', 'CREATE INDEX ON post (backwards(body))', 'CREATE VIEW v AS SELECT backwards(body) FROM post',
		q{CREATE POLICY p ON post USING (backwards(body) = '')}, q{ALTER TABLE post ALTER body SET DEFAULT backwards('a')} ],
	[ 'ALTER FUNCTION initcap(text) SET SCHEMA public', 'CREATE INDEX ON post (public.initcap(body))' ],
	[ 'ALTER FUNCTION md5(text) CALLED ON NULL INPUT', 'CREATE INDEX ON post (md5(body))' ],
	[ q{CREATE OR REPLACE FUNCTION pg_catalog.upper(text) RETURNS text IMMUTABLE STRICT RETURN $1}, 'CREATE UNIQUE INDEX ON post (upper(body))' ],
	[ 'ALTER TYPE macaddr RENAME TO hardware', 'CREATE TABLE card (a hardware[])', 'ALTER TABLE post ADD a hardware' ],
	[ 'ALTER OPERATOR CLASS text_pattern_ops USING btree RENAME TO prefix_ops', 'CREATE INDEX ON post (body prefix_ops)' ],
	[ 'ALTER FUNCTION suppress_redundant_updates_trigger RENAME TO quiet', 'CREATE TRIGGER q BEFORE UPDATE ON post FOR EACH ROW EXECUTE FUNCTION quiet()' ],
	[ 'ALTER TEXT SEARCH CONFIGURATION german DROP MAPPING FOR email', q{CREATE INDEX ON post USING gin (to_tsvector('german', body))} ],
	[ 'ALTER TEXT SEARCH CONFIGURATION french ALTER MAPPING FOR word WITH simple',
		q{ALTER TABLE post ADD words tsvector GENERATED ALWAYS AS (to_tsvector('french', body)) STORED} ],
	[ 'ALTER TEXT SEARCH DICTIONARY dutch_stem (stopwords)', q{CREATE INDEX ON post USING gin (to_tsvector('dutch', body))},
		'CREATE TEXT SEARCH CONFIGURATION mine (COPY = dutch)' ])
{
	my ($change, @definitions) = @$_;
	$n1->fails($change, '0A000', qr/on this node only/, "$change needs a request");
	$n1->sql("$here $change");
	$n1->fails($_, '0A000', $changed, "... and $_ is rejected") for @definitions;
}

$n1->sql('CREATE DOMAIN word AS text');
$n1->fails(q{ALTER DOMAIN word ADD CHECK (backwards(VALUE) <> '')}, '0A000', $changed, 'a new part of an object is rejected');
$n1->sql('ALTER TABLE post ALTER at TYPE text USING backwards(at)');
is($c->same_everywhere('SELECT at FROM post', 'USING with a renamed function'), '80', '... sends the rows');

$n2->sql(q{CREATE TABLE note (id int PRIMARY KEY, body text COLLATE "C"); INSERT INTO note VALUES (1, '')});
my $shout = q{UPDATE note SET body = upper(body || 'a') WHERE id = 1};
like($n2->sql("EXPLAIN $shout"), qr/PaxosKeyed/, 'a statement takes the fast path on another node');
$_->sql($shout) for $n2, $n1;
is($c->same_everywhere('SELECT body FROM note', 'single-row statements beside a replaced function'), 'Aa', "... have the origin's result");

$n2->fails($_, '55000', qr/node1.*has been changed/, "another node's change: $_ is rejected")
  for 'CREATE INDEX ON post (upper(body))', q{CREATE TABLE doc (t text, v tsvector GENERATED ALWAYS AS (to_tsvector('german', t)) STORED)},
  q{CREATE INDEX ON post USING gin (to_tsvector('dutch', body))};

$n2->sql(<<'SQL', user => 'app');
CREATE FUNCTION words_of(text) RETURNS tsvector IMMUTABLE LANGUAGE sql AS $$SELECT to_tsvector('german', $1)$$;
CREATE TABLE letter (body text);
CREATE INDEX ON letter USING gin (words_of(body));
INSERT INTO letter VALUES ('Text');
SQL
is($c->same_everywhere('TABLE letter', "a change that only the body of an index's function uses"), 'Text', '... stops no learner');
$n1->fails('CREATE INDEX ON post USING gin (words_of(body))', '0A000', $changed, '... but its own node rejects such an index', user => 'app');
$n2->sql('DROP TABLE letter');

# ---- the change comes second ----

$n2->sql('CREATE FUNCTION trimmed(text) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT btrim($1)$$; CREATE INDEX ON post (trimmed(body))', user => 'app');
$n3->fails($_, '2BP01', qr/cannot change .* on one node/, "in use: $_")
  for "$join IMMUTABLE", 'SET paxos.ddl = tables; ALTER FUNCTION lower(text) RENAME TO small',
  q{CREATE OR REPLACE FUNCTION pg_catalog.lower(text) RETURNS text IMMUTABLE STRICT RETURN $1},
  'ALTER TEXT SEARCH CONFIGURATION english DROP MAPPING FOR email', 'ALTER TEXT SEARCH DICTIONARY english_stem (stopwords)';
$n3->fails('ALTER FUNCTION btrim(text) RENAME TO cut', '42883', qr/btrim/, "in use: by the body of an index's function");

$c->add_newcomer('four', cut => -1);
is($c->same_everywhere('SELECT count(*) FROM post', 'a node can join'), 1, '... and has the rows');

done_testing();
