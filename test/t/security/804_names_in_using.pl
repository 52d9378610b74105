# No catalog keeps the expression of ALTER COLUMN ... TYPE ... USING.  What it names must not stop the nodes that lack it
# (src/features/ddl/origin/alter_clauses.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1) = $c->nodes;
my %guest = (user => 'guest');
$_->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest') for $c->nodes;
$n1->sql('CREATE EXTENSION citext');
$n1->sql($_, %guest)
  for 'CREATE TABLE t (a int, b text) USING paxos', q{INSERT INTO t VALUES (2, 'x')}, 'CREATE COLLATION own FROM "C"',
  'CREATE OPERATOR ### (function = int4pl, leftarg = int, rightarg = int)';

$n1->fails('ALTER TABLE t ALTER b TYPE text USING b::citext', '55000', qr/extension "citext" does not exist/, 'a type of an extension', %guest);
$n1->sql("ALTER TABLE t $_", %guest) for 'ALTER a TYPE bigint USING a ### a', 'ALTER b TYPE varchar USING b COLLATE own';
is($c->same_everywhere('TABLE t', 'a local operator and collation'), '4|x', 'are used by the origin');

$n1->sql("ALTER TABLE t $_", %guest) for 'ALTER a TYPE int USING coalesce(greatest(a, 5), 0)', 'ADD r int[] DEFAULT ARRAY[1, 2]';
is($c->same_everywhere('TABLE t', 'expressions with lists of arguments'), '5|x|{1,2}', 'are accepted');

$n1->sql(q{SET TimeZone = 'Asia/Kolkata'; SET DateStyle = SQL; SET extra_float_digits = -14; ALTER TABLE t}
	  . q{ ALTER a TYPE float8 USING '1.25'::float8, ALTER b TYPE timestamptz USING '2020-01-01 00:00+00'});
is($c->same_everywhere(q{SELECT a, b = '2020-01-01 00:00+00' FROM t}, 'constants'), '1.25|t', 'keep their values with any settings');

done_testing();
