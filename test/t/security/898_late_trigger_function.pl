# Another role's trigger does not bring back a SECURITY DEFINER function that a node's administrator has dropped
# (PAXOS_OPTION_MUST_EXIST in src/features/ddl/apply/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $CREATE = q{CREATE FUNCTION audit() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};

$_->sql('CREATE ROLE app LOGIN; GRANT ALL ON SCHEMA public TO app') for $n1, $n2;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos', %app);
$_->sql($CREATE) for $n1, $n2;
$c->await_equal;

$n2->held_back(
	sub {
		$n1->sql('CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit()', %app);
		$n2->sql('DROP FUNCTION audit()');
	});
$n2->poll_sql(q{SELECT stuck OR EXISTS (SELECT FROM pg_trigger WHERE tgname = 'g') FROM paxos.status});
like($n2->sql('SELECT stuck_why FROM paxos.status'), qr/function public\.audit\(\) does not exist on this node/, 'the node waits for the function');

$n2->sql($CREATE);
$c->await_equal;

done_testing;
