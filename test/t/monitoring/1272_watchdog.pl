# The alarm "held up" names what keeps a worker from going on, and ends with its cause (src/log/session/watchdog.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(failing_cluster inject cure);
use Test::More;

my $c = failing_cluster(nodes => 2, conf => "paxos.watchdog_timeout = 1s\nmax_prepared_transactions = 2\n");
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $alarm = q{SELECT detail FROM paxos.alarms WHERE alarm = 'held up'};
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $n1, $n2;
$n2->sql('CREATE DATABASE other OWNER app');
$n1->sql('GRANT INSERT, REFERENCES ON paxos.session TO app');
$n1->sql($_, %app)
  for q{SET paxos.ddl = 'all'; CREATE FUNCTION digest(text) RETURNS text LANGUAGE sql IMMUTABLE RETURN md5($1)},
  'CREATE TABLE docs (id int PRIMARY KEY, body text) USING paxos', 'CREATE INDEX ON docs (digest(body))',
  'CREATE TABLE leased (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos';

# Both stay connected, because nobody can log in while the lock table is full.
my $operator = $n2->session;
my $guest = $n2->session(%app, database => 'other');
my $holder = $n2->session;
my $client;
my $function = qr/function public.digest\(pg_catalog.text\) of role app; table public.docs of role app$/;

# Each row: what happens, how to cause it, what node 2 says, and how to end it.
my @rows = (
	[   'a slow function in an index',
		sub { inject('sleep', $n2); $client = $n1->start_sql(q{BEGIN; INSERT INTO docs VALUES (1, 'a'); COMMIT}, %app) },
		qr/^process \d+ \(paxos learner\) .* in command 0 of slot \d+; $function/,
		sub {
			is($n2->sql("SELECT count(*) FROM ($alarm) a WHERE detail ~ 'docs'", %app), 0, 'other roles do not see the names');
			cure($n2);
			$n1->finish_sql($client);
		}
	],
	[   'the same in a large transaction',
		sub {
			inject('sleep', $n2);
			$client = $n1->start_sql(q{SET paxos.parallel_apply_threshold = 0; INSERT INTO docs SELECT i, repeat('x', 1000) FROM generate_series(2, 2000) i});
		},
		qr/^process \d+ \(paxos parallel apply\) .*; $function/,
		sub { cure($n2); $n1->finish_sql($client) }
	],
	[   'a prepared transaction',
		sub {
			$n2->sql(q{BEGIN; CREATE TABLE notes (); PREPARE TRANSACTION 'p'}, %app);
			$client = $n1->start_sql('CREATE TABLE notes (id int PRIMARY KEY) USING paxos', %app);
		},
		qr/\(paxos learner\) .*; it waits for a lock on .+, held by a prepared transaction/,
		sub { $n2->sql(q{ROLLBACK PREPARED 'p'}); $n1->finish_sql($client) }
	],
	[   'a lock on an internal table',
		sub { $holder->query('BEGIN; LOCK paxos.recorded IN SHARE MODE'); $n2->reload },
		qr/\(paxos keeper\) .*; it waits for a lock on paxos.recorded, held by process $holder->{pid} of role postgres/,
		sub { $holder->query('ROLLBACK') }
	],
	[   'a trigger that runs when a lease ends',
		sub {
			$n1->sql($_, %app)
			  for q{SET paxos.ddl = 'all'; CREATE FUNCTION linger() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); END'},
			  'CREATE TRIGGER g AFTER DELETE ON leased FOR EACH ROW EXECUTE FUNCTION linger()';
			$n2->sql_after_barrier($_) for q{INSERT INTO leased VALUES (1, paxos_session_open('1h'))}, 'SELECT paxos_session_close(s) FROM leased';
		},
		qr/\(paxos sweeper\) of role app .*; function public.linger\(\) of role app; table public.leased of role app/,
		sub { $n1->sql('DROP TRIGGER g ON leased', %app) }
	],
	[   'a full lock table',
		sub {
			$guest->ask(<<~'SQL');
			DO $$DECLARE i bigint := 0; BEGIN LOOP
			  BEGIN LOOP PERFORM pg_advisory_lock(i); i := i + 1; END LOOP; EXCEPTION WHEN out_of_memory THEN PERFORM pg_sleep(0.1); END;
			END LOOP; END$$
			SQL
		},
		qr/^the lock table has had no room .*; process $guest->{pid} of (role app|the role with OID \d+) holds \d{4,}/,
		sub { kill 'TERM', $guest->{pid}; $guest->answer }
	]);

for my $row (@rows)
{
	my ($name, $cause, $detail, $end) = @{$row};
	$c->await_equal;
	my $offset = $n2->log_size;
	$cause->();
	my $said = PaxosCluster::poll($name, sub { ($n2->log_since($offset) =~ /alarm "held up": (.*)/)[0] }, 40);
	like($said, $detail, $name);
	$end->();
	PaxosCluster::poll('the alarm ends', sub { $operator->query($alarm) eq q{} });
	ok(PaxosCluster::poll('a write', sub { $n2->try(q{UPDATE t SET v = 'x' WHERE id = 1})->{ok} }), '... and the node goes on without it');
}
is($c->same_everywhere('SELECT count(*) FROM docs', 'the nodes agree'), 2000, 'nothing is lost');

done_testing();
