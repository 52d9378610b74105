# The copy of a local trigger function does not make the calls in a snapshot ambiguous (src/snapshot/functions.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql($_, user => 'guest')
  for 'CREATE TABLE t (id int PRIMARY KEY)', 'CREATE FUNCTION f(a int DEFAULT 1) RETURNS bool RETURN true',
  'CREATE MATERIALIZED VIEW v AS SELECT f() FROM t',
  'CREATE TRIGGER calls BEFORE UPDATE ON t FOR EACH ROW WHEN (f()) EXECUTE FUNCTION suppress_redundant_updates_trigger()',
  q{SET paxos.ddl = tables; CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'},
  map { "CREATE TRIGGER $_ BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()" } qw(one two);
$n1->sql("SELECT paxos_kv_put('k' || i, '1') FROM generate_series(1, 100) i");
$c->cut_logs(5, $n1, $n2);

my $n3 = $c->add_server;
$n3->start;
$n3->create_extension;
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'three')");
$n3->poll_sql(q{SELECT state = 'loaded' OR last_error ~ 'not unique' FROM paxos.snapshot_progress});
is($n3->sql('SELECT state FROM paxos.snapshot_progress'), 'loaded', 'a node joins') or BAIL_OUT('no snapshot');
PaxosSchema::resync($c, $n2);
my $TRIGGERS = q{SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid = 't'::regclass AND NOT tgisinternal ORDER BY 1};
is($_->sql($TRIGGERS), $n1->sql($TRIGGERS), "node $_->{number} has the same triggers") for $n2, $n3;

done_testing;
