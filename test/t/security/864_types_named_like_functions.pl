# A snapshot has the text of a call, which PostgreSQL can take for a cast, or for the constructor of a range type.  No
# replicated type captures the calls of another role's definition (src/features/ddl/bindings/resolution.c, src/features/ddl/apply/names.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION same(anyelement, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT $1 = $2'},
  (map { "CREATE FUNCTION $_(anyelement) RETURNS text LANGUAGE sql AS 'SELECT ''*'''" } qw(mask _hide _blank)),
  'CREATE TABLE t (a int PRIMARY KEY, b int, s text)', q{INSERT INTO t VALUES (1, 2, 'secret')},
  'CREATE VIEW v AS SELECT same(a, b), mask(s), _hide(s), _blank(s) FROM t', 'GRANT SELECT ON v TO guest';
$n1->sql($_, %guest) for 'CREATE DOMAIN other AS text', 'CREATE TABLE hide (a int PRIMARY KEY)', 'CREATE DOMAIN blank AS text';

like($n1->try($_, %guest)->{err}, qr/would invalidate rule _RETURN on view (public\.)?v/, $_)
  for 'CREATE DOMAIN mask AS text', 'ALTER DOMAIN other RENAME TO mask', 'CREATE TYPE same AS RANGE (subtype = int)',
  'CREATE TYPE span AS RANGE (subtype = int, multirange_type_name = mask)';

$n2->sql_after_barrier('SELECT');
is($n2->sql('SELECT _hide(s) FROM t'), '*', 'an array type gives way');
PaxosSchema::resync($c, $n2);
is($n2->sql('TABLE v', %guest), 'f|*|*|*', 'the view is the same after a snapshot');

done_testing();
