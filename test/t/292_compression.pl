# What is large travels and is kept compressed: large values, parts of write sets.  Not where it is
# switched off, nor as long as a member is of version 1.0, which could not read it.
#
# Fails without each of these:
#	a node asks for the version in use before it compresses ("a member of 1.0 reads all of it")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->run_build($released) });
my ($n1, $n2, $n3) = $c->nodes;

sub upgrade
{
	my ($n) = @_;
	$n->stop;
	$n->run_build(undef);
	$n->start;
	$n->poll_sql('SELECT leader IS NOT NULL AND learner_running FROM paxos.status');
	return;
}
upgrade($_) for $n1, $n2;
$c->await_followers;
$n1->sql('CREATE TABLE doc (id int PRIMARY KEY, body text) USING paxos');

# Bytes that the log takes for what the statement does.
sub logged
{
	my ($sql) = @_;
	my $before = $n1->sql('SELECT paxos_barrier(); SELECT applied FROM paxos.status');
	$before =~ s/.*\n//s;
	$n1->sql($sql);
	return $n1->sql("SELECT sum(bytes) FROM paxos.log WHERE slot > $before");
}
my $large = "repeat('large ', 20000)";
cmp_ok(logged("INSERT INTO doc VALUES (1, $large)"), '>', 120000, 'a member of 1.0 reads all of it');
cmp_ok(logged("INSERT INTO doc SELECT i, repeat('x', 100) FROM generate_series(100, 8000) i"), '>', 800000, 'and the parts of a large write set');

# Nor does it know what later versions say of new rows (command/command.h).
$n1->sql('CREATE TABLE other (id int PRIMARY KEY) USING paxos');
my $s = $n1->session;
is($s->query($_), '', "it reads sets behind savepoints: $_") for 'BEGIN', 'SAVEPOINT a', 'INSERT INTO other VALUES (1)', 'ROLLBACK TO a', "INSERT INTO doc VALUES (99, 'x')", 'COMMIT';
$s->close;
$c->await_equal;
upgrade($n3);
$n1->poll_sql('SELECT protocol_version = 3 FROM paxos.status');

cmp_ok(logged("INSERT INTO doc VALUES (2, $large)"), '<', 5000, 'a large value is compressed');
cmp_ok(logged("SELECT paxos_upsert('doc', jsonb_build_object('id', 3, 'body', $large))"), '<', 5000, 'also by a function');
cmp_ok(logged("INSERT INTO doc SELECT i, repeat('x', 100) FROM generate_series(10001, 18000) i"), '<', 400000, 'the parts of a write set are');
cmp_ok(logged("SET paxos.compression = off; INSERT INTO doc VALUES (4, $large)"), '>', 120000, 'not where it is switched off');
cmp_ok(logged("INSERT INTO doc SELECT 5, string_agg(encode(sha256(i::text::bytea), 'base64'), '') FROM generate_series(1, 2000) i"), '>', 60000, 'what grows no shorter comes as it is');
$c->same_everywhere('SELECT count(*), md5(string_agg(md5(body), id::text ORDER BY id)) FROM doc', 'all values are what they were');
is($_->sql('SELECT count(*) FROM paxos.alarms'), 0, 'no alarm') for $c->nodes;
done_testing();
