# A single-row statement reads no large value that it neither sets nor returns (paxos_row_abridged).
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
	my ($changes) = @_;
	$other->poll_sql(q{SELECT n_tup_ins + n_tup_upd FROM pg_stat_user_tables WHERE relname = 'page'}, $changes);
	return $other->sql(q{SELECT toast_blks_read + toast_blks_hit FROM pg_statio_user_tables WHERE relname = 'page'});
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
