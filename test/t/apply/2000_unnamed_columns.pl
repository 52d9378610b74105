# A single-row statement or a call reads no large value that it neither sets nor returns (paxos_row_abridged).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "autovacuum = off\n");
my $leader = $c->await_followers;
my ($odd, $other) = grep { $_ != $leader } $c->nodes;
$leader->sql(<<'SQL');
CREATE TABLE page (id int PRIMARY KEY, gone int, views int, title text, body text, data jsonb, list int[]) USING paxos;
ALTER TABLE page DROP gone;
INSERT INTO page SELECT id, 0, 'a "b" \ (c),', string_agg(md5(i::text), ''), jsonb_agg(md5(i::text)), array_agg(i)
    FROM generate_series(1, 2) id, generate_series(1, 10000 * id * id) i GROUP BY id;
INSERT INTO page VALUES (3, 0, '', NULL, '{"a": 1}', '{1}');
SQL

# Of a node that only applies, once it has reported so many changes.
sub toast_blocks
{
	my ($changes, $table) = (@_, 'page');
	$other->poll_sql("SELECT n_tup_ins + n_tup_upd FROM pg_stat_user_tables WHERE relname = '$table'", $changes);
	return $other->sql("SELECT toast_blks_read + toast_blks_hit FROM pg_statio_user_tables WHERE relname = '$table'");
}

my $blocks = toast_blocks(3);
my $since = $leader->sql('SELECT applied FROM paxos.status');
for my $id (1, 2)
{
	$leader->sql("UPDATE page SET views = views + 1 WHERE id = $id");
	is($leader->sql("UPDATE page SET views = views + 1 WHERE id = $id RETURNING title, 7, views"), 'a "b" \ (c),|7|2', 'RETURNING');
	is($leader->sql("UPDATE page SET views = 0 WHERE id = $id AND views < 0 RETURNING id"), '', 'a condition that fails');
	is($leader->sql("INSERT INTO page VALUES ($id) ON CONFLICT DO NOTHING RETURNING id"), '', 'DO NOTHING');
}
is($leader->sql('INSERT INTO page VALUES (1), (2) ON CONFLICT (id) DO UPDATE SET views = page.views + 1 RETURNING views'), "3\n3", 'DO UPDATE');
is(toast_blocks(9) - $blocks, 0, 'no block of a large value was read');
is($leader->sql("SELECT count(*) FROM paxos.log WHERE slot > $since AND description LIKE 'transaction%'"), 0, 'no statement started over');

# ---- calls, generated columns and change feeds ----

my $KEY = q{'page', '{"id": 2}'};
my $TXN = q{paxos_txn('[]', '[{"op": "update", "table": "page", "key": {"id": 2}, "set": {"views +=": 1}}]')};
is($leader->sql($_->[0]), $_->[1], $_->[0])
  for [ qq{SELECT applied, existed FROM paxos_cas($KEY, '{"views": 3}', '{"views": 4}')}, 't|t' ],
  [ qq{SELECT (paxos_cas($KEY, '{"views": 3}', '{"views": 4}')).applied}, 'f' ],
  [ qq{SELECT (paxos_update_if($KEY, '{"views +=": 1}', '{}')).applied}, 't' ],
  [ "SELECT $TXN -> 'succeeded'", 'true' ], [ "SELECT r ->> 'succeeded' FROM $TXN r", 'true' ];
is(toast_blocks(13) - $blocks, 0, 'nor does a call whose rows are not used');

my $CALL = q{paxos_update_if('page', '{"id": 3}', '{"views": 1}', '{}')};
$TXN =~ s/"id": 2/"id": 3/;
like($leader->sql($_), qr/title/, "the rows of $_")
  for "SELECT $CALL", "SELECT ($CALL).previous", "SELECT current FROM $CALL", "SELECT r FROM $CALL r", "SELECT $TXN -> 'results'",
  "SELECT r ->> 'results' FROM $TXN r", "SELECT 'title' FROM $CALL WHERE current ->> 'id' = '3'";
my $REQUEST = q{'11111111-1111-1111-1111-111111111111'};
$leader->sql('SELECT applied FROM ' . $CALL =~ s/\)$/, $REQUEST)/r);
is($leader->sql("SELECT current ->> 'views' FROM paxos_outcome($REQUEST)"), 1, 'a request id keeps its rows');

$leader->sql(<<'SQL');
CREATE TABLE article (id int PRIMARY KEY, views int, body text,
    loud text GENERATED ALWAYS AS (upper(body)) STORED, twice int GENERATED ALWAYS AS (2 * views) STORED CHECK (twice < 10)) USING paxos;
INSERT INTO article SELECT 1, 0, string_agg(md5(i::text), '') FROM generate_series(1, 10000) i;
SQL
$blocks = toast_blocks(1, 'article');
is($leader->sql('UPDATE article SET views = views + 1 WHERE id = 1 RETURNING twice'), 2, 'a generated column follows');
is(toast_blocks(2, 'article') - $blocks, 0, '... and one that depends on other columns is not computed');
$leader->fails('UPDATE article SET views = 5 WHERE id = 1', '23514', qr/article_twice_check/, 'its constraint holds');
is($leader->sql(q{UPDATE article SET body = 'a' WHERE id = 1 RETURNING loud, twice}), 'A|2', 'the other one follows, too');

my $position = $leader->sql(q{SELECT paxos_record_changes('page', keep => '1 day')});
$since = $leader->sql('SELECT applied FROM paxos.status');
$leader->sql('UPDATE page SET views = 100 WHERE id = 2');
is($leader->sql("SELECT count(*) FROM paxos.log WHERE slot > $since AND description LIKE 'transaction%'"), 0,
	'a large row with a change feed does not make the statement start over');
is($other->sql_after_barrier("SELECT old ->> 'views', new = to_jsonb(page) FROM page, paxos_changes('page', $position) WHERE id = 2 AND op = 'U'"),
	'7|t', '... and the feed has all of it');
$leader->sql(q{SELECT paxos_record_changes('page', keep => NULL)});

my $whole = 'SELECT body, data, list FROM page WHERE id = 1';
ok($leader->sql($whole) eq $leader->sql('DELETE FROM page WHERE id = 1 RETURNING body, data, list'), 'large values that are returned are whole');
is($leader->sql('UPDATE page SET views = 2 WHERE id = 3 RETURNING *'), '3|2|||{"a": 1}|{1}', 'all columns');
$c->await_equal;

# A node that loads a snapshot does not get the bytes of a dropped attribute.
$leader->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE TYPE document AS (title text, body text);
CREATE TABLE draft (id int PRIMARY KEY, n int, d document, older document[]) USING paxos;
INSERT INTO draft SELECT 1, 0, d, ARRAY[d] FROM (SELECT ('a', repeat('x', 20000))::document) AS s (d);
ALTER TYPE document DROP ATTRIBUTE body;
SQL
PaxosSchema::resync($c, $other);
$leader->sql('UPDATE draft SET n = n + 1 WHERE id = 1');
$c->await_equal;

my $alarms = q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'divergence'};
is($_->sql($alarms), 0, 'the digests agree') for $c->nodes;
$odd->tamper('page', q{UPDATE page SET data = '{"a": 2}' WHERE id = 3});
$leader->sql('UPDATE page SET views = views + 1 WHERE id = 3');
ok($odd->poll_sql($alarms, 1), 'a statement on another column finds a small value that differs');
done_testing;
