# A large object of 1 GB reaches another node by the log, and a new member by a snapshot.  No process holds it in memory.
#
# Takes long: every node stores it twice, in the catalog and in the log.
use strict;
use warnings;
use List::Util qw(max);
use PaxosCluster;
use Test::More;

my $MEGABYTES = 1024;
my $MOST_KB = 100 * 1024;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = '10min'\n");
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');

# Polls until the code returns true.  Returns the most private memory that a process of the servers had meanwhile.
sub peak_kb_until
{
	my ($is_done) = @_;
	my $peak = 0;
	local $PaxosCluster::PATIENCE = 1200;
	PaxosCluster::poll('it is done', sub {
		$peak = max $peak, map { PaxosCluster::Node::slurp("/proc/$_/status") =~ /^RssAnon:\s+(\d+)/m } map { $_->pids } $c->alive;
		return $is_done->();
	});
	return $peak;
}

# In pieces of 8 kB, as libpq writes a file.  Each page is different.
my $writer = $n1->session;
$writer->ask(<<"END");
DO \$\$ DECLARE fd int := lo_open(lo_create(1), 131072); BEGIN
  FOR i IN 1 .. $MEGABYTES * 128 LOOP PERFORM lowrite(fd, convert_to(repeat(md5(i::text), 256), 'UTF8')); END LOOP;
END \$\$
END
my $peak = peak_kb_until(sub { $writer->answered });
is($writer->answer, '', 'it is written');
cmp_ok($peak, '<', $MOST_KB, "in constant memory ($peak kB)");

my $stored = 'SELECT count(*), sum(hashtext(pageno || md5(data))) FROM pg_largeobject';
my $expected = $n1->sql($stored);
like($expected, qr/^@{[ $MEGABYTES * 512 ]}\|/, 'the origin has all pages');
is($n2->sql_after_barrier($stored), $expected, 'by the log');

$_->sql_after_barrier('SELECT paxos_truncate_log(0)') for $c->nodes;
my $n3 = $c->add_server;
$n3->start;
$n3->create_extension;
$n1->sql(q{SELECT paxos_add_member('} . $n3->member_conninfo . q{')});
$peak = peak_kb_until(sub { $n3->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded' });
is($n3->sql($stored), $expected, 'by a snapshot');
cmp_ok($peak, '<', $MOST_KB, "in constant memory ($peak kB)");
done_testing;
