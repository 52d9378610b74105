# The name of a function includes those of its argument types.  Nobody gains a privilege if their schemas exchange
# names while the apply worker creates or replaces the function as a superuser.
#
# Fails without keep_names() in src/features/ddl/apply/object.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $DEFINER = 'RETURNS text SECURITY DEFINER RETURN';

$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app') for $n1, $n2;
$_->sql(join(';', map {"CREATE SCHEMA $_"} qw(a b c d)), %app) for $n1, $n2;
$n1->sql("CREATE TABLE $_.t (id int PRIMARY KEY) USING paxos", %app) for qw(a b c d);
$n1->sql(<<"END", %app);
SET paxos.ddl = 'all';
CREATE VIEW gate AS SELECT 1 AS one;
CREATE FUNCTION created(b.t) $DEFINER current_user;
CREATE FUNCTION replaced(c.t) $DEFINER '';
END
$c->await_equal;

# These sessions must not wait for the apply worker.
local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

sub swap_when_worker_waits
{
	my ($event, $x, $y) = @_;
	$n2->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND wait_event = '$event'", 1);
	$n2->try("BEGIN; SET LOCAL lock_timeout = 100; ALTER SCHEMA $x RENAME TO aside; ALTER SCHEMA $y RENAME TO $x;"
		  . " ALTER SCHEMA aside RENAME TO $y; COMMIT");
	return;
}

sub owners
{
	my ($name) = @_;
	return $n2->sql_after_barrier("SELECT string_agg(proowner::regrole::text, ' ') FROM pg_proc WHERE proname = '$name'");
}

# The lock holds the apply worker within CREATE FUNCTION, which ALTER FUNCTION ... OWNER follows.
my $holder = $n2->session(%app);
$n2->held_back(
	sub {
		$n1->sql("SET paxos.ddl = 'all'; CREATE FUNCTION created(a.t) $DEFINER (SELECT current_user FROM gate)", %app);
		$holder->query('BEGIN; SET LOCAL paxos.row_locks = local; LOCK gate');
	});
swap_when_worker_waits('relation', 'a', 'b');
$holder->query('ROLLBACK');
is(owners('created'), 'app app', 'a new function is created, and gets its owner');

# The event trigger only widens a window: the apply worker has compared the name, and is about to look it up again.
$n2->held_back(
	sub {
		$n1->sql("CREATE OR REPLACE FUNCTION replaced(c.t) $DEFINER current_user", %app);
		$n2->sql(<<'END');
CREATE TABLE audit ();
CREATE FUNCTION nap() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); INSERT INTO public.audit DEFAULT VALUES; END';
CREATE EVENT TRIGGER nap ON ddl_command_start EXECUTE FUNCTION nap();
ALTER EVENT TRIGGER nap ENABLE REPLICA;
END
	});
swap_when_worker_waits('PgSleep', 'c', 'd');
is(owners('replaced'), 'app', 'OR REPLACE creates no second function, which a superuser would own');
$c->await_equal;

done_testing;
