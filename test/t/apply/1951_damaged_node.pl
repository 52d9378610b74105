# A node of a replicated database whose rows differ serves nobody, until it is repaired (src/features/drain/admission.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $bad) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(q{CREATE ROLE web LOGIN; CREATE ROLE exporter LOGIN IN ROLE pg_monitor;
	CREATE TABLE account (id int PRIMARY KEY, balance int); GRANT ALL ON account TO web, exporter; INSERT INTO account VALUES (1, 100), (2, 100);
	CREATE FUNCTION total() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN sum(balance) FROM account; END'});
$c->await_equal;

my $ALARM = q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'divergence'};
my $CLOSED = qr/57P03: database "postgres" is closed on this server\nDETAIL:  The rows of this node differ/;

sub damage
{
	my ($node) = @_;
	local $ENV{PGOPTIONS} = '-c paxos.ddl=tables';
	$node->tamper('account', 'UPDATE account SET balance = 500 WHERE id = 1');
}

sub find_out
{
	my ($node) = @_;
	$n1->sql(q{SELECT paxos_verify('account')});
	return $node->poll_sql($ALARM, 1);
}

damage($bad);
my ($idle, $copies, $prepared) = ($bad->session(user => 'web'), $bad->session, $bad->session);
$copies->query('BEGIN; UPDATE account SET balance = balance + 1 WHERE id = 1');
is($prepared->query('PREPARE p AS SELECT max(balance) FROM account; EXECUTE p'), 500, 'nothing is known yet');
find_out($bad);

like($idle->query('SELECT 1'), qr/FATAL:  $CLOSED/, 'an open connection ends');
like($copies->query('COMMIT'), $CLOSED, 'a transaction does not copy the bad row');
is($n1->sql('SELECT balance FROM account WHERE id = 1'), 100, '... to the others');
my $hosts = "host=127.0.0.1,127.0.0.1 port=$bad->{port},$n1->{port} dbname=postgres user=web";
is(finish_program(start_program($bad, [ qw(psql -XAtw -c), 'SHOW port', $hosts ]))->{out}, $n1->{port}, 'a client goes to its next host');

like($prepared->query('EXECUTE p'), qr/ERROR:  $CLOSED.*"SET paxos.closed = off"/s, 'a superuser is told what to set');
$bad->fails($_, '57P03', $CLOSED, "not without that: $_")
  for 'COPY account TO STDOUT', 'UPDATE account SET balance = balance + 1 WHERE id = 1 RETURNING *', 'SELECT total()', 'TABLE paxos.kv',
  q{SELECT paxos_kv_get('k')}, q{SELECT paxos_update_if('account', '{"id": 1}', '{"balance +=": 1}', '{}')}, 'SELECT lo_create(0)',
  'ALTER TABLE account ADD CHECK (balance > 0)', 'EXPLAIN ANALYZE CREATE TABLE one AS SELECT 1';
$bad->fails('TABLE account', '57P03', $CLOSED, 'nor does monitoring get rows', user => 'exporter');
is($bad->sql('SELECT can_write FROM paxos_health()', user => 'exporter'), 'f', '... but it can watch');
is($prepared->query('SET paxos.closed = off; EXECUTE p'), 500, 'with it, the damage can be inspected');
is($bad->sql(q{SELECT node_id FROM paxos_verify('account') WHERE NOT agrees}), 3, 'paxos_verify() needs none');

$_->stop for $c->nodes;
$bad->start;
$bad->poll_sql($ALARM, 1);
$bad->fails('TABLE account', '57P03', $CLOSED, 'a restart does not open the node', options => '-c paxos.read_consistency=local');
$_->start for $n1, $n2;
$c->await_followers;

$bad->sql('SELECT paxos_resync()');
$bad->poll_sql($ALARM, 0);
is($bad->sql('SELECT max(balance) FROM account', user => 'web'), 100, 'a snapshot does');
is_deeply([ glob $bad->datadir . '/paxos_ext.diverged*' ], [], '... for good');

# ---- two data nodes that differ, and a witness ----
$n2->conf('paxos.witness = on');
$n2->restart;
$n2->poll_sql('SHOW paxos.closed', 'on');
$n1->restart;
$c->await_followers;
damage($bad);
find_out($n1);
$n1->sql(q{SELECT paxos_remove_member('node3')});
$n1->poll_sql($ALARM, 0);
is($n1->sql('SELECT max(balance) FROM account', user => 'web'), 100, 'the node that is chosen serves again');

done_testing;
