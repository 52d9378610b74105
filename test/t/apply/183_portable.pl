# What servers differ in - time zone rules, the C library's floating point, the order of text -
# does not reach the rows: such a statement is a write set, whose values travel, and a definition
# that every node would compute by itself is refused.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# ICU's collation for the database: not "C", and on every machine.
plan skip_all => 'this PostgreSQL is built without ICU' if !PaxosCluster::has_icu();
my $c = PaxosCluster->new(nodes => 3, initdb => [ '--locale-provider=icu', '--icu-locale=en-US' ]);
$c->await_leader;
my @n = $c->nodes;

$n[0]->sql($_)
  for "CREATE TABLE t (id int PRIMARY KEY, at timestamptz, l timestamp, x float8, y float8, n numeric, name text, code text COLLATE \"C\", j jsonb, p point) USING paxos",
  "INSERT INTO t VALUES (1, '2026-07-01 12:00+00', NULL, 19.233411980106663, NULL, 1, 'a', 'a', '{}', '(1,2)')";

sub explained { my ($statement) = @_; return $n[0]->sql("EXPLAIN (COSTS OFF) $statement"); }
like(explained("UPDATE t SET $_ WHERE id = 1"), qr/PaxosKeyed/, "keyed: SET $_")
  for 'x = x * 2 + 1, y = sqrt(x)', 'n = round(n * 1.19, 2)', 'name = name || code', "l = at AT TIME ZONE 'UTC'", "l = l + interval '1 day'",
  'code = upper(code)', 'name = $$x$$::text', 'l = now() AT TIME ZONE $$Asia/Tokyo$$', 'y = exp(1.0)';
like(explained("UPDATE t SET n = 0 WHERE id = 1 AND $_"), qr/PaxosKeyed/, "keyed: WHERE $_")
  for "name = 'x'", "name <> 'x'", "name IN ('a', 'b')", "name LIKE 'a%'", 'n >= 2', "code < 'x'", "name < 'x' COLLATE \"C\"", "at < '2027-01-01Z'", 'x IS DISTINCT FROM y',
  "j @> '{}'", 'length(name) > 3';
unlike(explained("UPDATE t SET $_ WHERE id = 1"), qr/PaxosKeyed/, "a write set: SET $_")
  for 'y = exp(x)', 'y = power(x, 2)', 'y = x ^ 2', 'y = sin(x)', "l = at AT TIME ZONE 'Europe/Kyiv'", "at = l AT TIME ZONE 'CET'", 'name = lower(name)', "name = greatest(name, 'x')",
  'p = p * point(1, 2)', "l = timezone(name, at)", 'n = 1 + (name < code COLLATE "en-x-icu")::int';
unlike(explained("UPDATE t SET n = 0 WHERE id = 1 AND $_"), qr/PaxosKeyed/, "a write set: WHERE $_")
  for "name < 'x'", "name BETWEEN 'a' AND 'b'", "name ILIKE 'a'", "name < ANY ('{a,b}')", "(name, n) < ('a', 1)", "j < '{}'", "name = 'x' OR name > 'y'", "upper(name) = 'A'",
  "least(name, 'x') = name", "nullif(name < 'x', true)", "name || '' >= 'x'";

# Definitions.  What libraries know of text is ordinary, and judged once; so every statement is a write set.
for my $column ("CHECK (v ~ '^[a-z]+\$')", "CHECK (v < 'm')", 'CHECK (lower(v) = v)', 'GENERATED ALWAYS AS (lower(k)) STORED', 'UNIQUE (lower(k))')
{
	my $index = $column =~ /UNIQUE \((.*)\)$/ ? $1 : undef;
	$n[1]->sql("CREATE TABLE d (k text PRIMARY KEY, v text " . (defined $index ? '' : $column) . ") USING paxos");
	$n[1]->sql("CREATE UNIQUE INDEX ON d ($index)") if defined $index;
	unlike($n[1]->sql("EXPLAIN (COSTS OFF) INSERT INTO d (k) VALUES ('A')"), qr/PaxosKeyed/, "$column: its rows come as write sets");
	$n[1]->sql("INSERT INTO d (k) VALUES ('A')");
	$c->same_everywhere('SELECT * FROM d', 'and are the same');
	$n[1]->sql('DROP TABLE d');
}
$n[1]->sql("CREATE TABLE d (k text PRIMARY KEY, v text CHECK (v <> '' AND length(v) < 9), n int CHECK (n > 0), f float8 GENERATED ALWAYS AS (n * 0.5) STORED, at timestamptz,
	g date GENERATED ALWAYS AS ((at AT TIME ZONE 'UTC')::date) STORED) USING paxos");
$n[1]->sql('CREATE INDEX ON d (lower(v))');
like($n[1]->sql("EXPLAIN (COSTS OFF) INSERT INTO d (k) VALUES ('A')"), qr/PaxosKeyed/, 'other checks and generated columns leave it keyed, and an index that is not unique');
$n[1]->sql("CREATE INDEX ON d (timezone('Europe/Kyiv', at))");
unlike($n[1]->sql("EXPLAIN (COSTS OFF) INSERT INTO d (k) VALUES ('A')"), qr/PaxosKeyed/, 'unless it could fail on one node');
$c->await_equal;

for (
	[ "CREATE TABLE bad (id int PRIMARY KEY, x float8, y float8 GENERATED ALWAYS AS (exp(x)) STORED) USING paxos", qr/generated column "y"/, qr/Function exp\(double precision\) depends on the processor/ ],
	[ "CREATE TABLE bad (id int PRIMARY KEY, t timestamptz CONSTRAINT late CHECK (t AT TIME ZONE 'Europe/Kyiv' > '2020-01-01')) USING paxos", qr/constraint "late"/, qr/depends on time zone rules/ ],
	[ "ALTER TABLE d ADD COLUMN z timestamp GENERATED ALWAYS AS (timezone('Europe/Kyiv', at)) STORED", qr/generated column "z"/, qr/time zone rules/ ],
	[ "ALTER TABLE d ADD CHECK (ln(f) > 0)", qr/constraint "d_f_check"/, qr/Function ln/ ],
	[ "CREATE UNIQUE INDEX ON d (timezone('Europe/Kyiv', at))", qr/index "d_timezone_idx1?"/, qr/time zone rules/ ])
{
	my ($statement, $what, $why) = @$_;
	my $r = $n[0]->fails($statement, '0A000', $what, "refused: $statement");
	like($r->{err}, $why, 'with the reason');
	like($r->{err}, qr/HINT/, 'and a way out');
}
$n[0]->sql("ALTER TABLE d ALTER v TYPE varchar(20) USING v || 'x'");

# Two servers alike, and one with another processor and without these zones.
my ($zones) = qx('$PaxosCluster::BINDIR/pg_config' --configure) =~ /--with-system-tzdata=([^' ]+)/;
($zones) = qx('$PaxosCluster::BINDIR/pg_config' --sharedir) =~ s{\n}{/timezone}r if !defined $zones;
my $move = "mount --bind $zones/Asia $zones/Europe";
my $apart = system("unshare --map-current-user --mount --keep-caps $move 2>/dev/null") == 0;
$n[2]->stop;
{
	package Abroad;    # where these mounts are made
	sub host { return '127.0.0.1'; }
	sub command
	{
		my ($self, $node, @command) = @_;
		return ('unshare', '--map-current-user', '--mount', '--keep-caps', 'sh', '-c',
			$self->{mounts} . ' && exec "$0" "$@"', @command);
	}
}
$n[2]{ground} = bless { mounts => $move }, 'Abroad' if $apart;
{
	local $ENV{GLIBC_TUNABLES} = 'glibc.cpu.hwcaps=-FMA,-AVX2,-FMA4,-AVX';
	$n[2]->start;
}
my $unlike = join ' ', map { $_->sql('SELECT exp(19.233411980106663::float8)') } @n[ 0, 2 ];
diag("exp() is the same on all nodes here: $unlike") if $unlike =~ /^(\S+) \1$/;
$n[0]->sql('UPDATE t SET y = exp(x) WHERE id = 1');
is($c->same_everywhere('SELECT y FROM t', 'exp()'), $n[0]->sql('SELECT exp(x) FROM t'), 'as where it was issued');
SKIP:
{
	skip 'no mount namespaces', 3 if !$apart;
	$n[2]->fails("SELECT now() AT TIME ZONE 'Europe/Kyiv'", '22023', qr/not recognized/, 'node 3 does not know the zone');
	$n[0]->sql("UPDATE t SET l = at AT TIME ZONE 'Europe/Kyiv' WHERE id = 1");
	is($c->same_everywhere('SELECT l FROM t', 'AT TIME ZONE'), '2026-07-01 15:00:00', 'summer time');
}

# A default for rows that are there is computed once.
$n[0]->sql('ALTER TABLE t ADD COLUMN e float8 DEFAULT exp(19.233411980106663::float8)');
is($c->same_everywhere('SELECT e = y FROM t', 'the default of a new column'), 't', 'as where it was issued');
is($n[0]->sql("SELECT pg_get_expr(adbin, adrelid) ~ 'exp' FROM pg_attrdef WHERE adrelid = 't'::regclass"), 't', 'and stays an expression');

# New zone files come with the next start of node 2, where Kyiv keeps Tokyo's time (src/formats/tables/time_zones.c).
my $visits = "SET enable_seqscan = off; SELECT count(*) FROM visit WHERE date_trunc('day', timezone('Europe/Kyiv', at)) = '2026-01-10'";
$n[1]->sql("CREATE TABLE visit (at timestamptz, hour int GENERATED ALWAYS AS (extract(hour FROM timezone('Europe/Kyiv', at))) STORED)");
$n[1]->sql("INSERT INTO visit SELECT timestamptz '2026-01-10 12:00Z' FROM generate_series(1, 10) UNION ALL SELECT '2026-01-09 18:00Z' FROM generate_series(1, 5)");
$n[1]->sql("CREATE INDEX by_day ON visit (date_trunc('day', timezone('Europe/Kyiv', at)))");
my $renewed = $apart && -e "$zones/tzdata.zi";
if ($renewed)
{
	my $release = $n[1]{dir} . '/tzdata.zi';
	open my $f, '>', $release or die "$release: $!\n";
	print $f "# version 2099z\n";
	close $f;
	$n[1]{ground} = bless { mounts => "mount --bind $release $zones/tzdata.zi && mount --bind $zones/Asia/Tokyo $zones/Europe/Kyiv" }, 'Abroad';
}

# Definitions that 1.0 has let in: sqrt() here becomes exp() behind everybody's back.
$n[0]->sql($_)
  for 'CREATE TABLE old (id int PRIMARY KEY, x float8, y float8 GENERATED ALWAYS AS (sqrt(x)) STORED) USING paxos';
$c->await_equal;
for (@n)
{
	is($_->sql('SELECT count(*) FROM paxos.unportable_definitions'), 0, "nothing to be said on node $_->{number}");
	$_->sql("SET allow_system_table_mods = on; CREATE CAST (text AS pg_node_tree) WITHOUT FUNCTION;
		UPDATE pg_attrdef SET adbin = replace(adbin::text, ':funcid ' || 'sqrt(float8)'::regprocedure::oid, ':funcid ' || 'exp(float8)'::regprocedure::oid)::pg_node_tree
		WHERE adrelid = 'old'::regclass; DROP CAST (text AS pg_node_tree)");
	is($_->sql('SELECT relation, kind, name, expression, reason FROM paxos.unportable_definitions'),
		'old|generated column|y|exp(x)|Function exp(double precision) depends on the processor and the C library, which differ in the last digit.', 'named');
	$_->restart if $_ != $n[2];
}
$c->await_followers;
$n[0]->poll_sql("SELECT alarm = 'definition not portable' AND detail ~ 'generated column \"y\" of table public.old: Function exp' FROM paxos.alarms WHERE alarm ~ 'definition'");
SKIP:
{
	skip 'zone files cannot be exchanged', 6 if !$renewed;
	my $alarm = "SELECT detail FROM paxos.alarms WHERE alarm = 'time zones changed'";
	$n[1]->poll_sql("SELECT count(*) = 1 FROM ($alarm) a");
	like($n[1]->sql($alarm), qr/those of tzdata \S+ and are those of tzdata 2099z.*: column hour of public\.visit, index public\.by_day, index public\.d_timezone_idx$/, 'new zone files: the alarm names what was computed with the old ones');
	is($n[0]->sql("SELECT count(*) FROM ($alarm) a"), 0, 'a node with the old ones has none');
	is($n[1]->sql($visits), 10, 'by the index not all rows are found');
	$n[1]->sql('CALL paxos_rebuild_text()');
	is($n[1]->sql($visits), 15, 'the one command rebuilds it');
	is($n[1]->sql("SELECT count(*) FROM ($alarm) a"), 0, 'and ends the alarm');
	is($n[1]->sql("SELECT release FROM paxos.zone_files"), 'tzdata 2099z', 'for good');
}
$n[0]->sql('INSERT INTO old VALUES (1, 19.233411980106663)');
is($c->same_everywhere('SELECT y FROM old', 'it works on, and its values travel'), $n[0]->sql('SELECT y FROM t'), 'from here');
$n[0]->sql('ALTER TABLE old ADD COLUMN z int');
$n[0]->fails('ALTER TABLE old ADD COLUMN w float8 GENERATED ALWAYS AS (exp(x)) STORED', '0A000', qr/generated column "w"/, 'its table can be altered, but gets no second one');
$n[1]->sql_after_barrier('ALTER TABLE old DROP COLUMN y');
is($c->same_everywhere('SELECT count(*) FROM paxos.unportable_definitions', 'gone'), 0, 'and no more is said');
$n[0]->poll_sql("SELECT count(*) = 0 FROM paxos.alarms WHERE alarm = 'definition not portable'");

done_testing();
