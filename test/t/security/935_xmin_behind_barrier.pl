# Whether row versions are refused does not depend on the rows that a view hides (row_version/row_digest.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);

# The views' own condition is expensive, so that the caller's are evaluated first.
my $public = q{lower(upper(lower(dept))) = 'public'};
$n->sql($_) for 'CREATE ROLE clerk LOGIN', 'CREATE ROLE reader LOGIN',
  'CREATE TABLE staff (id int PRIMARY KEY, name text, dept text) USING paxos',
  'CREATE TABLE whole (id int PRIMARY KEY, name text, dept text) PARTITION BY RANGE (id) USING paxos',
  'CREATE TABLE low PARTITION OF whole FOR VALUES FROM (0) TO (2)', 'CREATE TABLE high PARTITION OF whole DEFAULT',
  q{INSERT INTO staff VALUES (1, 'ada', 'public'), (2, 'bob', 'secret')}, 'INSERT INTO whole TABLE staff',
  "CREATE VIEW plain WITH (security_barrier) AS SELECT id, name, xmin AS version FROM staff WHERE $public",
  "CREATE VIEW parted WITH (security_barrier) AS SELECT id, name, xmin AS version FROM whole WHERE $public",
  'CREATE VIEW joined WITH (security_barrier) AS SELECT s.id, s.name, s.xmin AS version, w.xmin AS other'
  . " FROM staff s JOIN whole w USING (id) WHERE lower(upper(s.dept || w.dept)) = 'publicpublic'",
  'GRANT SELECT ON plain, parted, joined TO clerk, reader', 'GRANT SELECT ON staff, whole TO reader';

my @queries = (
	(map { "SELECT id FROM $_ WHERE name = 'NAME' AND version = '5'" } qw(plain parted joined)),
	q{SELECT (SELECT id FROM plain WHERE name = 'NAME' AND version = '5')},
	q{WITH w AS MATERIALIZED (SELECT id FROM plain WHERE name = 'NAME' AND version = '5') TABLE w},
	q{SET enable_hashjoin = off; SET enable_mergejoin = off; SELECT id FROM joined WHERE name = 'NAME' AND version = other},
	q{SET enable_nestloop = off; SET enable_mergejoin = off; SELECT id FROM joined WHERE name = 'NAME' AND version = other});
for my $query (@queries)
{
	$n->fails($query =~ s/NAME/$_/r, '42501', qr/row versions/, "$_: $query", user => 'clerk') for qw(bob nobody);
	is($n->sql($query =~ s/NAME/bob/r, user => 'reader'), '', 'a role that reads the table is not refused');
}
is($n->sql("SELECT name FROM $_", user => 'clerk'), 'ada', "the other columns of $_ can be read") for qw(plain parted joined);

# The version is passed to a lateral item before another table hides the row.
$n->sql(q{CREATE TABLE open USING paxos AS SELECT text 'public' AS dept});
my $version = 's.xmin::text::bigint';
for my $item (
	"generate_series($version, 0)", "(VALUES ($version), (0))",
	"(SELECT FROM open LIMIT $version)", "(SELECT FROM open OFFSET $version)",
	"(SELECT FROM open TABLESAMPLE BERNOULLI (100) REPEATABLE ($version))",
	"(SELECT FROM (SELECT count(*) OVER (ROWS $version PRECEDING) AS n FROM open) w WHERE n > 0)")
{
	$n->sql("CREATE VIEW v WITH (security_barrier) AS SELECT s.name FROM staff s CROSS JOIN LATERAL $item e"
		  . ' JOIN open o USING (dept); GRANT SELECT ON v TO clerk');
	is($n->try(q{SET join_collapse_limit = 1; SELECT * FROM v WHERE name = 'nobody'}, user => 'clerk')->{sqlstate},
		'42501', "$item is refused before a row is read");
	$n->sql('DROP VIEW v');
}
done_testing;
