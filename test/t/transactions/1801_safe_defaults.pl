# With default settings, tables made USING paxos give the results of one server, also on a node that lags.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# DDL waits that long for the late node, whose statements then wait twice as long.
my $c = PaxosCluster->new(conf => "paxos.election_timeout = 2s\n");
my $leader = $c->await_followers;
my ($late, $third) = grep { $_ != $leader } $c->nodes;
$_->sql('CREATE ROLE clerk LOGIN') for $c->nodes;
$leader->sql(<<'SQL');
CREATE TABLE member (id serial PRIMARY KEY, login text, locked bool DEFAULT false) USING paxos;
GRANT SELECT ON member TO clerk;
CREATE TABLE job (id int PRIMARY KEY, done_by text) USING paxos;
INSERT INTO job VALUES (1), (2);
SQL

# The result of a statement that begins on the late node after a change has been acknowledged, and before it is applied there.
sub after_change
{
	my ($change, $statement, $user) = @_;
	my $session = $late->session(user => $user);
	my $observer = $late->session;
	$observer->query('SET paxos.read_consistency = local');
	$late->held_back(
		sub {
			$leader->sql($change);
			$session->ask($statement);
			PaxosCluster::poll(
				'the statement waits or has ended',
				sub {
					$session->answered
					  || $observer->query("SELECT wait_event_type IN ('Extension', 'Lock') FROM pg_stat_get_activity($session->{pid})") eq 't';
				});
		});
	return $session->answer;
}

is(after_change(q{INSERT INTO member (login) VALUES ('ada')}, 'SELECT count(*) FROM member'), 1, 'a query sees the new row');
is(after_change(q{INSERT INTO member (login) VALUES ('eve')}, q{UPDATE member SET locked = true WHERE login = 'eve' RETURNING id}),
	2, 'an UPDATE changes it');
is(after_change('DELETE FROM member WHERE id = 1', 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM member; COMMIT'),
	1, 'the snapshot of a transaction is new');
like(after_change('REVOKE SELECT ON member FROM clerk', 'SELECT login FROM member', 'clerk'), qr/ERROR: {2}42501/, 'a REVOKE holds');
is(after_change('CREATE TABLE fresh (id int) USING paxos', q{SELECT to_regclass('fresh')}), 'fresh', 'a new table exists');
is(join(' ', map { $_->sql('INSERT INTO member DEFAULT VALUES RETURNING id') } $late, $third, $leader), '3 4 5', 'ids count 1, 2, 3');

my $take = 'BEGIN; SELECT id FROM job WHERE done_by IS NULL ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED';
my @workers = map { $_->session } $late, $third;
is(join(' ', map { $_->query($take) } @workers), '1 2', 'workers on two nodes get different jobs');
$leader->fails('BEGIN; LOCK job NOWAIT', '55P03', qr/could not obtain lock/, 'LOCK TABLE meets their locks');
is($workers[ $_ - 1 ]->query("UPDATE job SET done_by = 'worker $_' WHERE id = $_; COMMIT"), '', "worker $_ commits") for 1, 2;

my $listener = $third->session;
$listener->query('LISTEN work');
$late->sql('NOTIFY work');
ok(PaxosCluster::poll('a notification', sub { $listener->query('SELECT') =~ /notification "work"/ }), 'NOTIFY alone reaches other nodes');

done_testing();
