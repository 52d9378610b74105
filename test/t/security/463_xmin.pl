# xmin of a consensus table: as a row version it has a key and is the same however it is read;
# as a transaction ID it gives the right answer, or a message that names paxos.xmin.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE clerk LOGIN; GRANT CREATE ON SCHEMA public TO clerk') for $n1, $n2;
$n1->sql($_) for 'CREATE TABLE staff (id int PRIMARY KEY, name text, salary int) USING paxos', q{INSERT INTO staff VALUES (1, 'ada', 735)},
  'CREATE VIEW names AS SELECT id, name, xmin AS version FROM staff', 'GRANT SELECT, UPDATE ON names TO clerk', 'GRANT SELECT ON staff TO clerk';
sub as_clerk { my ($sql, $node) = @_; return ($node // $n2)->sql_after_barrier($sql, user => 'clerk') }

# ---- a version cannot be computed from a guess (for roles with hidden columns, see 751_xmin_of_hidden_columns.pl) ----
my $version = $n1->sql('SELECT xmin FROM staff');
is(as_clerk('SELECT version FROM names; SELECT xmin FROM staff'), "$version\n$version", 'the version is the same for all roles, on all nodes');
my $guess = q{SELECT s FROM generate_series(1, 1000) s, LATERAL (SELECT (1, 'ada', s)::staff AS r) g WHERE paxos.row_version(r) = '%s'};
is(as_clerk(sprintf $guess, $version), '', 'paxos.row_version() does not compute it for a guess');
as_clerk('CREATE TABLE twin (id int PRIMARY KEY, name text, salary int) USING paxos');
isnt(as_clerk(q{INSERT INTO twin VALUES (1, 'ada', 735) RETURNING xmin}), $version, 'nor does a table with the same columns');
for my $column (qw(cluster_id digest))
{
	my $query = "SELECT $column FROM paxos.status";
	isnt(as_clerk($query), $n2->sql($query), "an ordinary role does not see the real $column");
	ok(PaxosCluster::poll("equal $column", sub { as_clerk($query, $n1) eq as_clerk($query, $n2) }), '... but one that is equal on all nodes');
}
my $next = as_clerk("UPDATE names SET name = 'eve' WHERE id = 1 AND version = '$version' RETURNING version", $n1);
is(as_clerk("UPDATE names SET name = 'bob' WHERE id = 1 AND version = '$version' RETURNING 1"), '', 'saving through the view detects a conflict');
is($n2->sql('SELECT xmin FROM staff'), $next, 'and returns the next version');
$version = $next;

# ---- the same version, however it is read ----
$n2->sql(<<~'END');
	CREATE FUNCTION of_table(int, int = 0) RETURNS SETOF xid LANGUAGE sql STABLE AS 'SELECT xmin FROM staff WHERE id = $1';
	CREATE FUNCTION of_view(anyelement) RETURNS SETOF xid LANGUAGE sql STABLE AS 'SELECT version FROM names WHERE id = $1';
	CREATE FUNCTION of_function() RETURNS SETOF xid LANGUAGE sql STABLE AS 'SELECT * FROM of_view(1)';
	CREATE FUNCTION name_of(int) RETURNS SETOF text LANGUAGE sql STABLE AS 'SELECT name FROM staff WHERE id = $1';
	END
my $parallel = $n2->sql(q{SELECT name FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query')});
for my $query (
	'SELECT * FROM of_table(1)', 'SELECT v FROM staff, of_view(id) v', 'SELECT * FROM of_function()',
	'SELECT xmin FROM staff GROUP BY id', 'SELECT xmin FROM staff GROUP BY id, name, xmin',
	q{SELECT json_agg(xmin) ->> 0 FROM staff}, "SELECT '$version' FROM staff WHERE xmin = '$version' HAVING count(*) = 1",
	'SELECT xmin::text::bigint FROM staff', "SET $parallel = on; SELECT xmin FROM staff")
{
	my $result = $n2->try($query);
	is("$result->{out}$result->{err}", $version, $query =~ s/$version/.../gr);
}
unlike($n2->sql('EXPLAIN SELECT * FROM staff s, name_of(s.id)'), qr/Function Scan/, 'functions without xmin are still inlined');

$n1->sql($_) for 'CREATE TABLE whole (id int PRIMARY KEY, v text) PARTITION BY RANGE (id) USING paxos', 'CREATE TABLE part PARTITION OF whole DEFAULT',
  q{INSERT INTO whole VALUES (1, 'x')};
is($n1->sql('SELECT xmin FROM whole'), $n2->sql_after_barrier('SELECT xmin FROM part'), 'a partition and its parent agree');

my $standby = $n2->copy('s', sub {
	my ($copy) = @_;
	$copy->run('a standby', 'pg_basebackup', '-h', '127.0.0.1', '-p', $n2->{port}, '-U', 'postgres', '-D', $copy->datadir, '-R', '-N', '-c', 'fast');
});
$standby->start;
is($standby->sql('SELECT xmin FROM staff'), $version, 'so does a physical standby');
$standby->stop;

$n2->sql(q{ALTER SYSTEM SET paxos.digest_secret = 'pepper'; SELECT pg_reload_conf()});
$n2->poll_sql('SHOW paxos.digest_secret', 'pepper');
isnt($n2->sql('SELECT xmin FROM staff'), $version, 'paxos.digest_secret changes the versions');
$n2->fails('SHOW paxos.digest_secret', '42501', qr/paxos.digest_secret/, 'and is hidden from ordinary roles', user => 'clerk');

# ---- copying by xmin ----
$n1->sql($_) for 'CREATE TABLE item (id int PRIMARY KEY, t text) USING paxos', q{INSERT INTO item SELECT g, 'old' FROM generate_series(1, 100) g},
  'CREATE VIEW stamped AS SELECT id, xmin AS x, xmin::text::bigint AS n FROM item',
  q{CREATE FUNCTION stamps() RETURNS SETOF bigint LANGUAGE sql STABLE AS 'SELECT n FROM stamped'};
my ($highest_version) = sort { $b <=> $a } split /\n/, $n1->sql('SELECT xmin::text::bigint FROM item');
my $highest_xid = $n1->sql('SELECT max(xmin::text::bigint) FROM item');
$n1->sql(q{UPDATE item SET t = 'new' WHERE id <= 50});

my $names_setting = qr/HINT: .*paxos\.xmin/;
$n1->fails("SELECT id FROM item WHERE xmin::text::bigint > $highest_version", '55000', $names_setting, 'a version as the lower bound is an error');
my %copies = (
	"SELECT count(*) FROM item WHERE xmin::text::bigint > $highest_xid" => 'WARNING',
	"SELECT count(*) FROM item WHERE age(xmin) < age('$highest_xid'::xid)" => 'WARNING',
	"PREPARE p(bigint) AS SELECT count(*) FROM item WHERE \$1 < xmin::text::bigint; EXECUTE p($highest_xid)" => 'WARNING',
	"SELECT count(*) FROM item WHERE (xmin::text::bigint, id) > ($highest_xid, 100)" => 'WARNING',
	"SELECT count(*) FROM (SELECT id, xmin::text::bigint FROM item ORDER BY 2 DESC LIMIT 50) s" => 'WARNING',
	"SELECT count(*) FROM stamped WHERE n > $highest_xid" => 'ERROR',
	"SELECT count(*) FROM stamped WHERE age(x) < age('$highest_xid'::xid)" => 'ERROR',
	"WITH s AS (SELECT n FROM stamped UNION ALL SELECT 0) SELECT count(*) FROM s JOIN (SELECT) t ON true WHERE n > $highest_xid" => 'ERROR',
	"SELECT count(*) FROM stamped WHERE coalesce(n, 0) % 4294967296 > $highest_xid" => 'ERROR',
	"SELECT count(*) FROM stamps() n WHERE n > $highest_xid" => 'ERROR',
	"SELECT 50 FROM stamped HAVING max(n) > $highest_xid" => 'ERROR');
for my $query (sort keys %copies)
{
	my $name = $query =~ s/$highest_xid/.../gr;
	like($n1->try($query)->{err}, qr/$copies{$query}:(?s:.*)$names_setting/, "$copies{$query}: $name");
	my $result = $n1->try("SET paxos.xmin = 'transaction'; $query");
	is("$result->{out}$result->{err}", 50, '... and the right answer with paxos.xmin = transaction');
}
for my $query ('SELECT count(*) / 2 FROM item WHERE age(xmin) < 1000', 'SELECT count(*) FROM item GROUP BY xmin LIMIT 1',
	'SELECT count(*) FROM item GROUP BY (SELECT item.xmin) LIMIT 1', 'SELECT (SELECT count(*) FROM item i GROUP BY (SELECT i.xmin) LIMIT 1)',
	'SELECT n / 2 FROM (SELECT count(*) n, (SELECT item.xmin) x FROM item GROUP BY ROLLUP (xmin)) g WHERE x IS NULL',
	'SELECT count(*) / 2 FROM item WHERE xmin::text::bigint < txid_snapshot_xmax(txid_current_snapshot())')
{
	my $result = $n1->try($query);
	is("$result->{out}$result->{err}", 50, "no message where no version is involved: $query");
}
my @read = split /\n/, $n1->sql(q{PREPARE p AS SELECT xmin FROM item WHERE id = 100; EXECUTE p; SET paxos.xmin = 'transaction'; EXECUTE p});
ok($read[0] != $highest_xid && $read[1] == $highest_xid, 'the setting applies to statements that are prepared already');

$_->sql('CREATE ROLE outsider LOGIN; CREATE SCHEMA shut') for $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE shut.t (id int PRIMARY KEY, pin int) USING paxos;
GRANT SELECT ON shut.t TO outsider;
CREATE VIEW into_shut WITH (security_invoker) AS SELECT id, xmin AS version FROM shut.t;
GRANT SELECT ON into_shut TO outsider;
SQL
like($n1->try('TABLE into_shut', user => 'outsider')->{err}, qr/permission denied for row versions/, 'any view needs USAGE on the schema of the table');

done_testing;
