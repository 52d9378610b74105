# A verified body that is a string uses no name that is not among its words.  Otherwise DDL could change its meaning unchecked,
# and a row that its origin has accepted would stop the other nodes (src/tables/function_rules.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql($_, %guest)
  for q{CREATE TYPE mood AS ENUM ('a')}, q{CREATE TYPE "my mood" AS ENUM ('a')}, 'CREATE TABLE t (v varchar)',
  'CREATE FUNCTION tossed(varchar, varchar) RETURNS bool VOLATILE RETURN random() < 0.5';
my $define = sub {"CREATE OR REPLACE FUNCTION f(v varchar) RETURNS bool IMMUTABLE LANGUAGE sql AS \$\$SELECT $_[0]\$\$"};
my $operator = sub {"CREATE OPERATOR $_[0] (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = tossed)"};
$n1->sql($_, %guest) for $define->('v IS NULL'), 'CREATE INDEX ON t (f(v))';

my $writer = $n1->session;
my $rows = 0;
for (
	[ 'v LIKE v', $operator->('~~') ],
	[ 'v NOT ILIKE v', $operator->('!~~*') ],
	[ 'v BETWEEN v AND v', $operator->('>=') ],
	[ 'v NOT IN (v)', $operator->('<>') ],
	[ 'v != v', $operator->('<>') ],
	[ 'lower /* of */ (v) IS NULL', 'CREATE FUNCTION lower(varchar) RETURNS float8 VOLATILE RETURN random()' ],
	[ '(v).lower IS NULL', 'CREATE FUNCTION lower(varchar) RETURNS float8 VOLATILE RETURN random()' ])
{
	my ($body, $ddl) = @$_;
	$n1->sql($define->($body), %guest);
	$writer->query(q{BEGIN; INSERT INTO t VALUES ('a')});
	$n1->fails($ddl, '0A000', qr/not every node could execute/, $body, %guest);
	$writer->query('COMMIT');
	is($c->same_everywhere('SELECT count(*) FROM t', 'the row of an open transaction'), ++$rows, 'is applied');
}

$n1->fails($define->($_), '0A000', qr/Its body is a string, and/, $_, %guest)
  for q{U&"l\006fwer"(v) IS NULL}, 'NULL::_mood IS NULL';

is($n1->try($define->($_), %guest)->{sqlstate}, '00000', "$_ is accepted")
  for 'v ||/**/ v IS NULL', 'length(v)<-1 OR length(v)*-+2=-2', q{v SIMILAR TO 'a' OR v NOT LIKE 'a' ESCAPE '!'}, 'ARRAY[v::public.mood]::mood[] IS NULL',
  '"lower" (f.v COLLATE "C")::varchar(2) IS DISTINCT FROM trim(v) -- comment', 'NULL::_text IS NULL', 'v::"my mood" IS NULL';

done_testing();
