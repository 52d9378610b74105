# A local user cannot go on calling a dropped function after a rejoin (src/entry/admin/leave.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, undef, $n3) = $c->nodes;
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA s; GRANT USAGE ON SCHEMA s TO app',
  q{CREATE FUNCTION s.dropped() RETURNS bool LANGUAGE internal AS 'pg_reload_conf'},
  q{CREATE TYPE s.e AS ENUM ('a'); CREATE SEQUENCE s.q}, q{CREATE FUNCTION s.kept(s.e) RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'};
$c->await_equal;

sub remove
{
	$n1->sql(q{SELECT paxos_remove_member('node3')});
	$n3->poll_sql(q{SELECT state = 'removed' FROM paxos.status});
	return;
}

my $session = $n3->session(user => 'app');
is($session->query(q{CREATE TEMP VIEW f AS SELECT s.dropped(), s.kept('a'); CREATE TEMP VIEW q AS SELECT nextval('s.q')}), '', 'local users');
remove();
$n1->sql('DROP FUNCTION s.dropped');
like($n3->try(q{CALL paxos_rejoin('} . $n3->member_conninfo . q{')})->{err}, qr/WARNING.*s.dropped\(\) stays/, 'the node warns of what stays');
$n3->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
$c->await_equal;
like($session->query('SELECT s.dropped()'), qr/42501/, 'the dropped function cannot be called');
is($session->query(q{SELECT s.kept('a')}), 1, 'the other has the privileges of the cluster');

remove();
like($n3->try('SELECT paxos_leave_cluster()')->{err}, qr/WARNING.*s.kept\(s.e\) stays/, 'a node that leaves warns, too');
$n3->sql('ALTER DATABASE postgres RESET paxos.closed');
is($session->query(q{SELECT s.kept('a')}), 1, 'and keeps the privileges');
$session->close;

done_testing;
