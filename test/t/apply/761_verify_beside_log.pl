# paxos_verify() reads tables beside the log: writes go on, all nodes read the same state, and a
# cancel ends the readers (src/entry/admin/verify_reader.c).
#
# Fails without own_report() ("raises the alarm").
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'paxos.statement_timeout = 60s');
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t SELECT g, 0 FROM generate_series(1, 100) g');
$c->await_equal;
my $verify = "SELECT count(*) FILTER (WHERE agrees), count(DISTINCT digest) FROM paxos_verify('t')";

my $load = $c->start_load(statement => 'UPDATE t SET n = n + $2::int WHERE id = 1 + $1::int % 100 RETURNING true', clients => 2);
$c->await_acknowledged($load, 20);
is($_->sql($verify), '3|1', "node $_->{number}: the nodes agree under load") for @n, @n;
$c->finish_load($load);

# Holds the reader on node 2 after it has taken its snapshot: it needs the TOAST table, and the learner does not.
$n1->sql(q{CREATE TABLE big (id int PRIMARY KEY, s text) USING paxos; ALTER TABLE big ALTER s SET STORAGE EXTERNAL});
$n1->sql(q{INSERT INTO big VALUES (1, repeat('x', 10000))});
$c->await_equal;
my $toast = $n2->sql("SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'big'");
my $blocker = $n2->session;
my $readers = "FROM pg_stat_activity WHERE application_name = 'paxos_ext verify'";
sub start_held
{
	my ($session) = @_;
	is($blocker->query("BEGIN; REINDEX TABLE $toast"), '', 'the TOAST table is locked');
	$session->ask("SELECT string_agg(row_count || ' ' || agrees, ',') FROM paxos_verify('big')");
	$n2->poll_sql("SELECT count(*) = 1 $readers AND wait_event = 'relation'");
}

my $s = $n1->session;
start_held($s);
$n2->sql("INSERT INTO big VALUES (2, 'short')");
is($n2->sql('SELECT count(*) FROM big'), 2, 'the table is written while a node reads it');
$blocker->query('ROLLBACK');
is($s->answer, '1 true,1 true,1 true', 'every node has read it as of the same slot');

start_held($s);
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'it can be canceled');
$_->poll_sql("SELECT count(*) = 0 $readers") for @n;
pass('its readers are gone');
$blocker->query('ROLLBACK');

$n3->tamper('t', 'UPDATE t SET n = -1 WHERE id = 50');
is($n1->sql("SELECT string_agg(agrees::text, ',' ORDER BY node_id) FROM paxos_verify('t')"), 'true,true,false', 'a node differs');
$n3->poll_sql("SELECT count(*) = 1 FROM paxos.alarms WHERE alarm = 'divergence'");
is(join('', map { $_->sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'divergence'") } @n), '001', 'and raises the alarm');
done_testing;
