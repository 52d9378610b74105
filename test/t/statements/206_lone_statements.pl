# A statement that stands in no block never hears 40001 for what the server can repeat: one client
# that goes from node to node, many that meet on the same rows, and every form of statement.
# With local locks and reads, under which statements conflict instead of waiting.
#
# Fails without each of these:
#	what an attempt has measured is shown (hand_over_measures) ("EXPLAIN ANALYZE")
#	auto_explain does not see the attempts (execute) ("auto_explain")
use strict;
use warnings;
use PaxosCluster;
use PaxosWire qw(parse bind_portal execute sync_point);
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.row_locks = local\npaxos.read_consistency = local\nshared_preload_libraries = 'auto_explain, paxos_ext'\n");
$c->await_leader;
my @n = $c->nodes;
$n[0]->sql($_) for (
	"CREATE TABLE post (id int PRIMARY KEY, k text UNIQUE, n int NOT NULL DEFAULT 0) USING paxos",
	"CREATE TABLE remark (id int PRIMARY KEY, post int REFERENCES post DEFERRABLE INITIALLY DEFERRED) USING paxos",
	"INSERT INTO post SELECT i, 'k' || i FROM generate_series(1, 10) i",
	"CREATE TABLE stat (id int PRIMARY KEY, n int NOT NULL) USING paxos",
	"INSERT INTO stat VALUES (1, 0)",
	"CREATE TABLE entry (id int PRIMARY KEY) USING paxos");
$c->await_equal;
$_->sql("CREATE FUNCTION count_it() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE stat SET n = n + 1 WHERE id = 1; RETURN NULL; END'") for @n;
$n[0]->sql("CREATE TRIGGER count_it AFTER INSERT ON entry FOR EACH ROW EXECUTE FUNCTION count_it()");
$c->await_equal;

# ---- one client, whose statements reach two nodes in turn ------------------------------

my @w = map { PaxosWire->new($_) } @n;

# Each is answered before the next is asked.
sub in_turn
{
	my ($name, $times, @statements) = @_;
	my %wrong;
	for my $i (1 .. $times)
	{
		for my $j (0 .. $#statements)
		{
			my ($node, $sql, $expected) = @{ $statements[$j] };
			my $said = join ' ', $w[$node]->simple($sql =~ s/\$i/$i/gr);
			$wrong{ ($j + 1) . ": $said" }++ if $said ne $expected;
		}
	}
	is(join('; ', map { "$wrong{$_} times $_" } sort keys %wrong), '', "$name, $times times");
}

# Every change of a table with an index on an expression meets every other.
$n[0]->sql('CREATE TABLE job (id int PRIMARY KEY, k text) USING paxos');
$n[0]->sql("CREATE UNIQUE INDEX ON job ((coalesce(k, ''))) WHERE k = 'one'");
$c->await_equal;
in_turn('an index on an expression', 60, map { [ $_, "INSERT INTO job SELECT 3 * \$i + $_, 'many'", 'INSERT 0 1 I' ] } 0 .. 2);

for my $pair ([ 0, 1 ], [ 1, 2 ], [ 2, 0 ])
{
	my ($a, $b) = @$pair;
	my $base = 1000 * (1 + $a);
	in_turn("an upsert over a second unique key, nodes $a and $b", 60,
		[ $a, "INSERT INTO post VALUES ($base + \$i, 'x$a-\$i')", 'INSERT 0 1 I' ],
		[ $b, "INSERT INTO post VALUES (-$base - \$i, 'x$a-\$i') ON CONFLICT (k) DO UPDATE SET n = post.n + 1", 'INSERT 0 1 I' ]);
	in_turn("another column, nodes $a and $b", 60,
		[ $a, "UPDATE post SET n = n + 1 WHERE k = 'k1'", 'UPDATE 1 I' ], [ $b, "UPDATE post SET n = n + 1 WHERE k = 'k1'", 'UPDATE 1 I' ]);
	in_turn("a child of a new parent, nodes $a and $b", 60,
		[ $a, "INSERT INTO post VALUES ($base + 500 + \$i, 'y$a-\$i')", 'INSERT 0 1 I' ],
		[ $b, "INSERT INTO remark VALUES ($base + \$i, $base + 500 + \$i)", 'INSERT 0 1 I' ]);
}
is($n[0]->sql_after_barrier("SELECT n FROM post WHERE id = 1"), 360, 'all of it was done, and once');
is($n[0]->sql("SELECT count(*) FROM post WHERE n = 1 AND id > 10"), 180, 'and so were the upserts');

# ---- every form of statement, while another node changes the same row all the time ------------

$c->await_equal;
pipe(my $stop, my $stopper);
my $other = fork // die;
if ($other == 0)
{
	close $stopper;
	my $client = PaxosWire->new($n[1]);
	my $done = 0;
	$done += ($client->simple("UPDATE post SET n = n + 1 WHERE k = 'k2'"))[0] eq 'UPDATE 1' until IO::Select->new($stop)->can_read(0);
	$client->simple("INSERT INTO post VALUES (-1, 'done', $done)");
	POSIX::_exit(0);
}
close $stop;
my $where = "n = n + 1 WHERE k = 'k2'";
$n[0]->sql($_) for 'CREATE SEQUENCE calls',
  "CREATE FUNCTION noisy() RETURNS int LANGUAGE plpgsql AS 'BEGIN RAISE NOTICE ''heard''; PERFORM pg_notify(''noise'', nextval(''calls'')::text); RETURN 1; END'",
  "CREATE FUNCTION bump() RETURNS int LANGUAGE plpgsql AS 'BEGIN RAISE NOTICE ''heard''; UPDATE post SET $where; RETURN 7; END'" =~ s/'k2'/''k2''/r;
my $w = $w[0];
$w->simple("PREPARE p AS UPDATE post SET $where");
my $listener = PaxosWire->new($n[0]);
$listener->simple('LISTEN noise');
my $explained = 'auto_explain.log_min_duration = 0, auto_explain.log_analyze = on, auto_explain.log_level = notice';
my $times = 40;
for (
	[ 'UPDATE', "UPDATE post SET $where", qr/^UPDATE 1 I$/ ],
	[ 'RETURNING', "UPDATE post SET $where RETURNING k", qr/^row k2 UPDATE 1 I$/ ],
	# in a sub-select, for PostgreSQL calls it anew for a row that has changed while it waited for it
	[ 'a notice', "UPDATE post SET n = n + (SELECT noisy()) WHERE k = 'k2'", qr/^notice heard UPDATE 1 I$/ ],
	[ 'WITH', "WITH u AS (UPDATE post SET $where RETURNING k) SELECT k, 7 FROM u", qr/^row k2,7 SELECT 1 I$/ ],
	[ 'EXECUTE', 'EXECUTE p', qr/^UPDATE 1 I$/ ],
	[ 'extended', [ parse("UPDATE post SET $where RETURNING k"), bind_portal(), execute(), sync_point() ], qr/^row k2 UPDATE 1 I$/ ],
	[ 'a row limit', [ parse("UPDATE post SET n = n + 1 WHERE k IN ('k2', 'k8', 'k9') RETURNING 1"), bind_portal(), execute('', 2), sync_point() ], qr/^row 1 row 1 suspended I$/ ],
	[ 'a function', 'SELECT bump()', qr/^notice heard row 7 SELECT 1 I$/ ],
	[ 'a function in FROM', 'SELECT b, 3 FROM bump() b', qr/^notice heard row 7,3 SELECT 1 I$/ ],
	[ 'EXPLAIN ANALYZE', "EXPLAIN (ANALYZE, BUFFERS OFF, COSTS OFF, SUMMARY OFF, TIMING OFF) UPDATE post SET $where",
		qr/^row Update on post \(actual rows=0\S* loops=1\) row   ->  \w+ Scan [^(]*\(actual rows=1\S* loops=1\) .*EXPLAIN I$/ ],
	[ 'auto_explain', "UPDATE post SET $where", qr/^notice duration: (?!.*notice).*Update on post [^\n]*rows=0\S* loops=1\).* UPDATE 1 I$/s, 1, split /, /, $explained ],
	[ 'a row lock', "SELECT k FROM post WHERE k = 'k2' FOR UPDATE", qr/^row k2 SELECT 1 I$/, 0 ])
{
	my ($name, $does, $expected, $counts, @settings) = @$_;
	my %wrong;
	$w->simple("SET $_") for @settings;
	for (1 .. $times)
	{
		my $said = join ' ', ref $does ? do { $w->say(@$does); $w->until_ready } : $w->simple($does);
		$wrong{$said}++ if $said !~ $expected;
	}
	$w->simple('RESET ' . s/ =.*//r) for @settings;
	is(join('; ', map { "$wrong{$_} times $_" } sort keys %wrong), '', "$name meets the other node");
}
syswrite $stopper, 'x';
waitpid $other, 0;
is($n[2]->sql_after_barrier("SELECT (SELECT n FROM post WHERE id = 2) - (SELECT n FROM post WHERE id = -1)"), 11 * $times, 'each was done once');
is(scalar(grep { /^heard noise/ } $listener->simple('SELECT 1')), $times, 'and notifies once');
cmp_ok($n[0]->sql('SELECT last_value FROM calls'), '>=', $times, 'whose function was called at each attempt');
cmp_ok($n[0]->sql('SELECT repeated FROM paxos.stats'), '>', 0, 'and statements have been repeated');

# ---- many clients ----------------------------------------------------------------------

# What each hears when all run their statements at once, and nobody tries again.
sub at_once
{
	my ($times, @clients) = @_;
	my @running = map {
		my ($node, $sql) = @$_;
		pipe(my $from, my $to);
		my $pid = fork // die;
		if ($pid == 0)
		{
			my $client = PaxosWire->new($node);
			my %said;
			$said{ join ' ', $client->simple($sql =~ s/\$i/$_/gr) }++ for 1 .. $times;
			syswrite $to, join '', map { "$said{$_} $_\n" } keys %said;
			POSIX::_exit(0);
		}
		close $to;
		[ $pid, $from ];
	} @clients;
	my %said;
	for (@running)
	{
		my ($pid, $from) = @$_;
		while (<$from>) { /^(\d+) (.*)/; $said{$2} += $1; }
		waitpid $pid, 0;
	}
	return join '; ', map { "$said{$_} times $_" } sort keys %said;
}

is(at_once(100, map { [ $n[$_], "INSERT INTO entry VALUES (\$i + 1000 * $_)" ] } 0, 1), '200 times INSERT 0 1 I', 'rows that a trigger counts, on two nodes');
is($n[0]->sql_after_barrier("SELECT (SELECT count(*) FROM entry) || ' ' || n FROM stat"), '200 200', 'and the counter is right');
is(at_once(60, map { [ $n[ $_ % 3 ], "UPDATE post SET n = n - 1 WHERE id = 3 + (\$i * 7 + $_) % 5 AND k <> ''" ] } 0 .. 5), '360 times UPDATE 1 I', 'six clients on five rows');
is($n[0]->sql_after_barrier("SELECT sum(n) FROM post WHERE id BETWEEN 3 AND 7"), -360, 'and the sum is right');

$c->await_equal;
done_testing();
