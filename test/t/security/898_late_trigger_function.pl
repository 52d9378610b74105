# The command of a trigger says who must own its function.  The apply worker does not give that role a function which
# somebody creates just after the worker has missed it.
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

# The event trigger only widens a window, which opens again with each attempt of a worker that is stuck.
$n2->held_back(
	sub {
		$n1->sql('CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit()', %app);
		$n2->sql(<<'END');
DROP FUNCTION audit();
CREATE TABLE audit ();
CREATE FUNCTION nap() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); INSERT INTO public.audit DEFAULT VALUES; END';
CREATE EVENT TRIGGER nap ON ddl_command_start WHEN TAG IN ('ALTER FUNCTION') EXECUTE FUNCTION nap();
ALTER EVENT TRIGGER nap ENABLE REPLICA;
END
	});
$n2->poll_sql(<<'END');
SELECT stuck OR EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND wait_event = 'PgSleep') FROM paxos.status
END
$n2->sql($CREATE, %app);
$n2->poll_sql(q{SELECT stuck_why ~ 'belongs to role' OR EXISTS (SELECT FROM pg_trigger WHERE tgname = 'g') FROM paxos.status});
is($n2->sql(q{SELECT proowner::regrole FROM pg_proc WHERE proname = 'audit'}), 'app', 'the function does not pass to a superuser');

$n2->sql("DROP FUNCTION audit(); $CREATE");
$c->await_equal;

done_testing;
