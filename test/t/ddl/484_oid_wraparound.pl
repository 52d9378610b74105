# DDL does not take the object with the highest OID for the newest one.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.journal = off\npaxos.ddl = 'all'\n");
my ($n) = $c->nodes;

sub set_next_oid
{
	my ($oid) = @_;
	$n->stop;
	$n->run('set the next OID', 'pg_resetwal', '-o', $oid, $n->datadir);
	$n->start;
	$c->await_leader;
	return;
}

set_next_oid(4_000_000_000);
$n->sql('CREATE DOMAIN d AS int CHECK (VALUE > 0)');
set_next_oid(100_000);
is($n->try($_)->{err}, '', $_)
  for 'ALTER DOMAIN d ADD CHECK (VALUE <> 1)', 'BEGIN; ALTER DOMAIN d ADD CHECK (VALUE <> 2); ALTER DOMAIN d ADD CHECK (VALUE <> 3); COMMIT';
is($n->try("SELECT ${_}::d")->{sqlstate}, '23514', "$_ is rejected") for 0 .. 3;

done_testing;
