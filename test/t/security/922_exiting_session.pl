# An exiting session drops its temporary objects with interrupts held.  If it waits for a lock then, and holds one that
# the learner needs, its wait is ended (src/session/terminate.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosWire;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos', %app);

my ($leaver, $holder) = map { PaxosWire->new($n1, %app) } 1, 2;
$leaver->simple($_) for 'CREATE TEMP VIEW v AS TABLE t', 'CREATE TEMP TABLE later ()';

# nextval() keeps the lock that it has taken before it fails.
$holder->simple('BEGIN; SAVEPOINT s; SELECT nextval(' . $n1->sql(q{SELECT oid FROM pg_class WHERE relname = 'later'}) . ')');
$leaver->{socket}->close;
$n1->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE NOT granted AND pid = $leaver->{pid}");
is($n1->sql(qq{SELECT count(*) FROM pg_locks JOIN pg_class c ON c.oid = relation WHERE relname = 'v' AND pid = $leaver->{pid}}),
	1, 'the session has locked its view');

$n2->sql_after_barrier('DROP TABLE t CASCADE', %app);
is($n1->session->query(q{SET paxos.statement_timeout = '60s'; SELECT (paxos_kv_put('k', '1')).applied}), 't', 'its node goes on');
is($n1->sql(q{SELECT to_regclass('t') IS NULL}), 't', 'and has dropped the table');
is(join(' ', $holder->simple('ROLLBACK')), 'ROLLBACK I', 'the other session is not disturbed');

# No single wait lasts a second: two sessions take turns at locking its next table.
my $TABLES = 20;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos', %app);
my ($slow, @holders) = map { PaxosWire->new($n1, %app) } 1 .. 3;
$slow->simple($_) for 'CREATE TEMP VIEW v AS TABLE t', map { "CREATE TEMP TABLE link$_ ()" } 0 .. $TABLES + 1;
my @links = split /\n/, $n1->sql(q{SELECT oid FROM pg_class WHERE relname LIKE 'link%' ORDER BY oid});
sub hold { my ($i) = @_; return $holders[ $i % 2 ]->simple("BEGIN; SAVEPOINT s; SELECT nextval($links[$i])") }
hold($_) for 0, 1;
$slow->{socket}->close;
$n1->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE NOT granted AND pid = $slow->{pid}");
my $drop = $n2->start_sql('DROP TABLE t CASCADE', %app);
my $watcher = $n1->session;
my $released = 0;
while ($released < $TABLES && kill 0, $slow->{pid})
{
	my $waited = "SELECT count(*) FROM pg_locks WHERE pid = $slow->{pid} AND waitstart < clock_timestamp() - interval '0.5s'";
	PaxosCluster::poll('half a second', sub { !kill(0, $slow->{pid}) || $watcher->query($waited) });
	$holders[ $released % 2 ]->simple('ROLLBACK');
	hold($released++ + 2);
}
cmp_ok($released, '<', $TABLES, 'a chain of short waits is ended, too');
$n2->finish_sql($drop);

done_testing;
