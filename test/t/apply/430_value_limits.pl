# No value stops a node.  A value that is nested too deeply, that its type cannot read back, or that
# makes a built-in function raise an internal error fails its statement, in the same way on every
# node.  Rows and results that commands compute at their slot have the limits of those that are sent.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = '30s'\n");
my ($n, undef, $small) = $c->nodes;

# Node 3 applies the log on a stack of 2 MB, the others on one of 7.5 MB or more.
my $learner = $small->worker_pid('learner');
system('prlimit', '--pid', $small->postmaster_pid, '--stack=' . 2560 * 1024) == 0 or die "prlimit failed\n";
$small->sql("SELECT pg_terminate_backend($learner)");
$small->poll_sql("SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND pid <> $learner");

sub nested { my ($depth) = @_; return "(repeat('[', $depth) || repeat(']', $depth))"; }

sub upsert
{
	my ($table, $members) = @_;
	return "SELECT paxos_upsert('$table', jsonb_build_object('id', 1, $members))";
}

sub all_go_on
{
	my ($name) = @_;
	$n->sql("SELECT paxos_kv_put('alive', '1')");
	$c->await_equal;
	is(join(' ', map { $_->sql('SELECT apply_retries FROM paxos.stats') } $c->nodes), '0 0 0', "$name: no node has retried a command");
	return;
}

my $too_deep = qr/nested too deeply for a consensus table/;

# ---- values that are stored ----

$n->sql('CREATE TABLE stored (id int PRIMARY KEY, b jsonb, j json, a jsonb[], p jsonpath) USING paxos; CREATE TABLE search (id int PRIMARY KEY, q tsquery) USING paxos');
$n->sql('INSERT INTO stored (id, b) VALUES (1, ' . nested(1000) . '::jsonb)');
$n->sql(q{UPDATE stored SET j = to_json(repeat('"[', 5000)) WHERE id = 1});
my %value = (
	b => nested(1001) . '::jsonb',
	j => nested(1001) . '::json',
	a => 'ARRAY[' . nested(1001) . '::jsonb]',
	p => q{('$' || repeat('.a', 1001))::jsonpath});
for my $column (sort keys %value)
{
	$n->fails("UPDATE stored SET $column = $value{$column} WHERE id = 1", '54001', $too_deep, "column $column, single-row statement");
	$n->fails("UPDATE stored SET $column = $value{$column}", '54001', $too_deep, "column $column, write set");
}
$n->fails(q{INSERT INTO search VALUES (1, (repeat('a | ', 1001) || 'a')::tsquery)}, '54001', $too_deep, 'a tsquery');
$n->fails(upsert('stored', "'b', $value{b}"), '54001', $too_deep, 'paxos_upsert()');
$n->fails(q{UPDATE stored SET b = jsonb_set('{"a": 1}', '{a}', b) WHERE id = 1}, '54001', $too_deep, 'a value that grows at its slot');
$n->fails("SET max_stack_depth = '7MB'; UPDATE stored SET b = " . nested(25_000) . '::jsonb',
	'54001', $too_deep, 'a value that this node can write and node 3 cannot read');
$n->fails('CREATE TABLE copied USING paxos AS SELECT ' . nested(1001) . '::jsonb AS b', '54001', $too_deep, 'CREATE TABLE AS');
all_go_on('stored values');

# ---- text that is parsed ----

# 30,000 levels fit on the stack of nodes 1 and 2 only, and 400,000 on none.
$n->sql('CREATE TABLE source (id int PRIMARY KEY, raw text, doc jsonb, flag bool) USING paxos');
$n->sql('INSERT INTO source VALUES (1)');
my %parses = (
	checked => 'CHECK (raw::jsonb IS NOT NULL)',
	generated => q{kind text GENERATED ALWAYS AS (jsonb_typeof(raw::jsonb)) STORED},
	indexed => 'flag bool');
$n->sql("CREATE TABLE $_ (id int PRIMARY KEY, raw text, $parses{$_}) USING paxos") for sort keys %parses;
$n->sql('CREATE INDEX ON indexed (jsonb_typeof(raw::jsonb))');
for my $depth (30_000, 400_000)
{
	my $raw = nested($depth);
	$n->sql("UPDATE source SET raw = $raw WHERE id = 1");
	$n->fails("UPDATE source SET $_ WHERE id = 1", '54001', qr/stack depth/, "$depth levels: SET $_")
	  for 'doc = raw::jsonb', 'flag = raw::json IS NULL';
	for my $table (sort keys %parses)
	{
		$n->fails("INSERT INTO $table (id, raw) VALUES (1, $raw)", '54001', $too_deep, "$depth levels: INSERT INTO $table");
		$n->fails(upsert($table, "'raw', $raw"), '54001', $too_deep, "$depth levels: paxos_upsert('$table')");
	}
	for my $ddl ('CREATE INDEX ON source (jsonb_typeof(raw::jsonb))',
		'CREATE INDEX ON source (id) WHERE raw::json IS NULL',
		'ALTER TABLE source ADD CHECK (raw::jsonb IS NOT NULL)',
		'ALTER TABLE source ADD parsed jsonb GENERATED ALWAYS AS (raw::jsonb) STORED',
		'ALTER TABLE source ALTER raw TYPE jsonb USING raw::jsonb')
	{
		like($n->try($ddl)->{err}, $too_deep, "$depth levels: $ddl");
	}
}
like($n->try('BEGIN; CREATE INDEX ON source (jsonb_typeof(raw::jsonb)); COMMIT')->{err}, $too_deep, 'DDL in a transaction');
$n->fails("SET max_stack_depth = '7MB'; INSERT INTO indexed SELECT 1, " . nested(25_000),
	'54001', $too_deep, 'a row that this node can index and node 3 cannot');
$n->sql("INSERT INTO $_ (id, raw) VALUES (1, " . nested(1000) . ')') for sort keys %parses;

$n->sql(q{UPDATE source SET raw = repeat('%a', 200000) WHERE id = 1});
$n->fails(q{UPDATE source SET flag = translate(raw, '%', 'a') LIKE raw WHERE id = 1}, '54001', qr/stack depth/, 'a LIKE pattern');

# Text that is not parsed may be anything.
$n->sql(q{CREATE TABLE mixed (id int PRIMARY KEY, is_json bool, raw text) USING paxos;
	INSERT INTO mixed VALUES (1, false, repeat('[', 2000))});
for my $definition ('CREATE INDEX ON mixed (jsonb_typeof(raw::jsonb)) WHERE is_json',
	'CREATE INDEX ON mixed ((CASE is_json WHEN false THEN NULL ELSE raw::jsonb END))',
	'ALTER TABLE mixed ADD CHECK (NOT is_json OR raw::jsonb IS NOT NULL)',
	'ALTER TABLE mixed ADD CHECK (coalesce(nullif(is_json, true), raw::jsonb IS NULL) IS NOT NULL)')
{
	is($n->try("$definition; UPDATE mixed SET raw = raw || '[' WHERE id = 1; UPDATE mixed SET raw = raw || '['")->{err}, '', $definition);
}
$n->fails('UPDATE mixed SET is_json = true WHERE id = 1', '54001', $too_deep, 'until it is parsed');
all_go_on('parsed text');

# ---- values whose text cannot be read ----

# A cast from "char" gives a byte that is no character of the encoding.
$n->sql(q{CREATE TABLE stray (id int PRIMARY KEY, byte "char", t text, n bigint) USING paxos; INSERT INTO stray VALUES (1, (-1)::"char", '', 0)});
$n->fails("UPDATE stray SET t = byte::char(1) WHERE $_ = 1", '22021', qr/invalid byte sequence/, "a stray byte, found by $_") for 'id', 'id + 0';
is($n->sql('UPDATE stray SET n = int8inc_any(n, t) WHERE id = 1 RETURNING n'), 1, 'a function that takes any type runs on the ordinary path');

$n->sql('CREATE TABLE unreadable (id int PRIMARY KEY, q tsquery, t timestamp) USING paxos');
$n->sql(q{INSERT INTO unreadable VALUES (1, (repeat('!', 32) || 'a')::tsquery, '294276-12-31 23:59:59.9')});
for my $where ('WHERE id = 1', '')
{
	$n->fails("UPDATE unreadable SET q = !! q $where", '22000', qr/does not accept the text/, "33 negations $where");
}
my $rounded = $n->try('UPDATE unreadable SET t = t::timestamp(0)');
like($rounded->{sqlstate}, qr/^22/, 'a timestamp that is rounded past the end of its range');
all_go_on('unreadable values');

# ---- internal errors of built-in functions ----

my $internal = 'pg_catalog.interval(d, modifier)';
$n->sql('CREATE TABLE span (id int PRIMARY KEY, d interval, modifier int) USING paxos');
$n->sql(q{INSERT INTO span VALUES (1, '1 day', 65536)});
for my $case (
	[ "CREATE INDEX bad ON span ($internal)", 'DROP INDEX bad' ],
	[ "ALTER TABLE span ADD CONSTRAINT bad CHECK ($internal IS NOT NULL)", 'ALTER TABLE span DROP CONSTRAINT bad' ],
	[ "ALTER TABLE span ADD bad interval GENERATED ALWAYS AS ($internal) STORED", 'ALTER TABLE span DROP bad' ])
{
	my ($add, $drop) = @$case;
	like($n->try($add)->{err}, qr/unrecognized interval typmod/, $add);
	$n->sql("UPDATE span SET modifier = -1; $add");
	$n->fails('UPDATE span SET modifier = 65536 WHERE id = 1', 'XX000', qr/unrecognized interval typmod/, 'and a row under it');
	$n->sql("$drop; UPDATE span SET modifier = 65536");
}
all_go_on('internal errors');

# ---- rows that grow ----

my $too_large = qr/row of table "grows" is too large/;
$n->sql('CREATE TABLE grows (id int PRIMARY KEY, t text, list jsonb) USING paxos');
$n->sql(q{INSERT INTO grows VALUES (1, repeat('x', 600000), '[]')});
$n->fails(upsert('grows', q{'list', repeat('y', 600000)}), '54000', $too_large, 'a row that paxos_upsert() makes too large');

# A name takes 64 bytes.
$n->sql(q{ALTER TABLE grows ADD names name[] COMPRESSION lz4; UPDATE grows SET names = array_fill('x'::name, ARRAY[2200000])});
like($n->try('ALTER TABLE grows ADD twice name[] COMPRESSION lz4 GENERATED ALWAYS AS (names) STORED')->{err}, $too_large, 'or DDL');
$n->sql('ALTER TABLE grows DROP names');

# ---- paxos_txn() ----

sub gets
{
	my ($table, $count) = @_;
	return qq{(SELECT jsonb_agg('{"op": "get", "table": "$table", "key": {"id": 1}}'::jsonb) FROM generate_series(1, $count))};
}
is($n->sql("SELECT jsonb_array_length(paxos_txn('[]', " . gets('grows', 15) . ")->'results')"), 15, 'a result of 15 MB');
$n->fails("SELECT paxos_txn('[]', " . gets('grows', 10_000) . ')', '54000', qr/result of the command is too large/, 'a larger one');
is($n->sql("SELECT jsonb_array_length(paxos_txn('[]', " . gets('span', 10_000) . ")->'results')"), 10_000, '10,000 operations');
$n->fails("SELECT paxos_txn('[]', '[]', " . gets('span', 10_001) . ')', '54000', qr/too many operations in else_ops/, 'one more');
all_go_on('sizes');

$c->same_everywhere("SELECT md5(string_agg(t::text, ',' ORDER BY id)) FROM $_ t", "table $_ is the same on all nodes")
  for qw(stored source checked generated indexed unreadable span grows);

done_testing();
