# On a node that does not grant the row locks, many rows share one round trip, and nobody can tell
# (src/features/row_locks/read_ahead.c, child_key.c).  test/sim/locks.c tests the protocol.
#
# Fails without each of these:
#	locks are kept ahead (paxos_keep_next_locks) ("round trips")
#	a row that is read ahead joins no queue (paxos_reading_ahead) ("the newest versions")
#	an error of the source is held back (fill_or_hold_error) ("the first error"), unless it is nested ("interrupted")
#	the constraints of domains count as calls (domain_forbids) ("sees the earlier rows")
#	numbers are not drawn early if that can be seen (draws_unseen) ("currval")
#	the key of a child is locked although nobody waits (paxos_row_locks_request_unawaited) ("the same line")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '4s'\npaxos.lag_timeout = 0\ndeadlock_timeout = '200ms'\n");
$c->node(1)->sql('SELECT paxos_replicate_database()');
$c->await_followers->sql(<<'SQL');
SET paxos.sequences = interleaved;
CREATE TABLE item (id int PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE TABLE event (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), at timestamptz DEFAULT now(), n int);
CREATE TABLE person (id serial PRIMARY KEY, email text NOT NULL, changed timestamptz);
CREATE UNIQUE INDEX ON person (lower(email));
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.changed = clock_timestamp(); RETURN NEW; END';
CREATE TRIGGER touch BEFORE UPDATE ON person FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TABLE split (id int PRIMARY KEY, n int) PARTITION BY HASH (id);
CREATE TABLE split_0 PARTITION OF split FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE split_1 (n int, id int PRIMARY KEY);
ALTER TABLE split ATTACH PARTITION split_1 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE keyless (id int, n int);
CREATE TABLE ratio (n int CHECK (n <> 0));
CREATE UNIQUE INDEX ON ratio ((1000 / n));
CREATE TABLE orders (id int PRIMARY KEY);
CREATE TABLE line (orders int REFERENCES orders, number int, PRIMARY KEY (orders, number));
CREATE TABLE loose (orders int REFERENCES orders DEFERRABLE, number int, PRIMARY KEY (orders, number));
CREATE FUNCTION is_item(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN EXISTS (SELECT FROM item WHERE id = $1); END';
CREATE DOMAIN item_id AS int CHECK (is_item(VALUE));
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE FUNCTION divides(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 12 % $1 = 0; END';
CREATE DOMAIN divisor AS int CHECK (divides(VALUE));
CREATE TYPE fraction AS (below divisor);
INSERT INTO item (id) SELECT generate_series(1, 3000);
INSERT INTO person (email) SELECT 'old' || i FROM generate_series(1, 100) i;
INSERT INTO split SELECT generate_series(1, 100);
INSERT INTO keyless SELECT generate_series(1, 100);
INSERT INTO orders VALUES (0);
ANALYZE;
SQL
$c->await_equal;
my %on = map { $_ => session_on($_) } $c->nodes;

sub manager { return PaxosCluster::poll('a node grants locks', sub { $on{ $c->node(1) }->query('SELECT paxos.row_lock_manager()') }); }

# A session on each node, with the manager's last.  The manager moves to a busy node.
sub sessions
{
	my $manager = $c->node(manager());
	return @on{ (grep { $_ != $manager } $c->nodes), $manager };
}

# Runs the statements away from the manager, and rolls them back.  Returns their output, and how often they have waited for it.
sub far
{
	my ($sql) = @_;
	my $output = PaxosCluster::poll('the manager stays', sub {
		my ($session, undef, $manager) = sessions();
		my $said = $session->query("BEGIN; SET LOCAL client_min_messages = debug1; $sql");
		$session->query('ROLLBACK');
		return manager() == $manager->{on}->id && "$said\n";
	});
	my $waits = () = $output =~ /waiting for the row lock manager/g;
	return (join("\n", grep { !/^(?:\S+ )?(?:DEBUG|LOCATION):/ } split /\n/, $output), $waits);
}

my $values = join ', ', map { "($_)" } 5001 .. 5100;
for (
	[ 1, 100, 'INSERT INTO event (n) SELECT generate_series(1, 100)' ],
	[ 1, 100, "INSERT INTO item VALUES $values" ],
	[ 1, 100, 'INSERT INTO item SELECT i::positive FROM generate_series(5001, 5100) i' ],
	[ 1, 100, 'UPDATE item SET n = n + 1 WHERE id <= 100' ],
	[ 1, 100, 'DELETE FROM item WHERE id BETWEEN 101 AND 200' ],
	[ 1, 100, 'UPDATE item SET n = 1, id = -id WHERE id BETWEEN 201 AND 300' ],
	[ 1, 100, 'UPDATE item SET n = i FROM generate_series(301, 400) i WHERE id = i' ],
	[ 8, 2000, 'UPDATE item SET n = 1 WHERE id > 1000' ],
	[ 2, 100, 'INSERT INTO item SELECT generate_series(2951, 3050) ON CONFLICT (id) DO UPDATE SET n = 1' ],
	[ 1, 50, 'INSERT INTO item SELECT generate_series(-49, 50) ON CONFLICT DO NOTHING' ],
	[ 2, 100, q{INSERT INTO person (email) SELECT 'New' || i FROM generate_series(1, 100) i} ],
	[ 1, 100, 'UPDATE person SET changed = now()' ],
	[ 2, 100, 'INSERT INTO split SELECT i, -i FROM generate_series(101, 200) i' ],
	[ 2, 100, 'UPDATE split SET n = 1, id = id + 0' ],
	[ 1, 100, 'DELETE FROM keyless' ])
{
	my ($most, $rows, $sql) = @$_;
	my ($output, $waits) = far("$sql;\n\\echo :ROW_COUNT\nSELECT");
	ok($output =~ /\A$rows\s*\z/ && $waits <= $most, 'round trips: ' . substr $sql, 0, 70) or diag "$waits waits: $output";
}
my ($output, $waits) = far('WITH gone AS (DELETE FROM item WHERE id BETWEEN 401 AND 500 RETURNING id) SELECT sum(id) FROM gone');
is("$output $waits", '45050 1', 'round trips: in WITH');
($output, $waits) = far('UPDATE item SET n = i * 2 FROM generate_series(501, 503) i WHERE id = i RETURNING id, n, i');
is(join(' ', sort split /\n/, $output), '501|1002|501 502|1004|502 503|1006|503', 'RETURNING shows the source of each row');

like((far('INSERT INTO item SELECT i, 1 / (i - 3) FROM generate_series(-1, 5) i'))[0], qr/23505/, 'the first error is that of the first row');
like((far('INSERT INTO item SELECT -i, 1 / (i - 3) FROM generate_series(1, 5) i'))[0], qr/22012/, 'an error of the source is raised in its turn');
like((far(<<'SQL'))[0], qr/22012/, 'an error that has interrupted a function is not held back');
DO $$ DECLARE last int; BEGIN
	INSERT INTO item SELECT -1 - i, (jsonb_populate_record(NULL::fraction, jsonb_build_object('below', 1 - i))).below
	FROM generate_series(0, 1) i RETURNING id INTO last;
END $$;
SELECT
SQL
like((far('INSERT INTO ratio SELECT generate_series(-3, 3)'))[0], qr/23514/, 'a constraint is checked before an index expression');
is((far(q{INSERT INTO person (email) SELECT i FROM generate_series(1, 4) i RETURNING id = currval('person_id_seq')}))[0],
	"t\nt\nt\nt", 'currval() is that of each row');
is((far('INSERT INTO item SELECT i, (i - 1)::item_id FROM generate_series(3001, 3003) i RETURNING n'))[0],
	"3000\n3001\n3002", "a function in a domain's constraint sees the earlier rows");

# A statement that waits has locked the rows before, and no others.
my $first = 600;
for my $where ('another node', 'the same node')
{
	my ($mine, $theirs, $managers) = sessions();
	my $holder = $where eq 'the same node' ? session_on($mine->{on}) : $theirs;
	my ($held, $later, $end) = ($first + 2, $first + 4, $first + 6);
	my $rows = "id BETWEEN $first AND $end";
	my $beside = session_on($mine->{on});
	$holder->query("BEGIN; UPDATE item SET n = 10 WHERE id = $held");
	$beside->query("BEGIN; SELECT FROM item WHERE id = $later FOR UPDATE");
	blocks($mine, "BEGIN; UPDATE item SET n = n + 1 WHERE $rows AND n < 100");
	is($managers->query("SELECT string_agg((id - $first)::text, '') FROM (SELECT id FROM item WHERE $rows FOR UPDATE SKIP LOCKED) t"),
		'356', "$where: later rows are free");
	blocks($holder, "UPDATE item SET n = 100 WHERE id BETWEEN $later AND $later");
	$beside->end;
	is($holder->answer . $holder->end, '', 'the holder takes one with no deadlock');
	is($mine->answer . $mine->query("SELECT string_agg(n::text, ' ' ORDER BY id) FROM item WHERE $rows") . $mine->end,
		'1 1 11 1 100 1 1', 'the statement goes on with the newest versions');
	$first += 10;
}

sub order
{
	my ($id, $table, $of) = @_;
	return "INSERT INTO orders VALUES ($id);" . join '', map { "INSERT INTO $table VALUES (" . ($of // $id) . ", $_);" } 1 .. 5;
}
is((far(order(1, 'line')))[1], 1, 'round trips: the lines of a new order need none');
cmp_ok((far(order(2, 'line', 0)))[1], '>=', 6, 'those of an old one do');
is((far(order(3, 'loose')))[1], 6, 'and those with a deferrable foreign key');

my ($mine, $theirs) = sessions();
$mine->query('BEGIN; INSERT INTO orders VALUES (4); INSERT INTO line VALUES (4, 1); SAVEPOINT s; INSERT INTO line VALUES (4, 2); ROLLBACK TO s;
	UPDATE item SET n = 1 WHERE id = 700');
like($theirs->query('INSERT INTO line VALUES (4, 2)'), qr/23503/, 'a line that was rolled back makes nobody wait');
blocks($theirs, 'BEGIN; INSERT INTO line VALUES (4, 1)');
is($theirs->{on}->sql('SELECT DISTINCT blocker_pid FROM paxos.lock_waits'), $mine->{pid}, 'the same line waits for its transaction');
$mine->end;
like($theirs->answer, qr/23505/, 'and is a duplicate then');
$theirs->end;

$c->same_everywhere('SELECT sum(n), (SELECT count(*) FROM line) FROM item', 'the nodes are equal');
done_testing;
