# Large objects in a replicated database: functions, the fast path, savepoints, privileges, and conflicts between nodes.
use strict;
use warnings;
use PaxosCluster;
use PaxosMoving;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE TABLE letter (id int PRIMARY KEY, body oid); CREATE ROLE ann LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE cy');

my $all = <<'END';
SELECT md5(string_agg(x, ';' ORDER BY x)) FROM (
  SELECT format('%s %s %s', loid, pageno, md5(data)) FROM pg_largeobject UNION ALL
  SELECT format('%s %s %s %s', oid, lomowner::regrole, lomacl, obj_description(oid, 'pg_largeobject')) FROM pg_largeobject_metadata UNION ALL
  SELECT format('%s %s %s', objid, refobjid::regrole, deptype) FROM pg_shdepend WHERE classid = 'pg_largeobject'::regclass) s(x)
END

sub agree { my ($name) = @_; return $c->same_everywhere($all, "$name: the catalogs agree"); }
sub text_of { my ($node, $oid, %opt) = @_; return $node->sql("SELECT encode(lo_get($oid), 'escape')", %opt); }

# ---- SQL functions ----
my $dear = $n1->sql(q{INSERT INTO letter VALUES (1, lo_from_bytea(0, 'dear')) RETURNING body});
is($n2->sql(q{SELECT body, convert_from(lo_get(body), 'UTF8') FROM letter}), "$dear|dear", 'another node has it, under the same OID');
$n2->sql("SELECT lo_put($dear, 4, ' sir')");
is(text_of($n3, $dear), 'dear sir', 'lo_put');

$n1->sql(<<'END');
SELECT lo_from_bytea(101, convert_to(string_agg(md5(g::text), ''), 'UTF8')) FROM generate_series(1, 50000) g;
SELECT lo_create(102); SELECT lo_put(102, 3000000000, 'far'); SELECT lo_put(102, 100000, 'near');
END
agree('one that needs several parts, and one with holes');
$n2->sql('BEGIN; SELECT lo_truncate(lo_open(101, 131072), 5000), lo_truncate64(lo_open(102, 131072), 50000); COMMIT');
is($n3->sql('SELECT length(lo_get(101)), length(lo_get(102))'), '5000|50000', 'lo_truncate');
agree('lo_truncate');

$n3->sql(<<'END');
BEGIN;
SELECT lo_put(101, 0, 'old'); SELECT lo_unlink(101); SELECT lo_from_bytea(101, 'new'); SELECT lo_put(101, 3, 'er');
SELECT lo_unlink(lo_from_bytea(0, 'brief'));
SAVEPOINT s; SELECT lo_put(101, 0, 'undone'), lo_put(101, 9000, 'undone'), lo_from_bytea(103, 'undone'), lo_unlink(102); ROLLBACK TO s;
CREATE TABLE between_them (); SELECT lo_put(101, 5, '!');
COMMIT;
BEGIN; SELECT lo_from_bytea(104, 'undone'); ROLLBACK;
END
is(text_of($n1, 101), 'newer!', 'dropped and created again, with a savepoint and DDL in between');
is($n1->sql('SELECT string_agg(oid::text, $$ $$ ORDER BY oid) FROM pg_largeobject_metadata'), "101 102 $dear", 'nothing that was undone');
agree('savepoints');

$n1->sql('CREATE TABLE inline (body bytea); INSERT INTO inline VALUES ($$x$$)');
$n1->fails('CREATE TABLE made AS SELECT lo_from_bytea(0, body) FROM inline', '0A000', qr/in one transaction/, 'CREATE TABLE AS changes nothing else');
$n1->sql('ALTER TABLE inline ALTER body TYPE oid USING lo_from_bytea(0, body)');
is(text_of($n2, '(TABLE inline)'), 'x', 'ALTER TABLE turns a column into large objects');

# More changes than a write set keeps in memory, and more objects than the lock table holds.
$n1->sql('SELECT count(lo_from_bytea(g, g::text::bytea)) FROM generate_series(1000001, 1009000) g');
$n2->sql(q{SELECT count(lo_put(g, 7, '+')) FROM generate_series(1000001, 1009000) g});
is(text_of($n3, 1009000), '1009000+', 'many objects in one transaction');
$n3->sql("SELECT count(lo_unlink(g)) FROM generate_series($_ + 1, $_ + 3000) g") for 1000000, 1003000, 1006000;

# ---- the fast path ----
my $file = "$c->{dir}/upload";
open my $out, '>', $file or die "$file: $!\n";
print {$out} map { "line $_\n" } 1 .. 20_000;
close $out or die "$file: $!\n";
my $imported = $n2->sql("\\lo_import $file 'from a file'\nSELECT :LASTOID") =~ s/.*\n//sr;
$n3->sql("\\lo_export $imported $file.back\nSELECT");
ok(PaxosCluster::Node::slurp("$file.back") eq PaxosCluster::Node::slurp($file), 'lo_import() and lo_export() of libpq');
is($n1->sql("SELECT obj_description($imported, 'pg_largeobject')"), 'from a file', 'with its comment');

# Node 3 lags until the reader waits for it.
for my $read ('SELECT lo_get(%d)', "\\lo_export %d $file.back", 'DO $$ DECLARE b bytea; BEGIN b := lo_get(%d); END $$')
{
	my $reader = $n3->session;
	$n3->held_back(sub {
		$reader->ask(sprintf $read, $n1->sql(q{SELECT lo_from_bytea(0, 'fresh')}));
		$n3->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_get_activity($reader->{pid})");
	});
	unlike($reader->answer, qr/ERROR|does not exist/, "a node that lags catches up first: $read");
}

# ---- owners, privileges and comments ----
my $own = $n1->sql(q{SELECT lo_from_bytea(0, 'secret')}, user => 'ann');
$n2->fails("SELECT lo_get($own)", '42501', qr/permission denied/, 'only the owner reads it', user => 'bob');
is($n2->try("GRANT SELECT ON LARGE OBJECT $own TO bob WITH GRANT OPTION; COMMENT ON LARGE OBJECT $own IS 'it''s hers'", user => 'ann')->{err},
	'', 'GRANT and COMMENT give no warning');
$n3->sql("GRANT SELECT ON LARGE OBJECT $own, $dear TO cy") ;
$n1->sql("GRANT SELECT ON LARGE OBJECT $own TO PUBLIC", user => 'bob');
is(text_of($n3, $own, user => 'bob'), 'secret', 'a grantee reads it');
$n3->fails("SELECT lo_put($own, 0, 'x')", '42501', qr/permission denied/, 'but does not write it', user => 'bob');
agree('GRANT');
$n2->fails('DROP ROLE cy', '2BP01', qr/large object/, 'a role depends on it on every node');
$n2->sql("REVOKE SELECT ON LARGE OBJECT $own FROM bob CASCADE");
$n1->fails("SELECT lo_get($own)", '42501', qr/permission denied/, 'REVOKE', user => 'bob');
$n1->sql("BEGIN; CREATE ROLE dee; ALTER LARGE OBJECT 101 OWNER TO dee; INSERT INTO letter VALUES (2, 101); ALTER ROLE dee RENAME TO di; COMMIT");
is($n2->sql('SELECT lomowner::regrole FROM pg_largeobject_metadata WHERE oid = 101'), 'di', 'an owner of the same transaction');
$n3->sql('BEGIN; REASSIGN OWNED BY ann TO bob; DROP OWNED BY ann, cy, di; DROP ROLE ann, cy, di; COMMIT');
is($n1->sql("SELECT oid, lomowner::regrole, lomacl FROM pg_largeobject_metadata WHERE oid IN (101, $own)"),
	"$own|bob|{bob=rw/bob}", 'REASSIGN OWNED and DROP OWNED');
agree('roles');

$n1->sql(<<'END');
CREATE ROLE ed; CREATE ROLE flo;
GRANT SELECT ON LARGE OBJECT 102 TO bob, ed WITH GRANT OPTION;
SET ROLE ed; GRANT SELECT ON LARGE OBJECT 102 TO flo WITH GRANT OPTION;
SET ROLE bob; GRANT SELECT ON LARGE OBJECT 102 TO ed WITH GRANT OPTION;
RESET ROLE; REVOKE SELECT ON LARGE OBJECT 102 FROM ed;
END
agree("a grant that precedes its grantor's grant option");

# ---- conflicts ----
my @sessions = map { $_->session } $n1, $n2, $n3;
my ($s1, $s2) = @sessions;
$_->query('BEGIN; SELECT count(lo_creat(-1)) FROM generate_series(1, 300)') for @sessions;
is(join('', map { $_->end } @sessions), '', 'nodes that create objects at the same time choose different OIDs');

# This fails when PostgreSQL no longer draws OIDs as src/features/large_objects/new_oid.c expects.
for my $call ('lo_creat(-1)', 'lo_create(0)', q{lo_from_bytea(0, 'x')})
{
	is($_->sql("SELECT DISTINCT ${call}::bigint % 32 = node_id FROM paxos.status, generate_series(1, 5)"), 't', "$call draws only its node's OIDs") for $n1, $n3;
}

for my $case (
	[ 'SELECT lo_from_bytea(201, $$one$$)', 'SELECT lo_from_bytea(201, $$two$$)' ],
	[ 'SELECT lo_put(201, 0, $$1$$)', 'SELECT lo_put(201, 2, $$2$$)' ],
	[ 'SELECT lo_truncate(lo_open(201, 131072), 1)', 'SELECT lo_put(201, 90000, $$2$$)' ],
	[ 'GRANT SELECT ON LARGE OBJECT 201 TO bob', 'COMMENT ON LARGE OBJECT 201 IS $$2$$' ],
	[ 'SELECT lo_put(201, 0, $$x$$)', 'SELECT lo_unlink(201)' ],
	[ 'SELECT lo_unlink(201)', 'SELECT lo_put(201, 90000, $$2$$)' ])
{
	my ($first, $second) = @$case;
	$s1->query("BEGIN; $first");
	$s2->query("BEGIN; $second");
	is($s1->end, '', "$first commits");
	like($s2->end, qr/40001/, "and $second on another node fails");
}
agree('conflicts');

# The loser's node has not applied the winner, so only the keys decide.
$s2->query("BEGIN; SELECT lo_put($dear, 0, 'D')");
$n2->held_back(sub {
	$n1->sql("SELECT lo_put($dear, 5, 'S')");
	my $winner = $n1->sql('SELECT chosen FROM paxos.status');
	$s2->ask('COMMIT');
	$n1->poll_sql("SELECT chosen > $winner FROM paxos.status");
});
like($s2->answer, qr/40001/, 'a write that is overtaken in the log fails');
is(text_of($n3, $dear), 'dear Sir', 'and leaves no trace');

$s2->query("BEGIN; SELECT lo_from_bytea(0, loread(lo_open($dear, 393216), 10))");
$n1->sql("SELECT lo_put($dear, 0, 'D')");
$c->await_equal;
is($s2->end, '', 'reading is no conflict, even with a descriptor for writing');

$n1->sql(q{CREATE FUNCTION put(oid, bigint, bytea) RETURNS void LANGUAGE internal AS 'be_lo_put'});
$n1->fails("SELECT put($dear, 0, 'x')", '0A000', qr/not replicated/, 'a write that nothing announces is rejected');
$n1->sql('DROP FUNCTION put');

# ---- local objects ----
$n2->sql(q{SET paxos.ddl = tables; SELECT lo_from_bytea(301, 'local'); RESET paxos.ddl; SELECT lo_put(301, 5, '!')});
$n1->fails('SELECT lo_get(301)', '42704', qr/does not exist/, 'paxos.ddl = tables creates a local object');
$n1->sql(q{SELECT lo_from_bytea(301, 'shared')});
is(text_of($n2, 301), 'shared', 'a replicated object takes its OID');
my ($renumbered) = PaxosCluster::Node::slurp($n2->logfile) =~ /local large object 301 was renumbered to (\d+)/;
is(text_of($n2, $renumbered), 'local!', 'and the local one gets another');
$n2->sql("SELECT lo_unlink($renumbered)");

my $n4 = $c->add_newcomer('four', cut => -1);
agree('a node that joins');
my $dump = dump_of($n1, '--no-subscriptions');
ok(dump_of($_, '--no-subscriptions') eq $dump, 'the dump of node ' . $_->id . ' is the same') for $n2, $n3, $n4;

$n2->run('vacuumlo', 'vacuumlo', '-h', $n2->host, '-p', $n2->{port}, qw(-U postgres postgres));
is($n4->sql_after_barrier("SELECT oid FROM pg_largeobject_metadata WHERE oid IN (102, 301, $dear)"), $dear, 'vacuumlo keeps only what tables refer to');
agree('vacuumlo');
done_testing;
