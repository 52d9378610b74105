# A call in a trigger is rolled back with the trigger's statement (src/features/keyed/call.c, src/features/leases/sweeper.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql($_) for 'CREATE TABLE written (id int PRIMARY KEY) USING paxos',
  'CREATE TABLE t (id int PRIMARY KEY, lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos', <<'SQL',
CREATE FUNCTION writes() RETURNS trigger LANGUAGE plpgsql AS
$$BEGIN PERFORM public.paxos_upsert('public.written', '{"id": 1}'); RAISE 'after the write'; END$$
SQL
  'CREATE TRIGGER writes BEFORE DELETE ON t FOR EACH ROW EXECUTE FUNCTION writes()';
my $lease = $n->sql(q{SELECT paxos_session_open('1h')});
$n->sql("INSERT INTO t VALUES (1, $lease)");

$n->fails("SET default_transaction_isolation = '$_';\nDELETE FROM t", 'P0001', qr/after the write/, "in $_")
  for 'read committed', 'repeatable read', 'serializable';

my $from = $n->log_size;
$n->sql("SELECT paxos_session_close($lease)");
PaxosCluster::poll('the sweeper has failed', sub { $n->log_since($from) =~ /rows of session $lease/ });
like($n->log_since($from), qr/after the write/, 'and in a sweeper');
is($n->sql('SELECT count(*) FROM written'), 0, 'nothing has been written');
done_testing;
