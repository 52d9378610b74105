# Wherever xmin stands, the answer is right or a message names paxos.xmin (row_version/row_version.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos', 'INSERT INTO t VALUES (1, 1)', <<'END';
CREATE FUNCTION same(xid, xid) RETURNS boolean LANGUAGE sql AS 'SELECT $1 = $2';
CREATE FUNCTION walk(n int) RETURNS TABLE (id int, a bigint, b bigint) LANGUAGE sql STABLE AS
	'SELECT id, xmin::text::bigint, 0::bigint FROM t WHERE n = 0 UNION ALL SELECT id, b, a FROM walk(n - 1) WHERE n > 0'
END
my $x = $n->sql('SELECT xmin FROM t');
my $xid = $n->sql(q{SET paxos.xmin = 'transaction'; SELECT xmin FROM t});
my $number = 'xmin::text::bigint';

for my $query (
	"max(v) FILTER (WHERE xmin = '$x') FROM t",
	"max(v) FILTER (WHERE xmin IN ('$x', '1')) OVER () FROM t",
	"count(DISTINCT id) FILTER (WHERE xmin IS NOT DISTINCT FROM '$x') FROM t",
	"max(CASE WHEN xmin = '$x' THEN $number END) - $xid + 1 FROM t",
	"max(CASE xmin WHEN '$x' THEN 1 END) FROM t",
	"greatest(0, CASE WHEN xmin = '$x' THEN 1 END) FROM t",
	"1 FROM t HAVING count(*) FILTER (WHERE xmin = '$x') > 0",
	"g FROM t, generate_series(1, 2) g ORDER BY CASE WHEN xmin = '$x' THEN g ELSE -g END LIMIT 1",
	'max(v) FILTER (WHERE age(xmin) BETWEEN 0 AND 1000) FROM t',
	"same((SELECT xmin), '$x')::int FROM t",
	'id FROM walk(2) ORDER BY id')
{
	my $r = $n->try("SELECT $query");
	is("$r->{out}$r->{err}", '1', $query =~ s/$x|$xid/.../gr);
}
like($n->try("SELECT $_")->{err}, qr/WARNING: .*paxos[.]xmin/, s/$x/.../r)
  for "same(xmin, '$x') FROM t", "count(*) FROM t GROUP BY xmin HAVING xmin = '$x'";
$n->fails("SELECT $_", '55000', qr/paxos[.]xmin/, $_)
  for "max((SELECT $number FROM t))", "max(a) FROM t, LATERAL (VALUES (0), ($number)) v (a)",
  "max(CASE WHEN true THEN nullif(a, 0) END) FROM (SELECT $number FROM t) s (a)", 'max(b) FROM walk(1)';
done_testing;
