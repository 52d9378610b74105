# With one free worker slot, a role that always has new rows to sweep must not keep another role's from being retried
# (keeper/sweep.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_worker_processes = 5\nmax_logical_replication_workers = 0\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
$n->sql('GRANT INSERT, REFERENCES ON paxos.session TO alice, bob');
my %trigger = (alice => q{RAISE 'not now'}, bob => 'PERFORM pg_sleep(0.5); RETURN NULL');
for my $role (keys %trigger)
{
	$n->sql($_, user => $role)
	  for "CREATE TABLE $role (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos",
	  "CREATE FUNCTION $role() RETURNS trigger LANGUAGE plpgsql AS \$\$BEGIN $trigger{$role}; END\$\$",
	  "CREATE TRIGGER t AFTER DELETE ON $role EXECUTE FUNCTION $role()";
}

sub end_lease
{
	my ($role, $id) = @_;
	$n->sql($_, user => $role)
	  for "SELECT paxos_session_open('1h', session => $id)", "INSERT INTO $role VALUES ($id)", "SELECT paxos_session_close($id)";
	return;
}

end_lease('alice', 1);
PaxosCluster::poll('the first attempt fails', sub { $n->log_since(0) =~ /role "alice": not now/ });
$n->sql('DROP TRIGGER t ON alice', user => 'alice');

my $id = 1;
ok( PaxosCluster::poll('the retry', sub { end_lease('bob', ++$id); $n->sql('SELECT count(*) FROM alice') == 0 }),
	'a failed deletion is retried while another role keeps the slot busy');
done_testing;
