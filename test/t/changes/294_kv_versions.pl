# Keys of paxos.kv have versions: where each was made and written last, and how often.  They are the same on
# every node, whichever way a key was written, and none comes back with an old value.  So who writes only if
# a key is still as he read it never overwrites what he has not seen.
#
# Fails without each of these:
#	a condition is looked at again with the version of the new row (snapshot_of) ("while it waits")
#	a session keeps versions in its turn (write_slot), the learner when it applies a set (paxos_execute_set) ("in every way")
#	who reads paxos.kv_version depends on paxos.kv (paxos_writeset_read_all) ("a serializable one")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'paxos.log_retention_slots = 10');
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
my $all = 'SELECT string_agg(concat_ws($$ $$, key, md5(value::text), created, changed, version), $$,$$ ORDER BY key) FROM paxos.kv_versions';

sub numbers { my ($key, @nodes) = @_; return split /\|/, ($nodes[0] // $n1)->sql_after_barrier("SELECT created, changed, version FROM paxos.kv_versions WHERE key = '$key'") }

# ---- they begin at a slot --------------------------------------------------------------------------------
$n1->sql(q{SELECT paxos_kv_put('before', '1'), paxos_kv_put('a', '1')});
is(join('|', numbers('before')), '', 'no versions as long as no changes are recorded');
my $since = $n2->sql("SELECT paxos_record_changes('paxos.kv', keep => '1 day')");
my ($created, $changed, $version) = numbers('before');
ok($created > $since && $created == $changed && $version == 1, 'then those of keys that are there begin');
$n1->sql("SELECT paxos_record_changes('paxos.kv', keep => '2 days')");
is(join('|', numbers('before')), "$created|$changed|1", 'and stay when changes are to be kept for longer');

# ---- no old one comes back ---------------------------------------------------------------------------------
my @seen = (numbers('a'))[1];
my $xmin = $n1->sql(q{SELECT xmin FROM paxos.kv WHERE key = 'a'});
my $i = 0;
for my $write (q{SELECT paxos_kv_put('a', '1')}, q{SELECT paxos_kv_put('a', '2')}, q{SELECT paxos_kv_cas('a', '2', '1')},
	q{UPDATE paxos.kv SET value = value WHERE key = 'a'}, q{BEGIN; UPDATE paxos.kv SET value = '2' WHERE key = 'a'; UPDATE paxos.kv SET value = '1' WHERE key = 'a'; COMMIT},
	q{SELECT paxos_kv_delete('a'); SELECT paxos_kv_put('a', '1')}, q{BEGIN; DELETE FROM paxos.kv WHERE key = 'a'; COMMIT; INSERT INTO paxos.kv VALUES ('a', '1')},
	q{SELECT paxos_txn('[]', '[{"op": "delete", "table": "paxos.kv", "key": {"key": "a"}}, {"op": "insert", "table": "paxos.kv", "row": {"key": "a", "value": 1}}]')})
{
	my $n = $c->node(1 + $i++ % 3);
	$n->sql($write);
	my ($made, $now, $count) = numbers('a', $n);
	cmp_ok($now, '>', $seen[-1], "a higher one after $write");
	is($made == $now ? $count : 'later', $write =~ /DELETE|delete/ ? 1 : 'later', 'and whether it is a new key');
	push @seen, $now;
}
is($n1->sql_after_barrier(q{SELECT xmin FROM paxos.kv WHERE key = 'a'}), $xmin, 'though the row is what it was');
$c->same_everywhere($all, 'the same on all nodes');
is($n3->sql(q{SELECT string_agg(changed::text, ' ') FROM (SELECT max(position) AS changed FROM paxos_changes('paxos.kv', } . "$since" . q{, key => '{"key": "a"}') WHERE op <> 'P') x}), $seen[-1], 'it is the position of the change');

# ---- written in every way -------------------------------------------------------------------------------------
$n1->sql($_) for
	q{INSERT INTO paxos.kv VALUES ('b', '1'), ('c', '1') ON CONFLICT (key) DO UPDATE SET value = excluded.value},
	q{SELECT paxos_upsert('paxos.kv', '{"key": "b", "value": 2}')},
	q{INSERT INTO paxos.kv_versions (key, value) VALUES ('d', '1')},
	q{INSERT INTO paxos.kv SELECT 'many/' || i, to_jsonb(repeat(md5(i::text), 4)) FROM generate_series(1, 20000) i},		# in parts
	q{BEGIN; INSERT INTO paxos.kv VALUES ('e', '1'); SAVEPOINT s; UPDATE paxos.kv SET value = '5' WHERE key = 'b'; ROLLBACK TO s; UPDATE paxos.kv SET key = 'f' WHERE key = 'c'; COMMIT};
$n2->sql_after_barrier("COPY paxos.kv FROM STDIN;\ng\t1\nh\t{\"x\": 2}\n\\.\n");
$n2->sql_after_barrier(q{BEGIN; DELETE FROM paxos.kv WHERE key = 'd'; CREATE TABLE beside (id int PRIMARY KEY) USING paxos; INSERT INTO paxos.kv VALUES ('d', '2'); UPDATE paxos.kv SET value = '2' WHERE key = 'g';
	INSERT INTO paxos.kv SELECT 'more/' || i, to_jsonb(repeat(md5(i::text), 4)) FROM generate_series(1, 10000) i;
	ALTER TABLE beside ADD n int; DELETE FROM paxos.kv WHERE key = 'h'; UPDATE paxos.kv SET value = '3' WHERE key = 'g'; COMMIT});
is($n1->sql_after_barrier(q{SELECT string_agg(key || version || (created = changed)::text, ' ' ORDER BY key) FROM paxos.kv_versions WHERE key < 'i' AND key NOT IN ('a', 'before')}),
	'b2false d1true e1true f1true g2false', 'versions, in every way');
is($n3->sql(q{SELECT count(*), count(DISTINCT changed), min(version) FROM paxos.kv_versions WHERE key ^@ 'many/'}), '20000|1|1', 'those of a large transaction');
is($n3->sql(q{SELECT count(*), count(DISTINCT changed), min(version) FROM paxos.kv_versions WHERE key ^@ 'more/'}), '10000|1|1', 'with a definition behind it');
$c->same_everywhere($all, 'the same on all nodes');
is($n2->sql(q{SELECT count(*) FROM paxos.kv FULL JOIN paxos.kv_version v USING (key) WHERE value IS NULL OR v.key IS NULL}), 0, 'one for each key, and no more');
$n1->sql(q{DELETE FROM paxos.kv WHERE key ^@ 'many/' OR key ^@ 'more/'});

# ---- who has read an old one ------------------------------------------------------------------------------------
$n1->sql(q{SELECT paxos_kv_put('port', '80')});
my $old = (numbers('port'))[1];
$n2->sql_after_barrier(q{SELECT paxos_kv_put('port', '81'), paxos_kv_put('port', '80')});
my $txn = q{SELECT paxos_txn('[{"table": "paxos.kv_version", "key": {"key": "port"}, "where": {"changed": %s}}]',
	'[{"op": "update", "table": "paxos.kv", "key": {"key": "port"}, "set": {"value": 82}}]') -> 'succeeded'};
my @ways = (
	q{UPDATE paxos.kv_versions SET value = '82' WHERE key = 'port' AND changed = %s RETURNING 'true'},
	q{BEGIN; UPDATE paxos.kv_versions SET value = '82' WHERE key = 'port' AND changed = %s RETURNING 'true'; COMMIT},
	q{BEGIN; SELECT 'true' FROM paxos.kv_versions WHERE key = 'port' AND changed = %s FOR UPDATE; UPDATE paxos.kv SET value = '82' WHERE key = 'port'; COMMIT},
	q{INSERT INTO paxos.kv_versions (key, value) VALUES ('port', '82') ON CONFLICT (key) DO UPDATE SET value = excluded.value WHERE kv_versions.changed = %s RETURNING 'true'},
	$txn,
	q{DELETE FROM paxos.kv_versions WHERE key = 'port' AND changed = %s RETURNING 'true'});
for my $way (@ways)
{
	next if $way =~ /FOR UPDATE/;
	unlike($n3->sql_after_barrier(sprintf $way, $old), qr/true/, "refused: $way");
}
is($n1->sql_after_barrier(q{SELECT value FROM paxos.kv WHERE key = 'port'}), 80, 'nothing is overwritten');
for my $way (@ways)
{
	like($n3->sql_after_barrier(sprintf $way, (numbers('port'))[1]), qr/true/, "done: $way");
	$n1->sql(q{SELECT paxos_kv_put('port', '80')});
}
my $s = $n1->session;
$s->query("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT changed FROM paxos.kv_versions WHERE key = 'port'");
$n2->sql(q{SELECT paxos_kv_put('port', '80')});
$n1->sql('SELECT paxos_barrier()');
like($s->query(q{UPDATE paxos.kv SET value = '83' WHERE key = 'port'}) . $s->end, qr/40001/, 'refused: a transaction that has read it before');

$s->query("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT changed FROM paxos.kv_version WHERE key = 'port'; UPDATE paxos.kv SET value = '2' WHERE key = 'a'");
$n2->sql(q{SELECT paxos_kv_put('port', '80')});
like($s->end, qr/40001/, 'and a serializable one that depends on it, whatever it writes');

# ---- a write that waits for another one of the same row --------------------------------------------------------------
for my $way (@ways[0, 3, 5], q{SELECT 'true' FROM paxos.kv_versions WHERE key = 'port' AND changed = %s FOR UPDATE})
{
	my $waiting = $n1->session;
	my $now = (numbers('port'))[1];
	$s->query(q{BEGIN; UPDATE paxos.kv SET value = '81' WHERE key = 'port'; UPDATE paxos.kv SET value = '80' WHERE key = 'port'});
	$waiting->ask("BEGIN; " . sprintf $way, $now);
	$n1->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $waiting->{pid}");
	is($s->query('COMMIT'), '', 'a change is committed');
	is($waiting->answer, '', "refused while it waits: $way");
	is($waiting->query('COMMIT'), '', 'and its transaction is good');
	$waiting->close;
}

# ---- three nodes count, each on what it has read -----------------------------------------------------------------------
$n1->sql(q{SELECT paxos_kv_put('count', '0')});
my @sessions = map { $_->session } $c->nodes;
my $done = 0;
for my $round (1 .. 15)
{
	my @read = map { [ split /\|/, $_->query(q{SELECT value, changed FROM paxos.kv_versions WHERE key = 'count'}) ] } @sessions;
	$sessions[$_]->ask("UPDATE paxos.kv_versions SET value = '" . ($read[$_][0] + 1) . "' WHERE key = 'count' AND changed = $read[$_][1] RETURNING 'done'") for 0 .. 2;
	$done += grep { $_->answer =~ /^done$/m } @sessions;
}
cmp_ok($done, '>', 0, "$done of 45 have counted");
is($n1->sql_after_barrier(q{SELECT value FROM paxos.kv WHERE key = 'count'}), $done, 'and none was lost');
$_->close for @sessions;

# ---- pages of one position, and on from there ------------------------------------------------------------------------------
$n1->sql(qq{SELECT paxos_kv_put('web/$_', '$_')}) for 1 .. 5;
$n1->sql('SELECT paxos_barrier()');
$s->query('BEGIN ISOLATION LEVEL REPEATABLE READ');
my $position = $s->query('SELECT paxos_snapshot_position()');
my %copy;
my $last = 'web/';
while (my $page = $s->query("SELECT key, value, changed FROM paxos.kv_versions WHERE key ^\@ 'web/' AND key > '$last' ORDER BY key LIMIT 2"))
{
	for (split /\n/, $page)
	{
		my ($key, $value, $at) = split /\|/;
		cmp_ok($at, '<=', $position, "$key is of that position");
		$copy{$key} = $value;
		$last = $key;
	}
	$n2->sql(qq{SELECT paxos_kv_put('web/5', '50'), paxos_kv_put('$last', '7'), paxos_kv_delete('web/3')});
	$n1->sql('SELECT paxos_barrier()');
}
$s->query('COMMIT');
is(join(' ', map { $copy{$_} } sort keys %copy), '1 2 3 4 5', 'pages show one state');
for (split /\n/, $n3->sql("SELECT op, coalesce(new, old) ->> 'key', new -> 'value' FROM paxos_changes('paxos.kv', $position, prefix => 'web/') WHERE op <> 'P'"))
{
	my ($op, $key, $value) = split /\|/;
	$op eq 'D' ? delete $copy{$key} : ($copy{$key} = $value);
}
is(join(' ', map { "$_=$copy{$_}" } sort keys %copy), $n3->sql(q{SELECT string_agg(key || '=' || value, ' ' ORDER BY key) FROM paxos.kv WHERE key ^@ 'web/'}), 'what came behind makes it the table');

# ---- privileges ----------------------------------------------------------------------------------------------------------------
$_->sql('CREATE ROLE reader') for $c->nodes;
$n1->fails('SET ROLE reader; SELECT * FROM paxos.kv_versions', '42501', qr/kv/, 'who may not read paxos.kv sees no versions');
$n1->fails(q{SET ROLE reader; SELECT paxos.kv_number('a', '(0,1)', 3)}, '42501', qr/kv/, 'in no way');
$n1->sql('GRANT SELECT ON paxos.kv TO reader');
is($n1->sql(q{SET ROLE reader; SELECT count(changed) > 0 FROM paxos.kv_versions}), 't', 'who may does');
$n1->fails(q{SET ROLE reader; UPDATE paxos.kv_versions SET value = '1'}, '42501', qr/kv/, 'and cannot write');
$n1->fails('UPDATE paxos.kv_versions SET changed = 1', '0A000', qr/cannot update column "changed"/, 'nobody writes versions');
$n1->fails('UPDATE paxos.kv_version SET changed = 1', '42501', qr/written by paxos_ext only.*paxos\.kv/s, 'in the table neither');
$n1->fails(q{SELECT paxos_upsert('paxos.kv_version', '{"key": "a", "changed": 1, "created": 1, "version": 1}')}, '42501', qr/written by paxos_ext only/, 'nor by a function');
$n1->fails('SELECT * FROM paxos.kv_version FOR SHARE', '0A000', qr/rows of paxos.kv or/, 'nor locks them');
$n1->fails("SELECT paxos_record_changes('paxos.kv_version', '1 day')", '42809', qr/those of paxos.kv/, 'or records them');

# ---- TRUNCATE, a newcomer, the end ----------------------------------------------------------------------------------------------
$n1->sql(q{BEGIN; TRUNCATE paxos.kv; INSERT INTO paxos.kv VALUES ('a', '1'); COMMIT; SELECT paxos_kv_put('z', '1')});
is(join(' ', (numbers('a'))[2], (numbers('a'))[1] > $seen[-1] ? 'higher' : ''), '1 higher', 'TRUNCATE and a new key');
my $n4 = $c->add_newcomer('newcomer', cut => 10);
$c->same_everywhere($all, 'a newcomer has them');
$n4->sql(q{SELECT paxos_kv_put('a', '1')});
$c->same_everywhere($all, 'and keeps them');
is($n1->sql("SELECT bool_and(agrees), count(*) FROM paxos_verify('$_')"), 't|4', "paxos_verify('$_') finds them equal") for 'paxos.kv', 'paxos.kv_version';
my $before = (numbers('a'))[1];
$n2->sql("SELECT paxos_record_changes('paxos.kv', NULL)");
is(join('|', numbers('a')), '', 'they end with the recording');
is($n1->sql('SELECT count(*) FROM paxos.kv_version'), 0, 'all of them');
$n2->sql("SELECT paxos_record_changes('paxos.kv', '1 day')");
cmp_ok((numbers('a'))[1], '>', $before, 'and when they begin again, no old one comes back either');
$s->close;
$c->stop_all;

# ---- a cluster of release 1.0 ------------------------------------------------------------
my $first = $ENV{PAXOS_FIRST_BINDIR} or die "PAXOS_FIRST_BINDIR is not set (run scripts/test)\n";
$c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->run_build($first) });
$c->await_leader;
($n1, $n2, $n3) = $c->nodes;
$n1->sql(q{SELECT paxos_kv_put('a', '1'), paxos_kv_put('b', '1')});
$c->restart_all_with(undef);
$n2->sql(q{BEGIN; UPDATE paxos.kv SET value = '2' WHERE key = 'b'; COMMIT});
is($n2->sql('SELECT count(*), count(changed) FROM paxos.kv_versions'), '2|0', 'after the upgrade, rows have no versions');
$n3->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL);
$n3->sql("SELECT paxos_record_changes('paxos.kv', '1 day')");
$n1->sql_after_barrier(q{SELECT paxos_kv_put('a', '1')});
is(join(' ', split /\n/, $c->same_everywhere('SELECT key, version, changed > created FROM paxos.kv_versions ORDER BY key', 'then they do, on all nodes')), 'a|2|t b|1|f', 'from there on');
$c->same_everywhere($all, 'the same positions');
done_testing;
