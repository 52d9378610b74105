# The keeper renews leases while it measures the recorded changes that a subscription holds, however many there are
# (leases/renew_ahead.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.change_hold_size = '1MB'\n");
my ($node) = $c->nodes;
$node->sql("CREATE TABLE $_ (id int PRIMARY KEY) USING paxos") for qw(t other);
my $since = $node->sql(q{SELECT paxos_record_changes('t', '1ms')});
$node->sql("INSERT INTO paxos.subscription VALUES ('slow', $since)");
my $holder = $node->session;
$holder->query(q{SELECT paxos_session('2s')});
my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";

# 600 old transactions of 20,000 rows each.  They share their rows, which saves writing them all.
my $log = $node->log_size;
$node->sql(<<"SQL");
SET allow_system_table_mods = on;
INSERT INTO paxos.change (table_id, position, number, op, log_time_us, rows)
SELECT table_id, -1, n, 'I'::"char", 1, NULL FROM paxos.recorded, generate_series(1, 20000) n
UNION ALL
SELECT table_id, since + n, 0, 'S', 1, -1 FROM paxos.recorded, generate_series(1, 600) n
SQL

# The learner needs a lock that the keeper holds while it trims, and must get it even if the keeper awaits a beat.
$node->poll_sql(qq{SELECT count(*) > 0 OR (SELECT since > $since FROM paxos.recorded) FROM pg_locks JOIN pg_stat_activity USING (pid)
	WHERE relation = 'paxos.recorded'::regclass AND (wait_event IN ('PaxosCommand', 'Extension') OR now() > xact_start + '1s')});
is($node->try(q{SELECT paxos_record_changes('other', '1h')})->{sqlstate}, '00000', 'a definition interrupts the trimming');

PaxosCluster::poll('the changes have been measured', sub { $node->log_since($log) =~ /"slow" must resynchronize/ });
is($node->sql("SELECT $connected"), 't', 'a short lease is renewed meanwhile');
done_testing;
