# DDL and TRUNCATE ... RESTART IDENTITY wait for transactions on other nodes that have locked the sequence of a
# column, but not its table.
#
# Fails if they do not lock the sequence on all nodes (table_locks/ddl_locks.c, table_locks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
$c->await_followers;
my ($near, $far) = $c->nodes;
$near->sql('SELECT paxos_replicate_database()');
my ($ddl, $user) = ($near->session, $far->session);
$ddl->query('SET client_min_messages = warning');

my $read = 'SELECT FROM t_n_seq';
my $draw = q{SELECT FROM nextval('t_n_seq')};

# PostgreSQL keeps its lock on the sequence after the rollback.
my $undone = 'SAVEPOINT s; TRUNCATE t RESTART IDENTITY; ROLLBACK TO s';

for my $case (
	[ 'ordered', $read, 'TRUNCATE t RESTART IDENTITY', 'waits' ],
	[ 'ordered', $read, 'BEGIN; ALTER TABLE t DROP n; COMMIT', 'waits' ],
	[ 'ordered', $read, 'DROP SEQUENCE t_n_seq CASCADE', 'waits' ],
	[ 'ordered', $read, 'DROP TABLE t', 'waits' ],
	[ 'ordered', $read, 'TRUNCATE t', 'does not wait' ],
	[ 'ordered', $read, 'ALTER SEQUENCE t_n_seq RESTART 7', 'waits' ],
	[ 'ordered', $undone, 'ALTER SEQUENCE t_n_seq CACHE 2', 'waits' ],
	[ 'interleaved', $draw, 'ALTER SEQUENCE t_n_seq CACHE 2', 'waits' ],
	[ 'interleaved', $draw, q{SELECT FROM paxos_set_sequence_mode('t_n_seq', 'ordered')}, 'waits' ])
{
	my ($mode, $use, $statement, $expected) = @$case;
	$near->sql("SET paxos.sequences = $mode; DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, n serial)");

	my $errors = $user->query("BEGIN; $use");
	$ddl->ask($statement);
	PaxosCluster::poll('a wait or an answer', sub {
		$ddl->answered
		  || $far->sql(q{SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid)}
			  . q{ WHERE NOT granted AND application_name = 'paxos_ext lock'});
	});
	my $behavior = $ddl->answered ? 'does not wait' : 'waits';
	$far->sql('SELECT paxos_barrier()');
	$errors .= $user->end . $ddl->answer;
	is($behavior . $errors, $expected, "$mode: after $use, $statement $expected");
}

# A node that lags must still advance an interleaved sequence past the rows that precede the DDL.
$near->sql('DROP TABLE t; SET paxos.sequences = interleaved; CREATE TABLE t (id int PRIMARY KEY, n serial)');
$c->await_equal;
$far->held_back(sub {
	$ddl->query('SET paxos.row_locks = local; INSERT INTO t VALUES (1, 500); RESET paxos.row_locks');
	$ddl->ask('ALTER SEQUENCE t_n_seq CACHE 2');
	$far->poll_sql('SET paxos.read_consistency = local; '
		  . q{SELECT count(*) > 0 FROM pg_stat_activity a WHERE application_name = 'paxos_ext lock' AND (wait_event_type = 'Extension'}
		  . q{ OR EXISTS (SELECT FROM pg_locks WHERE pid = a.pid AND relation = 't_n_seq'::regclass))});
});
is($ddl->answer . $far->sql(q{SELECT nextval('t_n_seq') > 500}), 't', 'the sequence follows an explicit number');

done_testing;
