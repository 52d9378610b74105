# The holder of an ordered sequence: it follows the only user, and can crash, be cut off or be removed.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 3, relay => 1, conf => "paxos.ddl = 'database'");
$cluster->await_followers;
my ($one, $two, $three) = $cluster->nodes;
$one->sql('CREATE SEQUENCE s; CREATE TABLE t (id serial PRIMARY KEY, node int)');
$cluster->await_equal;

sub holder
{
	my ($node, $name) = @_;
	return $node->sql_after_barrier(
		"SELECT holder FROM paxos.sequence_range JOIN paxos.ordered_sequence USING (id) WHERE relid = '$name'::regclass");
}

sub draw { my ($node) = @_; return $node->sql("SELECT nextval('s')"); }

is(join(' ', map { draw($_) } $one, $two, $three, $one), '1 2 3 4', 'numbers are dense');
is(holder($two, 's'), 1, 'the first user holds the sequence');
is($two->sql("SELECT min(n), max(n) FROM (SELECT nextval('s') n FROM generate_series(1, 100)) x"), '5|104',
	'one node draws many');
is(holder($one, 's'), 2, 'and has become the holder, without a gap');

my $before = $two->sql('SELECT applied FROM paxos.status');
$two->sql("SELECT count(nextval('s')) FROM generate_series(1, 100000)");
cmp_ok($two->sql("SELECT applied - $before FROM paxos.status"), '<', 100, 'reservations grow with the rate');

my @writers;
for my $node (map { ($_, $_) } $cluster->nodes)
{
	my $insert = 'INSERT INTO t (node) VALUES (' . $node->id . ");\n";
	push @writers, [ $node, $node->start_sql($insert x 100 . "INSERT INTO t SELECT FROM generate_series(1, 400);") ];
}
is(join('', map { $_->[0]->finish_sql($_->[1])->{err} } @writers), '', 'six sessions insert at once');
is($one->sql_after_barrier('SELECT count(*), max(id) FROM t'), '3000|3000', 'and leave no gap');

my $last = draw($two);
my $dump = "$three->{dir}/dump.sql";
$three->run('dump', 'pg_dump', '-d', $three->conninfo, '-f', $dump);
like(PaxosCluster::Node::slurp($dump), qr/setval\('public\.s', $last, true\)/, 'a dump of another node has the position');

sub rises
{
	my ($node, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $next = draw($node);
	cmp_ok($next, '>', $last, $name);
	$last = $next;
	return;
}

$cluster->cut([2], [ 1, 3 ]);
rises($one, 'the others go on without a holder that is cut off');
$two->fails("SET paxos.statement_timeout = '300ms'; SELECT nextval('s')",
	'57P03', qr/not confirmed/, 'which has stopped handing out its lower numbers');
like($two->sql('SET paxos.read_consistency = local; SELECT last_value FROM t_id_seq'), qr/^\d+$/, 'but can still be dumped');
$cluster->heal;
rises($two, 'when it is back, it hands out none of them');

$one->kill9;
rises($three, 'the holder is dead');
$one->start;
$cluster->await_followers;
rises($one, 'and back');

# A node that has just come back may get no answer from the holder in time, and then takes the sequence with a gap.
ok(PaxosCluster::poll('numbers are dense', sub { my $first = draw($three); ($last = draw($one)) == $first + 1 }, 30),
	'numbers are dense again');

$_->kill9 for $cluster->nodes;
$_->start for $cluster->nodes;
$cluster->await_followers;
rises($two, 'all nodes have crashed');

is(holder($one, 's'), 2, 'node 2 is the holder');
$one->sql("SELECT paxos_remove_member('node2')");
rises($three, 'the holder has been removed');

done_testing();
