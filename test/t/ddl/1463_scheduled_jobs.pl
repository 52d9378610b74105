# The jobs of pg_cron and the maintenance of pg_partman run once in the cluster, and go on after a node has failed.
# Takes long: pg_cron starts jobs at full minutes.
# Needs other extensions.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $libraries = qx('$PaxosCluster::BINDIR/pg_config' --pkglibdir) =~ s/\n//r;
plan skip_all => 'pg_cron or pg_partman is not installed' if grep { !-e "$libraries/$_.so" } qw(pg_cron pg_partman_bgw);

my $c = PaxosCluster->new(nodes => 3, conf => <<'CONF');
shared_preload_libraries = 'paxos_ext, pg_cron, pg_partman_bgw'
max_worker_processes = 16
cron.use_background_workers = on
pg_partman_bgw.interval = 1
CONF
$c->await_followers;
my $leader = $c->await_leader;
my ($follower, $other) = grep { $_ != $leader } $c->nodes;
$follower->sql('SELECT paxos_replicate_database()');
like($follower->try('CREATE EXTENSION pg_cron')->{err}, qr/\A\z/, 'pg_cron needs no setup');
$follower->sql(<<'SQL');
CREATE ROLE app LOGIN;
GRANT USAGE ON SCHEMA cron TO app;
CREATE TABLE run (job text, minute timestamptz DEFAULT date_trunc('minute', now()), port text DEFAULT current_setting('port'));
SELECT cron.schedule('count', '* * * * *', $$INSERT INTO run VALUES ('count')$$);
SELECT cron.schedule('doomed', '* * * * *', $$INSERT INTO run VALUES ('doomed')$$);

CREATE SCHEMA partman;
CREATE EXTENSION pg_partman SCHEMA partman;
CREATE TABLE event (id int PRIMARY KEY) PARTITION BY RANGE (id);
SELECT partman.create_parent('public.event', 'id', 'native', '10', p_premake => 2);
CREATE FUNCTION note_maintenance() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO public.run VALUES ('partman'); END$$;
CREATE EVENT TRIGGER maintenance ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION note_maintenance();
SQL

# It joins with the jobs, and does not run them either.
$other = $c->add_newcomer('four', cut => -1);
$leader = $c->await_leader;

# Not earlier: where the extension is missing, the worker can end so soon that its master gives up for ten minutes.
for my $n ($c->nodes)
{
	$n->conf(q{pg_partman_bgw.dbname = 'postgres'});
	$n->reload;
}

my $id = $other->sql(q{SET ROLE app; SELECT cron.schedule('mine', '0 0 1 1 *', 'SELECT')});
$other->fails('SET ROLE app; SELECT cron.unschedule(1)', '42501', qr/permission denied for table job/, "a role cannot unschedule another's job");
$other->fails(q{SET ROLE app; SELECT cron.unschedule('count')}, 'XX000', qr/could not find valid entry for job 'count'/, '... or find it by name');
$follower->sql("SET ROLE app; SELECT cron.unschedule($id)");
is($c->same_everywhere(q{SELECT string_agg(jobname, ' ' ORDER BY jobid) FROM cron.job}, 'all nodes have the jobs'), 'count doomed', '... but for the unscheduled one');

# Each row makes the next maintenance add a partition.
sub maintains
{
	my ($node, @ids) = @_;
	for my $row (@ids)
	{
		$node->sql("INSERT INTO event VALUES ($row)");
		$node->poll_sql("SELECT to_regclass('event_p' || $row + 20) IS NOT NULL");
	}
	return $node->sql(q{WITH gone AS (DELETE FROM run WHERE job = 'partman' RETURNING port) SELECT DISTINCT port FROM gone});
}

# The runs of the next full minute, after every launcher has had five seconds to start them.
sub runs_of_a_minute
{
	my ($node) = @_;
	my $minute = $node->sql(q{SELECT date_trunc('minute', now() + interval '63 s')});
	$node->poll_sql("SELECT count(*) > 0 AND now() > '$minute'::timestamptz + interval '5 s' FROM run WHERE job = 'count' AND minute = '$minute'", 't', 150);
	return $node->sql("SELECT string_agg(job || ' ' || port, ', ' ORDER BY job) FROM run WHERE minute = '$minute' AND job <> 'partman'");
}

is(runs_of_a_minute($other), "count $leader->{port}, doomed $leader->{port}", 'each job runs once, on the leader');
is(maintains($other, 10, 20, 30, 40, 50), $leader->{port}, 'so does the maintenance of partitions');

is($other->sql('SELECT last_value >= (SELECT max(runid) FROM cron.job_run_details) AND is_called FROM cron.runid_seq'), 't', 'a dump finds the sequence past the runs');

# A run that lasts until its node fails.
my $status = 'SELECT status FROM cron.job_run_details WHERE runid = 0';
$leader->sql(q{INSERT INTO cron.job_run_details (runid, status) VALUES (0, 'running')});
($follower) = grep { $_ != $leader } $c->nodes;
my $offset = $follower->log_size;
$follower->restart;
PaxosCluster::poll('its launcher has started', sub { $follower->log_since($offset) =~ /pg_cron scheduler started/ });
is($leader->sql($status), 'running', 'the restart of a follower fails no job');

$leader->kill9;
$leader = $c->await_leader;
$leader->poll_sql($status, 'failed');
pass('the next leader marks the runs of a failed one');
$leader->sql('DELETE FROM cron.job_run_details WHERE runid = 0');
($follower) = grep { $_ != $leader } $c->alive;
is(maintains($follower, 60, 70, 80), $leader->{port}, 'maintenance goes on after the leader has failed');
$follower->sql(q{SELECT cron.unschedule('doomed')});
is(runs_of_a_minute($follower), "count $leader->{port}", 'so do the jobs, apart from one that was unscheduled through another node');
is($c->same_everywhere(q{SELECT DISTINCT status FROM cron.job_run_details}, 'all nodes have their results'), 'succeeded', '... which are successes');

done_testing();
