# Leases are renewed, and expire, while the keeper scans a table that is full of dead rows (leases/renew_ahead.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "autovacuum = off\n");
my ($node) = $c->nodes;
$node->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', q{SELECT paxos_record_changes('t', '1h')};

# The keeper's scan of this table outlasts the test.
$node->bloat('paxos.subscription', 1000);

my $holder = $node->session;
$holder->query(q{SELECT paxos_session('2s')});
my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
my $start = $node->sql('SELECT now()');

# More than one heartbeat can end.
$node->sql(q{SELECT paxos_session_open('2s') FROM generate_series(1, 40)});
$node->poll_sql(q{SELECT count(*) <= 1 FROM paxos.session WHERE ended = ''});
$node->poll_sql("SELECT now() > '$start'::timestamptz + '6s' OR NOT $connected");
is($node->sql("SELECT $connected"), 't', 'a short lease is renewed meanwhile');
is($node->sql(q{SELECT count(*) FROM paxos.session WHERE ended = 'client silent'}),
	40, 'those of silent clients have ended, and the keeper has not got around to their rows');
done_testing;
