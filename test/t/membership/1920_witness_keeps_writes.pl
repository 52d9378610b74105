# A witness keeps the writes that a data node lacks.  When it has no more room, writes fail until that node returns or is removed.
#
# Fails without in_tables() in acceptor/truncate.c, and without the check of full_witness in session/wait.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.log_retention_slots = 5\npaxos.log_hold_size = 1MB\n",
	prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3; });
my ($n1, $n2, $w) = $c->nodes;
my $alarm = "SELECT count(*) FROM paxos.alarms WHERE alarm = 'witness filling up'";
my $patient = "SET paxos.statement_timeout = '60s';";

# So many slots of about 10 kB, which do not compress.
sub fill
{
	my ($n, $slots) = @_;
	$n->sql($patient . "UPDATE pad SET n = n + 1, v = (SELECT string_agg(sha512(random()::text::bytea), '') FROM generate_series(1, 160));\n" x $slots);
}
sub fill_up
{
	my ($n) = @_;
	my $refused;
	PaxosCluster::poll('writes fail', sub { !eval { fill($n, 16); 1 } && ($refused = $@) });
	like($refused, qr/the witness has no room/, 'when it is full, writes fail');
}
$n1->sql("CREATE TABLE pad (id int PRIMARY KEY, n int, v bytea) USING paxos");
$n1->sql('INSERT INTO pad VALUES (1, 0)');
my $known = $n2->sql_after_barrier('SELECT applied FROM paxos.status');
$n2->stop;
fill($n1, 80);
$_->poll_sql($alarm, 1) for $n1, $w;
fill($n1, 1);
pass('an alarm warns while writes still work');
fill_up($n1);
$n1->fails("SELECT paxos_kv_put('a', '3')", '53100', qr/the witness has no room/, 'also on the fast path');
my $acknowledged = $n1->sql_after_barrier('SELECT n FROM pad');
$n1->poll_sql("SELECT truncated > $known + 50 FROM paxos.status");
cmp_ok($w->sql('SELECT paxos_truncate_log(0)'), '<=', $known + 5, 'it keeps what a data node lacks');
$n1->kill9;
$n2->start;
$n2->poll_sql('SELECT n FROM pad', $acknowledged);
pass('which gets all acknowledged writes without the other one');
$_->poll_sql($alarm, 0) for $w, $n2;
fill_up($n2);
$n2->sql("$patient SELECT paxos_remove_member('1')");
$n2->poll_sql($alarm, 0);
fill($n2, 1);
$w->poll_sql("SELECT truncated > $known + 150 FROM paxos.status");
pass('writes go on when the absent node is removed');

done_testing;
