# Conditions of functions that nodes would decide differently, because one of them has another
# library for text: the session decides, and every node heeds it (src/features/keyed/known.c).
#
# Fails without each of these:
#	what libraries decide is decided by the session (paxos_known_look)
#	an unknown value is no answer (paxos_known_holds) ("on the other node")
#	the answer's value is learned (learn_for) ("a chain of operations")
#	what was done before it is undone (apply_in_order) ("nothing has happened")
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# "z" comes before "t" in Estonia, and a small "I" has no dot in Turkey.
my $locale = 'ordered.UTF-8';
my %library = (here => [ 'en_US', 'en_US' ], there => [ 'et_EE', 'tr_TR' ]);
for my $which (keys %library)
{
	my ($order, $letters) = map {
		my $dir = "$ENV{PAXOS_WORK}/$which-$_-$$";
		mkdir $dir;
		system("localedef -c -i $_ -f UTF-8 '$dir/$locale' >'$dir/log' 2>&1");
		-e "$dir/$locale/LC_COLLATE" or die "cannot make a locale: " . PaxosCluster::Node::slurp("$dir/log") . "\n";
		$dir;
	} @{ $library{$which} };
	system('cp', "$letters/$locale/LC_CTYPE", "$order/$locale/") == 0 or die "cannot copy\n" if $letters ne $order;
	$library{$which} = $order;
}
$ENV{LOCPATH} = $library{here};

my $c = PaxosCluster->new(nodes => 2, initdb => ["--locale=$locale"]);
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE EXTENSION citext') for $n1, $n2;
$n2->stop;
{
	local $ENV{LOCPATH} = $library{there};
	$n2->start;
}
$c->await_followers;
is(join(' ', map { $_->sql("SELECT 'zoe' < 'tom', 'IDA'::citext = 'ida'") } $n1, $n2), 'f|t t|f', 'two nodes that disagree about text');

$n1->sql("SET paxos.ddl = 'all'; $_") for 'CREATE TYPE pair AS (i int, name text)', 'CREATE TYPE span AS RANGE (subtype = text)';
$n1->sql($_)
  for 'CREATE TABLE t (id int PRIMARY KEY, name text, names text[], j jsonb, mail citext, code text COLLATE "C", p pair, pairs pair[], r span, rs span_multirange, n int NOT NULL DEFAULT 0) USING paxos',
  q(INSERT INTO t VALUES (1, 'zoe', '{zoe}', '"zoe"', 'IDA', 'zoe', '(1,zoe)', '{"(1,zoe)"}', '[zoe,zoe]', '{[zoe,zoe]}')), 'INSERT INTO t VALUES (2)';
$c->await_equal;

# ---- each answers as it sees it, and both store the same ---------------------------------------------
my $n = 0;
sub update
{
	my ($node, $condition, $wanted, $name, $id) = @_;
	my $applied = $node->sql("SELECT applied FROM paxos_update_if('t', '{\"id\": " . ($id // 1) . "}', '{\"n +=\": 1}', '$condition')");
	$n++ if $applied eq 't' && !$id;
	is($applied, $wanted, "node $node->{number}: $name");
	is($c->same_everywhere('SELECT id, n FROM t ORDER BY id', 'and both have'), "1|$n\n2|0", 'what it said');
}
for (
	[ '{"name <": "tom"}', 'f', 't', 'text' ],
	[ '{"name >=": "tom"}', 't', 'f', 'text, the other way round' ],
	[ '{"names <": ["tom"]}', 'f', 't', 'an array' ],
	[ '{"j <": "tom"}', 'f', 't', 'jsonb' ],
	[ '{"p <": "(1,tom)"}', 'f', 't', 'a composite' ],
	[ '{"pairs <": ["(1,tom)"]}', 'f', 't', 'an array of such' ],
	[ '{"r <": "[tom,tom]"}', 'f', 't', 'a range' ],
	[ '{"rs <": "{[tom,tom]}"}', 'f', 't', 'a multirange' ],
	[ '{"mail": "ida"}', 't', 'f', 'equality of citext' ],
	[ '{"mail <>": "ida"}', 'f', 't', 'and the contrary' ],
	[ '{"code <": "tom"}', 'f', 'f', 'text under "C"' ],
	[ '{"name": "zoe", "name <": "zz", "name >": "a", "n >=": 0}', 't', 't', 'several at once' ],
	[ '{"name <": "tom", "n <": 0}', 'f', 'f', 'and one that is false anyway' ])
{
	my ($condition, $here, $there, $name) = @$_;
	update($n1, $condition, $here, $name);
	update($n2, $condition, $there, $name);
}
for my $node ($n1, $n2)
{
	update($node, $_, 'f', "a null: $_", 2) for '{"name <": "tom"}', '{"name >=": "tom"}', '{"mail": "ida"}', '{"name <": null}';
	is($node->sql(q(SELECT applied, existed FROM paxos_update_if('t', '{"id": 3}', '{"n": 1}', '{"name <": "tom"}'))), 'f|f', 'no row');
}
is($n2->sql(q(SELECT applied FROM paxos_update_if('t', '{"id": 2}', '{"n": 0}', '{"mail <>": "ida"}'))), 't', 'a null is another one than any value');
is($n2->sql(q(SELECT applied FROM paxos_cas('t', '{"id": 1}', '{"mail": "ida"}', '{"n": 9}'))), 'f', 'paxos_cas()');
is($n1->sql(q(SELECT applied FROM paxos_delete_if('t', '{"id": 1}', '{"name <": "tom"}'))), 'f', 'paxos_delete_if()');
my $txn = q(SELECT paxos_txn('[{"table": "t", "key": {"id": 1}, "where": {"name <": "tom"}}]',
	'[{"op": "update", "table": "t", "key": {"id": 2}, "set": {"n": 1}, "where": {"name <": "tom"}}]', '[]')->>'succeeded');
is(join(' ', map { $_->sql($txn) } $n1, $n2), 'false true', 'a guard of paxos_txn()');
is($c->same_everywhere('SELECT id, n FROM t ORDER BY id', 'all that'), "1|$n\n2|0", 'and nothing else happened');

# An operation meets what those before it have written, and no look at the table shows that.
my $chain = q(SELECT paxos_txn('[]', '[{"op": "update", "table": "t", "key": {"id": 2}, "set": {"name": "zoe"}},
	{"op": "update", "table": "t", "key": {"id": 2}, "set": {"name": "una"}, "where": {"name <": "tom"}},
	{"op": "update", "table": "t", "key": {"id": 2}, "set": {"n +=": 1}, "where": {"name": "una", "name >": "tom"}}]', '[]') AS answer \gset
	SELECT jsonb_path_query_array(:'answer', '$.results[*].applied'));
is($n1->sql($chain), '[true, false, false]', 'a chain of operations');
is($n2->sql($chain), '[true, true, true]', 'on the other node');
is($c->same_everywhere('SELECT name, n FROM t WHERE id = 2', 'both have'), 'una|1', 'the last one');

# So many of them, each of which has to be asked for, take longer than a statement may.
my $long = "SET paxos.statement_timeout = '1s'; SELECT paxos_txn('[]', (SELECT jsonb_agg(jsonb_build_object('op', 'update', 'table', 't', 'key', '{\"id\": 2}'::jsonb,
	'set', jsonb_build_object('name', 'x' || i), 'where', '{\"name >\": \"a\"}'::jsonb)) FROM generate_series(1, 1500) i), '[]') IS NULL";
$n1->fails($long, '40001', qr/column "name" of table "t" kept changing concurrently.*never will/s, 'there is an end');
is($c->same_everywhere('SELECT name, n FROM t WHERE id = 2', 'then'), 'una|1', 'nothing has happened');

# ---- the row changes between the look and the slot ---------------------------------------------------
# While node 2 applies nothing, its session sees the row as it was.
sub behind
{
	my ($change, $statement) = @_;
	return $n2->finish_sql($n2->held_back(sub {
		$n1->sql($change);
		my $h = $n2->start_sql($statement, name => 'behind');
		$n2->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'behind' AND wait_event_type = 'Extension'", 1);
		return $h;
	}));
}

my $id = '7a7bd2a0-0000-4000-8000-000000000001';
my $call = qq(SELECT applied, slot, current->>'name' FROM paxos_update_if('t', '{"id": 1}', '{"n +=": 1}', '{"name <": "m"}', '$id'));
$n1->sql("UPDATE t SET name = 'ann' WHERE id = 1");
$c->await_equal;
my $first = behind("UPDATE t SET name = 'una' WHERE id = 1", $call);
like($first->{out}, qr/^f\|\d+\|una$/, 'true of the row that it saw, false of the one that is there');
is($c->same_everywhere('SELECT n FROM t WHERE id = 1', 'n'), $n, 'so nothing was done');
$n1->sql("UPDATE t SET name = 'ann' WHERE id = 1");
is($n1->sql($call), $first->{out}, 'its request id has that answer, whatever the row is now');

$id =~ s/1$/2/;
$call =~ s/1'\)$/2')/;
$first = behind("UPDATE t SET name = 'bob' WHERE id = 1", $call);
like($first->{out}, qr/^t\|\d+\|bob$/, 'the same outcome for another value');
is($n2->sql($call), $first->{out}, 'once');
is($c->same_everywhere('SELECT n FROM t WHERE id = 1', 'n'), ++$n, 'and carried out once');

$call =~ s/"id": 1/"id": 4/;
$call =~ s/, '[^']*'\)$/)/;
like(behind("INSERT INTO t (id, name) VALUES (4, 'cy')", $call)->{out}, qr/^t\|\d+\|cy$/, 'a row that was not there');
like(behind('DELETE FROM t WHERE id = 4', $call)->{out}, qr/^f\|\d+\|$/, 'one that is no more');

# ---- a hot row ---------------------------------------------------------------------------------------
# Every call changes what the others compare.
$n1->sql("INSERT INTO t (id, name) VALUES (5, 'a')");
$c->await_equal;
my $began = PaxosCluster::now();
my $anew = $n1->sql('SELECT command_errors FROM paxos.stats');
my @clients = map {
	my $client = $_;
	my $node = $client % 2 ? $n1 : $n2;
	[ $node, $node->start_sql(qq(SET paxos.statement_timeout = '60s';
		SELECT format('SELECT applied FROM paxos_update_if(%L, %L, %L, %L, gen_random_uuid())', 't', '{"id": 5}',
			jsonb_build_object('n +=', 1, 'name', substr('atz', 1 + i % 3, 1) || $client || '-' || i), '{"name <": "u"}')
		FROM generate_series(1, 100) i \\gexec\n)) ]
} 1 .. 6;
my $sum = 0;
for (@clients)
{
	my ($node, $h) = @$_;
	my $r = $node->finish_sql($h);
	is($r->{sqlstate}, '00000', 'a client of six') or diag($r->{err});
	$sum += $r->{out} =~ tr/t//;
}
is($c->same_everywhere('SELECT n FROM t WHERE id = 5', 'the row'), $sum, "$sum changes were made, and as many reported");
cmp_ok($sum, '>', 0, 'there were some');
cmp_ok($anew = $n1->sql('SELECT command_errors FROM paxos.stats') - $anew, '>', 0, 'and some had to be begun anew');
note(sprintf '600 calls: %d begun anew, %.1f s', $anew, PaxosCluster::now() - $began);
is($_->sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS"), 0, "node $_->{number} has no alarm") for $n1, $n2;
is($n1->sql("SELECT count(*) FROM paxos_verify('t') WHERE agrees"), 2, 'the tables are the same');
$c->stop_all;

# ---- a log of release 1.0, in which the comparison itself travels ---------------------------------------
my $first = $ENV{PAXOS_FIRST_BINDIR} or die "PAXOS_FIRST_BINDIR is not set (run scripts/test)\n";
$c = PaxosCluster->new(nodes => 3, initdb => ["--locale=$locale"], prepare => sub { $_[0]->run_build($first) });
($n1, $n2) = $c->nodes;
$n1->sql("CREATE TABLE t (id int PRIMARY KEY, name text, n int) USING paxos");
$n1->sql("INSERT INTO t VALUES (1, 'ann', 0)");
$n2->stop;
$c->await_followers;
for my $count (1, 2)
{
	is($n1->sql(q(SELECT applied FROM paxos_update_if('t', '{"id": 1}', '{"n +=": 1}', '{"name <": "m"}'))), 't', $count == 1 ? 'written by 1.0' : 'after the upgrade');
	is($n1->sql(q(SELECT applied FROM paxos_update_if('t', '{"id": 1}', '{"n +=": 1}', '{"name >": "m"}'))), 'f', 'and if it is false');
	$c->restart_all_with(undef) if $count == 1;
	is($c->same_everywhere('SELECT n FROM t', 'all nodes apply it'), $count, 'alike');
}
system('rm', '-rf', glob("$ENV{PAXOS_WORK}/*here-*-$$")) if Test::More->builder->is_passing;
done_testing;
