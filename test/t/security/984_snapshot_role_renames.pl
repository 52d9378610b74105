# A snapshot is not described while its roles have other names than at its slot (src/features/snapshot/schemas.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'END');
CREATE ROLE alice LOGIN; CREATE ROLE bob; CREATE TABLE t (x int); GRANT SELECT ON t TO alice;
CREATE POLICY p ON t AS RESTRICTIVE TO bob USING (false); CREATE SEQUENCE s; GRANT USAGE ON s TO alice;
END
my $SWAP = 'BEGIN; ALTER ROLE alice RENAME TO carol; ALTER ROLE bob RENAME TO alice; ALTER ROLE carol RENAME TO bob; COMMIT';
my $open = $n2->sql(q{SELECT format('SELECT applied FROM paxos.snapshot_open(%L, %s, %s)', cluster_id, protocol_speaks, node_id) FROM paxos.status});
my $peer = $n1->session;

$peer->query("BEGIN; $open");
$n1->sql($SWAP);
like($peer->query(q{SELECT grants, afterwards FROM paxos.snapshot_parts() WHERE name = 't'}), qr/40001: role "\w+" was changed concurrently/,
	'the privileges and policies of one role are not sent with the name of another');
$peer->query('ROLLBACK');

$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
$n1->sql($SWAP);
like($peer->query('SELECT rest FROM paxos.snapshot_objects()'), qr/40001/, 'nor are those on objects');
$peer->query('ROLLBACK');

$peer->query("BEGIN; $open");
$n1->sql(q{ALTER ROLE alice PASSWORD 'new'}, user => 'alice');
unlike($peer->query('SELECT count(*) FROM paxos.snapshot_parts()'), qr/40001/, 'a role cannot delay a snapshot by changing its password');
$peer->close;
done_testing;
