# An implicit cast does not lead another role's calls to an existing overload (src/apply/loadable.c, src/learner/snapshot_calls.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, form => 0);
my ($n, $m) = $c->nodes;
$n->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n) . '])');
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
CREATE TABLE t (s text);
CREATE FUNCTION pick(anyelement, anyelement, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE VIEW v AS SELECT pick(s, s, '[]'::text) FROM t;
SQL
$n->sql(q{CREATE TYPE mine AS ENUM ('a'); CREATE TYPE pick AS RANGE (subtype = mine)}, user => 'app');
like($n->try("$_ CREATE CAST (text AS mine) WITH INOUT AS IMPLICIT", user => 'app')->{err}, qr/0A000.*would invalidate rule _RETURN on view/, 'the cast is rejected')
  for '', 'BEGIN;';

# The changed catalog stands for a capture that the origin does not foresee.
$n->sql('CREATE CAST (text AS mine) WITH INOUT', user => 'app');
$n->sql(<<'SQL');
CREATE VIEW meant AS SELECT pick('a'::mine, 'a'::mine, '[]'::text);
SET paxos.ddl = tables;
UPDATE pg_cast SET castcontext = 'i' WHERE casttarget = 'mine'::regtype;
SQL
$n->sql('SELECT paxos_add_member(' . $c->members($m) . ')');
my $outcome = q{SELECT CASE state WHEN 'loaded' THEN state ELSE last_error END FROM paxos.snapshot_progress};
like(PaxosCluster::poll('a snapshot', sub { $m->sql($outcome) }), qr/view public.v would use function public.pick/, q{a snapshot compares the calls of a range's constructors});
$m->stop;
$n->sql('DROP VIEW v');
$m->start;
$c->await_equal;
is($m->sql('TABLE meant'), '[a,a]', 'and accepts those of the source');

done_testing;
