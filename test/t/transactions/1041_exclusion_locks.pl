# Under an exclusion constraint, transactions on different nodes wait for each other only if they agree in the
# columns that are compared with =.
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;
$near->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE EXTENSION btree_gist', q{CREATE TYPE wing AS ENUM ('east', 'west')},
  'CREATE DOMAIN code AS varchar(9)';
$c->await_equal;
my ($one, $two) = map { session_on($_) } $near, $far;

sub book { my ($id, $room) = @_; return "INSERT INTO booking VALUES ($id, '$room', '[1,5)')"; }

# Returns the answer to a statement that must not wait.
sub at_once { my ($session, $sql) = @_; return $session->query("SET LOCAL lock_timeout = '10s'; $sql"); }

# The type and the constraint; a room, one that conflicts with it, and one that does not.
for my $case (
	[ 'numeric', 'gist (during WITH &&, room WITH =)', '1.0', '1.00', 2 ],
	[ 'wing', 'gist (room WITH =, during WITH &&)', qw(east east west) ],
	[ 'code', 'hash (room WITH =)', qw(a a b) ],
	[ 'text', 'gist (lower(room) WITH =, id WITH <>) WHERE (id > 0)', qw(a A b) ],
	[ 'interval', 'gist (room WITH =, during WITH &&)', '1 day', '24 h', '1 h' ],
	[ 'cidr', 'gist (room gist_inet_ops WITH =, during WITH &&)', qw(10/8 10.0.0.0/8 11/8) ],
	[ 'daterange', 'gist (room WITH =, during WITH &&)', '[2030-01-01,2030-01-01]', '[2030-01-01,2030-01-02)', 'empty' ],
	[ 'int', q{gist (int4range(room, room, '[]') WITH =, during WITH &&)}, 1, 1, 2 ],
	[ 'int', 'gist (room WITH =, during WITH &&)', 1, 1, 2 ])
{
	my ($type, $constraint, $room, $same, $other) = @$case;
	$near->sql("DROP TABLE IF EXISTS booking; CREATE TABLE booking (id int PRIMARY KEY, room $type, during int4range, EXCLUDE USING $constraint)");
	$c->await_equal;
	$_->query('BEGIN') for $one, $two;
	is(at_once($one, book(1, $room)) . at_once($two, book(2, $other)) . $two->end, '', "$type: another room does not wait");
	blocks($two, book(3, $same));
	is($one->end, '', "$type: the first booking commits");
	like($two->answer, qr/23P01/, "$type: the same room waits, and finds the conflict");
}

$one->query(q{BEGIN; UPDATE booking SET during = '[6,9)' WHERE id = 1});
blocks($two, book(3, 1) . ' ON CONFLICT DO NOTHING RETURNING id');
is($one->end . $two->answer, 3, 'DO NOTHING waits for a booking that is being moved');

# In certification all rooms share a key, so the second set loses and is proposed again.
my $id = 10;
for my $level ('READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE')
{
	$c->await_equal;
	for my $session ($one, $two)
	{
		$id++;
		$session->query("BEGIN ISOLATION LEVEL $level; SELECT FROM booking WHERE id = 1");
		at_once($session, book($id, $id));
	}
	my $said = $far->held_back(sub {
		my $answer = $one->end;
		$two->ask('COMMIT');
		$far->poll_sql("SELECT query ~ 'COMMIT' AND wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $two->{pid}");
		return $answer;
	});
	is($said . $two->answer, '', "$level: two rooms commit at the same time");
}
is($c->same_everywhere('SELECT count(*) FROM booking', 'the bookings'), 9, 'are all there');
done_testing;
