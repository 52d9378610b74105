# A local user does not keep a dropped function through a rejoin (src/admin/leave.c).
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
  q{CREATE FUNCTION s.revoked() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'};
$c->await_equal;

sub remove
{
	$n1->sql(q{SELECT paxos_remove_member('node3')});
	$n3->poll_sql(q{SELECT state = 'removed' FROM paxos.status});
	return;
}

remove();
my %sessions = map { $_ => $n3->session(user => 'app') } qw(dropped revoked);
is($sessions{$_}->query("CREATE TEMP VIEW v AS SELECT s.$_()"), '', "a view uses $_()") for sort keys %sessions;
$n1->sql('DROP FUNCTION s.dropped; REVOKE ALL ON FUNCTION s.revoked FROM PUBLIC');
my $from = $n3->log_size;
my $rejoin = $n3->start_sql(q{CALL paxos_rejoin('} . $n3->member_conninfo . q{')});
PaxosCluster::poll('the snapshot names the user', sub { $n3->log_since($from) =~ /uses function s.dropped/ });
$sessions{dropped}->close;
ok($n3->finish_sql($rejoin)->{ok}, 'the node rejoins');
$n3->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
$c->await_equal;
is($n3->try('SELECT s.dropped()', user => 'app')->{sqlstate}, '42883', 'the dropped function is gone');
like($sessions{revoked}->query('TABLE v'), qr/42501/, 'the other has the privileges of the cluster');

remove();
like($n3->try('SELECT paxos_leave_cluster()')->{err}, qr/WARNING.*s.revoked\(\) stays/, 'a node that leaves warns of it');
is($n3->sql('SELECT count(*) FROM paxos.objects'), 0, 'and keeps it as a local one');
$sessions{revoked}->close;

done_testing;
