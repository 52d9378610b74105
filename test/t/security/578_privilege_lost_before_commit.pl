# The other nodes execute a transaction's DDL at its slot.  It fails on its origin if it would have another effect by
# then, because privileges have changed (src/features/privileges/step_role.c, src/features/privileges/grantor.c, src/features/ddl/apply/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\n");
my ($n1, $n2) = $c->nodes;
$_->sql(join(';', map { "CREATE ROLE $_ LOGIN" } qw(owner team member guest)) . '; GRANT CREATE ON SCHEMA public TO owner') for $c->nodes;

# A role executes DDL in a transaction on node 1, and commits after a superuser's statement on that node or the other.
# With cluster-wide locks, a statement on the same table would wait instead.
my $locks = 'local';

sub overtaken
{
	my ($role, $ddl, $node, $meanwhile) = @_;
	my $session = $n1->session(user => $role);
	$n1->sql('SELECT paxos_barrier()');
	is($session->query("SET paxos.row_locks = $locks; BEGIN; $ddl"), '', $ddl);
	$node->sql($meanwhile);
	$n1->sql('SELECT paxos_barrier()');
	return $session->end;
}

sub privileges_are_equal
{
	my $query = q{SELECT relname, relacl, attacl FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attname = 'a' ORDER BY 1};
	return is($n2->sql_after_barrier($query), $n1->sql_after_barrier($query), 'the nodes have the same privileges');
}

$n1->sql('CREATE TABLE t (a int) USING paxos; GRANT SELECT ON t TO member WITH GRANT OPTION; CREATE TABLE u (a int) USING paxos', user => 'owner');
like(overtaken('member', 'GRANT SELECT (a) ON t TO guest', $n2, 'REVOKE SELECT ON t FROM member CASCADE'), qr/40001/, 'the grant option is revoked');
like(overtaken('owner', 'REVOKE SELECT ON u FROM guest', $n2, 'GRANT SELECT (a) ON u TO guest'), qr/40001/, 'the grantee gets a privilege on a column');
is(overtaken('owner', 'GRANT SELECT ON u TO team', $n2, 'GRANT SELECT ON t TO team'), '', 'a GRANT on another table is no conflict');
$n1->sql('GRANT SELECT ON u TO member WITH GRANT OPTION');
is(overtaken('owner', 'GRANT INSERT ON u TO guest; REVOKE SELECT ON u FROM team', $n2, 'GRANT INSERT ON t TO team'), '', "nor is another role's grant option");
privileges_are_equal();

$_->sql('GRANT team TO member; GRANT CREATE ON SCHEMA public TO team') for $c->nodes;
like(overtaken('member', 'CREATE TABLE v (a int) USING paxos', $n1, 'REVOKE team FROM member'), qr/40001/, 'a local membership is revoked');
$n1->sql('GRANT team TO member; CREATE TABLE audit (a int); GRANT INSERT ON audit TO member');
like(
	overtaken('member', 'SET paxos.local_writes = allow; INSERT INTO audit VALUES (1); CREATE TABLE v (a int) USING paxos', $n1, 'REVOKE team FROM member'),
	qr/40001/, 'also if the transaction has written a local table');
$n1->sql('DROP TABLE audit');
$n2->sql('REVOKE team FROM member');

$locks = 'cluster';
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE SCHEMA s; GRANT ALL ON SCHEMA s TO team; GRANT team TO owner';
$n1->sql('CREATE TABLE s.t (a int)', user => 'owner');
for my $node ($n1, $n2)
{
	for my $ddl ('GRANT SELECT ON s.t TO guest', 'CREATE TABLE s.u (a int)')
	{
		like(overtaken('owner', $ddl, $node, 'REVOKE team FROM owner'), qr/40001/, 'the privilege on the schema is lost on node ' . $node->id);
		$n1->sql('GRANT team TO owner');
	}
}
is(overtaken('owner', 'CREATE TABLE s.u (a int)', $n2, 'GRANT team TO guest; GRANT member TO owner'), '', 'other memberships are no conflict');

$n1->sql('REVOKE member FROM owner; GRANT team TO member; GRANT SELECT ON t TO team, member WITH GRANT OPTION');
$n1->sql('GRANT SELECT ON t TO guest', user => 'member');
like(overtaken('owner', 'REVOKE SELECT ON t FROM member CASCADE', $n2, 'REVOKE team FROM member'), qr/40001/, 'the reach of CASCADE changes');
privileges_are_equal();

is(overtaken('postgres', 'SET ROLE owner; CREATE TABLE s.v (a int); RESET ROLE; REVOKE team FROM owner', $n2, 'CREATE TABLE w (a int)'),
	'', 'a transaction can itself revoke the membership, whatever other DDL commits');
privileges_are_equal();

done_testing();
