# An UPDATE neither sends nor stores the TOASTed values that it leaves unchanged (src/commit/writeset/kept_values.c).
#
# Fails without each of these:
#	the old version is not the transaction's own (paxos_kept_values) ("frozen")
#	the row has had its key in all steps (never_left_key) ("between DDL")
#	the deleted version is fetched (later_pass) ("exchanged")
#	one row is updated in place (stays_in_place) ("a unique column")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.parallel_apply_threshold = '1MB'\nautovacuum = off\nfull_page_writes = off\n");
my ($n1, $n2) = $c->nodes;
$c->await_leader;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE FUNCTION noise(seed int) RETURNS text IMMUTABLE LANGUAGE sql
    RETURN (SELECT string_agg(md5(seed || '.' || i), '') FROM generate_series(1, 8000) i);
CREATE TABLE page (id int PRIMARY KEY, name text UNIQUE, views int DEFAULT 0, body text, data jsonb);
CREATE INDEX ON page ((md5(body) || views));
CREATE TABLE keyless (name text UNIQUE NOT NULL, views int DEFAULT 0, body text);
CREATE TABLE plain (id int PRIMARY KEY, views int DEFAULT 0, body text);
INSERT INTO page SELECT i, 'p' || i, 0, noise(i), jsonb_build_object('a', noise(-i)) FROM generate_series(1, 3) i;
INSERT INTO keyless SELECT name, 0, body FROM page;
INSERT INTO plain SELECT id, 0, body FROM page;
SQL
my $VALUE_BYTES = 256_000;

sub equal
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @digests = map { "(SELECT md5(string_agg(md5(t::text), '' ORDER BY md5(t::text))) FROM $_ t)" } qw(page keyless plain);
	return $c->same_everywhere('SELECT ' . join(', ', @digests), "$name: the nodes are equal");
}

# Returns how many bytes of WAL the other node writes for it.
sub wal_of
{
	my ($sql) = @_;
	my $flush = sub { $c->await_equal; $n2->await_log_table; return $n2->sql('SELECT pg_current_wal_insert_lsn() - $$0/0$$') };
	my $before = $flush->();
	$n1->sql("BEGIN; $sql; COMMIT");
	return $flush->() - $before;
}

my @cheap = (
	'a counter' => 'UPDATE plain SET views = views + 1',
	'an index on the value' => 'UPDATE page SET views = views + 1; UPDATE page SET body = body, views = views + 1',
	'a unique column' => q{UPDATE page SET name = 'renamed' WHERE id = 1},
	'no primary key' => 'UPDATE keyless SET views = views + 1',
	'ON CONFLICT' => 'INSERT INTO plain VALUES (1) ON CONFLICT (id) DO UPDATE SET views = 7',
	'a change that is rolled back' => q{SAVEPOINT s; UPDATE plain SET body = 'x'; ROLLBACK TO s; UPDATE plain SET views = 8},
	'after DDL' => 'UPDATE plain SET views = 9; ALTER TABLE plain ADD extra int; UPDATE plain SET extra = id');
while (my ($name, $sql) = splice @cheap, 0, 2)
{
	cmp_ok(wal_of($sql), '<', $VALUE_BYTES / 2, "$name: the value is not written again");
	equal($name);
}
is($n2->sql(q{SET enable_seqscan = off; SELECT id FROM page WHERE md5(body) || views = md5(noise(2)) || 2}), 2, 'the index has the value');
cmp_ok(wal_of('UPDATE page SET body = noise(4) WHERE id = 1'), '>', $VALUE_BYTES, 'a changed value is written');

my $toast_bytes = q{SELECT pg_relation_size(reltoastrelid) FROM pg_class WHERE oid = 'plain'::regclass};
my $before = $n2->sql_after_barrier($toast_bytes);
$n1->sql('UPDATE plain SET views = views + 1 WHERE id = 1');
is($n2->sql_after_barrier($toast_bytes), $before, 'the single-row fast path keeps the value, too');

$n1->sql("COPY plain TO '$n1->{dir}/plain'");
$n1->sql(<<'SQL');
CREATE FUNCTION after_ddl(value text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN COMMENT ON TABLE page IS 'x'; RETURN value; END $$
SQL
my @tricky = (
	'exchanged unique values' => q{UPDATE page SET name = id; UPDATE page SET name = 'p' || 4 - id},
	'the same without a primary key' => q{UPDATE keyless SET name = 'x' || name; UPDATE keyless SET name = 'p' || 4 - right(name, 1)::int},
	'exchanged primary keys' => 'UPDATE page SET id = -id; UPDATE page SET id = 4 + id',
	'the value of another row' => 'UPDATE plain p SET body = o.body FROM plain o WHERE o.id = 4 - p.id',
	'exchanged columns' => q{UPDATE page SET body = data->>'a', data = jsonb_build_object('a', body)},
	'deleted and inserted' => 'WITH d AS (DELETE FROM page RETURNING *) INSERT INTO page SELECT * FROM d; UPDATE page SET views = 0',
	'another key between DDL' => 'UPDATE plain SET id = -id; ALTER TABLE plain ALTER views SET DEFAULT 1; UPDATE plain SET id = -id',
	'DDL within the statement' => 'UPDATE plain SET body = after_ddl(noise(id + 10))',
	'frozen rows' => "TRUNCATE plain; COPY plain FROM '$n1->{dir}/plain' FREEZE; UPDATE plain SET views = 0");
while (my ($name, $sql) = splice @tricky, 0, 2)
{
	$n1->sql("BEGIN; $sql; COMMIT");
	equal($name);
}

my $position = $n1->sql(q{SELECT paxos_record_changes('page', '1 day')});
$n1->sql('UPDATE page SET views = 100');
like($c->same_everywhere("SELECT count(*), min(length(c::text)) > 4 * $VALUE_BYTES, md5(string_agg(c::text, ''))
	FROM paxos_changes('page', $position) c WHERE op = 'U'", 'the change feed is the same on both nodes'), qr/^3\|t\|/, 'and has whole rows');
$n1->sql(q{SELECT paxos_record_changes('page', NULL)});

# So many changes that the set names the large rows twice.
my $from = $n2->log_size;
$n1->sql(q{BEGIN; INSERT INTO page (id) SELECT generate_series(10, 17000);
	UPDATE page SET name = id WHERE id < 10; UPDATE page SET name = 'p' || id WHERE id < 10; COMMIT});
equal('a large transaction');
like($n2->log_since($from), qr/paxos parallel apply: committed/, 'a parallel apply worker has applied it');

{
	local $ENV{PGOPTIONS} = '-c paxos.ddl=tables';
	$n2->tamper('plain', 'DELETE FROM plain WHERE id = 1');
}
$n1->sql('UPDATE plain SET views = 5');
is($n2->sql_after_barrier('SELECT count(*), min(views), count(body) FROM plain'), '2|5|2', 'a node that lacks the row does not invent it, and goes on');
like($n2->log_since($from), qr/an updated row of table "plain" is missing on this node/, 'it says so');
done_testing;
