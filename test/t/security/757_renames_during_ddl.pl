# The owner of schemas gains nothing by exchanging their names while we execute SQL with another role's privileges.
#
# Fails without each of these:
#	a name that is looked up stays (paxos_ddl_schema_here) ("the apply worker")
#	a name that is generated stays (paxos_schema_name) ("the sweeper")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $DEFINER = q{RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};

sub swap
{
	my ($x, $y) = @_;
	return "BEGIN; SET LOCAL lock_timeout = 100; ALTER SCHEMA $x RENAME TO aside; ALTER SCHEMA $y RENAME TO $x; ALTER SCHEMA aside RENAME TO $y";
}

$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app') for $n1, $n2;
$_->sql(join(';', map {"CREATE SCHEMA $_"} qw(a1 b1 a2 b2 a3 b3)), %app) for $n1, $n2;
$n1->sql("CREATE TABLE t (id int PRIMARY KEY) USING paxos; CREATE FUNCTION a1.f1() $DEFINER", %app);
$n2->sql("CREATE FUNCTION b1.f1() $DEFINER; CREATE FUNCTION b2.f2() $DEFINER", %app);

# These sessions must not wait for the apply worker.
local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

# The uncommitted rename holds the apply worker between CREATE FUNCTION and ALTER FUNCTION ... OWNER.
for my $case ([ 1, 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION a1.f1()' ],
	[ 2, "SET paxos.ddl = 'all'; CREATE FUNCTION a2.f2() $DEFINER" ])
{
	my ($i, $sql) = @$case;
	my $owner = $n2->session(%app);

	$n2->held_back(sub { $n1->sql($sql, %app); $owner->query(swap("a$i", "b$i")) });
	$n2->poll_sql(<<"END");
SELECT count(*) = 2 OR EXISTS (SELECT FROM pg_stat_activity JOIN pg_locks USING (pid)
	WHERE backend_type = 'paxos learner' AND waitstart < clock_timestamp() - interval '200 ms') FROM pg_proc WHERE proname = 'f$i'
END
	$owner->end;
	$owner->close;
	$c->await_equal;
	is($n2->sql("SELECT string_agg(proowner::regrole::text, ' ') FROM pg_proc WHERE proname = 'f$i'"),
		'app app', "the apply worker leaves no function to a superuser: " . substr($sql, 0, 40));
}

# The lock only widens a window: the sweeper has generated the name of the table, and waits when it looks that up.
$n1->sql('CREATE TABLE a3.t (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
$n1->sql(<<'END', %app);
CREATE TABLE b3.t (s bigint);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'ran as %', current_user; RETURN NULL; END$$;
CREATE TRIGGER note BEFORE DELETE ON b3.t EXECUTE FUNCTION note();
END
my ($holder, $owner) = ($n1->session, $n1->session);    # the schema holds a consensus table
my $lease = $n1->sql(q{SELECT paxos_session_open('1h')});
$n1->sql("INSERT INTO a3.t VALUES (1, $lease)");
$holder->query('BEGIN; LOCK a3.t IN SHARE MODE');
$n1->sql("SELECT paxos_session_close($lease)");
$n1->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos sweeper' AND wait_event_type = 'Lock'}, 1);
$owner->query(swap('a3', 'b3'));
$owner->end;
$holder->query('ROLLBACK');
$n1->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $lease", 0);
is(join(', ', $n1->log_since(0) =~ /LOG: +(ran as.*)/g), '', "the sweeper fires no trigger of another role's table");

done_testing;
