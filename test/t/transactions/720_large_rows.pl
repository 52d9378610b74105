# Rows that exceed one command: in statements, with DDL, in the change feed and in snapshots.
#
# Fails without each of these:
#	a large row is sent in a part ("INSERT")
#	a keyed operation refuses to read a large row ("DELETE with RETURNING", "a function refuses it")
#	a value counts with its stored size ("an array that is short as text")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.log_retention_slots = 20\ndefault_toast_compression = lz4\n");
my ($n1, $n2, $n3) = $c->nodes;
$c->await_leader;
$n1->sql('CREATE TABLE doc (id serial PRIMARY KEY, t text, b bytea, j jsonb, seen int DEFAULT 0) USING paxos');

# Text in which fragments cannot change places unnoticed.
sub text_of
{
	my ($mb) = @_;
	return "(SELECT string_agg(repeat(md5(g::text), 1024), '' ORDER BY g) FROM generate_series(1, $mb * 32) g)";
}
my $text = text_of(3);
my $md5 = $n1->sql("SELECT md5($text)");

sub everywhere
{
	my ($query, $expected, $name) = @_;
	is_deeply([ map { $_->sql_after_barrier($query) } $c->nodes ], [ map { $expected } $c->nodes ], $name);
	return;
}

my $literal = $n1->sql("SELECT $text");
for my $case (
	[ 'INSERT', "INSERT INTO doc (t) VALUES ('$literal')" ],
	[ 'a parameter', "SET plan_cache_mode = force_generic_plan; PREPARE p AS INSERT INTO doc (t) VALUES (\$1); EXECUTE p('$literal')" ],
	[ 'COPY', "COPY doc (t) FROM stdin;\n$literal\n\\.\n" ],
	[ 'UPDATE', "INSERT INTO doc VALUES (100); UPDATE doc SET t = '$literal' WHERE id = 100" ],
	[ 'a row that grows', "INSERT INTO doc SELECT 100, left($text, 900000); UPDATE doc SET t = t || '" . substr($literal, 900_000, 900_000)
		  . "' WHERE id = 100; UPDATE doc SET t = t || substr($text, 1800001)" ],
	[ 'ON CONFLICT', "INSERT INTO doc VALUES (100); INSERT INTO doc VALUES (100, '$literal') ON CONFLICT (id) DO UPDATE SET t = excluded.t" ],
	[ 'a new key', "INSERT INTO doc SELECT 100, $text; UPDATE doc SET id = 101" ],
	[ 'a savepoint', "BEGIN; SAVEPOINT s; INSERT INTO doc (t) SELECT $text; CREATE INDEX ON doc (seen); ROLLBACK TO s; INSERT INTO doc (t) SELECT $text; COMMIT" ],
	[ 'before DDL', "BEGIN; INSERT INTO doc (t) SELECT $text; ALTER TABLE doc ADD extra int; UPDATE doc SET extra = 1; COMMIT" ])
{
	my ($name, $sql) = @{$case};
	$n2->sql_after_barrier("DELETE FROM doc; $sql");
	everywhere('SELECT md5(t) FROM doc', $md5, $name);
}

$n1->sql_after_barrier("DELETE FROM doc; INSERT INTO doc (id, t, b, j) SELECT i, CASE i WHEN 2 THEN x END, CASE i WHEN 4 THEN x::bytea END,
	CASE i WHEN 5 THEN jsonb_build_object('x', x) END FROM generate_series(1, 6) i, $text s (x)");
my $digests = q{SELECT string_agg(coalesce(md5(t), md5(b), md5(j ->> 'x'), '-'), ' ' ORDER BY id) FROM doc};
everywhere($digests, "- $md5 - $md5 $md5 -", 'large and small rows of several types in one transaction');
is($n3->sql('UPDATE doc SET seen = seen + 1 WHERE id = 2 RETURNING seen, md5(t)'), "1|$md5", 'a change of another column');

$n1->sql("CREATE TABLE converted AS SELECT 1 AS id, $text AS t; ALTER TABLE converted SET ACCESS METHOD paxos");
everywhere('SELECT md5(t) FROM converted', $md5, 'a converted table');

# ---- rows that the fast path does not read ----

$n1->sql('INSERT INTO doc (id, t) SELECT 10, ' . text_of(17));
$n1->fails(q{SELECT paxos_delete_if('doc', '{"id": 10}', '{}')}, '54000', qr/too large for the single-row fast path.*HINT/s, 'a function refuses it');
is($n1->sql('DELETE FROM doc WHERE id = 10 RETURNING seen'), 0, 'DELETE with RETURNING');

# ---- the limit ----

$n1->sql('CREATE TABLE wide (id int PRIMARY KEY, a name[]) USING paxos');
$n1->fails(q{INSERT INTO wide SELECT 1, array_fill('x'::name, ARRAY[4300000])},
	'54000', qr/row of table "wide" is too large for the replicated log.*a row may have 269484032.*HINT/s, 'an array that is short as text');

# ---- the change feed, and a snapshot that contains it ----

my $since = $n1->sql(q{SELECT paxos_record_changes('doc', '1 day')});
$n2->sql_after_barrier('UPDATE doc SET seen = 7 WHERE id = 2');
$_->sql_after_barrier('SELECT paxos_truncate_log(0)') for $c->nodes;
my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$n1->sql(q{SELECT paxos_add_member('} . $n4->member_conninfo . q{')});
$n4->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
everywhere($digests, "- $md5 - $md5 $md5 -", 'a new member has the rows');
everywhere("SELECT md5(old ->> 't'), md5(new ->> 't'), new ->> 'seen' FROM paxos_changes('doc', $since) WHERE op = 'U'", "$md5|$md5|7", 'the change feed');
is($_->sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS"), 0, 'no alarm on node ' . $_->id) for $c->nodes;
$n1->poll_sql('SELECT count(*) FROM paxos.set_part', 0);
done_testing;
