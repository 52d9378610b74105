# Airflow 3 with a scheduler on each node of a replicated database.  The schedulers share the work by
# FOR UPDATE SKIP LOCKED and advisory locks, and exit at an error that they do not expect.  They catch up
# on a daily schedule: each day must get one run, whose tasks end in order.  The tasks are empty, so
# that no worker and no API server is needed.
#
# Debian has no package of Airflow.  The test runs if the program is in PATH, as after:
#	micromamba create -p DIRECTORY -c conda-forge apache-airflow psycopg2 asyncpg 'sqlalchemy<2.1'
use strict;
use warnings;
use FindBin;
use lib $FindBin::Bin;
use Application qw(cluster serve in_three_rounds succeeds);
use PaxosCluster;
use POSIX qw(WNOHANG);
use Program qw(spew start);
use Test::More;

plan skip_all => 'Airflow is not installed' if !grep { -x "$_/airflow" } split /:/, $ENV{PATH};

my $DAYS = 20;    # in each round
my $c = cluster();
my $first = $c->node(1);
local %ENV = (
	%ENV,
	AIRFLOW_HOME => $c->{dir},
	AIRFLOW__CORE__EXECUTOR => 'LocalExecutor',
	AIRFLOW__CORE__PARALLELISM => 1,
	AIRFLOW__CORE__EXECUTION_API_SERVER_URL => 'http://127.0.0.1:' . PaxosCluster::free_port() . '/execution/',
	AIRFLOW__CORE__LOAD_EXAMPLES => 'False',
	AIRFLOW__CORE__HOSTNAME_CALLABLE => 'socket.gethostname',
	AIRFLOW__USAGE_DATA_COLLECTION__ENABLED => 'False',
	SCARF_ANALYTICS => 'false');

mkdir "$c->{dir}/dags" or die "dags: $!\n";
spew($c, 'dags/chain.py', <<"END");
from datetime import datetime
from airflow.providers.standard.operators.empty import EmptyOperator
from airflow.sdk import DAG

for n in 1, 2, 3:
    with DAG(f"round{n}", schedule="\@daily", start_date=datetime(2024, 1, 1), end_date=datetime(2024, 1, $DAYS), catchup=True):
        EmptyOperator(task_id="a") >> EmptyOperator(task_id="b")
END

sub on
{
	my ($node, @command) = @_;
	return ($node, 'env', "AIRFLOW__DATABASE__SQL_ALCHEMY_CONN=postgresql+psycopg2://app\@127.0.0.1:$node->{port}/app", @command);
}

succeeds('it creates its tables', start(on($first, qw(airflow db migrate))));
succeeds('... and reads the workflows', start(on($c->node(2), qw(airflow dags reserialize))));

my $rounds = 0;
in_three_rounds($c, sub { $c->await_leader }, sub {
	my ($round, @nodes) = @_;
	my $db = $nodes[0];

	# A scheduler exits when it loses its database, and its service manager starts it again.
	kill 'KILL', -delete $_->{scheduler} for grep { !$_->{running} } $c->nodes;
	$_->{scheduler} //= serve(on($_, qw(airflow scheduler --skip-serve-logs))) for @nodes;
	$db->poll_sql("SELECT count(*) FROM job WHERE job_type = 'SchedulerJob'", $rounds < 2 ? 3 : 4);

	my $dag = 'round' . ++$rounds;
	succeeds("$round: a workflow is switched on", start(on($db, qw(airflow dags unpause), $dag)));
	$db->poll_sql("SELECT count(*) >= $DAYS FROM dag_run WHERE dag_id = '$dag' AND state IN ('success', 'failed')");
	is($db->sql("SELECT extract(day FROM logical_date) FROM dag_run WHERE dag_id = '$dag' ORDER BY id"), join("\n", 1 .. $DAYS),
		"$round: each day has one run, in order");
	is($db->sql("SELECT count(*) FROM task_instance a JOIN task_instance b USING (dag_id, run_id)
		WHERE dag_id = '$dag' AND a.task_id = 'a' AND b.task_id = 'b' AND a.end_date <= b.start_date"), $DAYS, "$round: ... and so have its tasks run");
	is(join(' ', map { $_->id } grep { waitpid($_->{scheduler}, WNOHANG) != 0 } @nodes), '', "$round: no scheduler has exited");
});

is($c->same_everywhere("SELECT count(*) FROM dag_run WHERE state = 'success'", 'the nodes are equal'), 3 * $DAYS, 'every run has succeeded');

done_testing();
