# A voter without tables, and a witness, are no copy of a further database (src/features/server/founding.c, src/features/server/following.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(q{SELECT paxos_transfer_leadership('node1'); CREATE DATABASE d});
my @d = (database => 'd');
$n1->sql('CREATE TABLE t AS SELECT 1 AS v', @d);
my $voters = q{SELECT string_agg(node_id::text, ' ' ORDER BY node_id) FROM paxos.members WHERE voter};

sub leave
{
	my ($node) = @_;
	$n1->sql("SELECT paxos_remove_member('node$node->{number}')");
	$node->sql('SELECT paxos_leave_cluster(true)');
	return;
}
sub add { my ($node) = @_; $n1->sql("SELECT paxos_add_member('" . $node->member_conninfo . "', 'node$node->{number}')"); }

# ---- the root has a new voter that lacks the database ----
leave($_) for $n2, $n3;
my $launcher = launcher_of($n2);
PaxosCluster::stand_still($launcher);
add($n2);
$n1->poll_sql($voters, '1 4');
$n1->poll_sql(q{SELECT problem ~ 'keeps its voters' FROM paxos.databases WHERE name = 'd'});
is($n1->sql("INSERT INTO t VALUES (2); $voters", @d), '1', 'a database waits for a voter that it would depend on');
kill 'CONT', $launcher;
await_in($n2, 'd', $voters, '1 4');

# ---- a witness ----
$n3->conf('paxos.witness = on');
$n3->restart;
add($n3);
await_in($n1, 'd', $voters, '1 4 5');
$n2->stop;
$n1->fails('CREATE DATABASE e', '57P03', qr/too few data nodes/, 'a new database needs a second data node beside a witness');
$n2->start;
await_databases('d', $c->nodes);
$n3->stop;
is($n1->try('CREATE DATABASE e')->{err}, '', 'but not the witness');

# ---- a rejoin, of which the launchers see only the end ----
$n3->start;
$n2->stop;
my $data = $n2->datadir;
system("cp -a '$data' '$data.copy' && rm -r '$data' && mv '$data.copy' '$data'") == 0 or BAIL_OUT("could not copy $data");
$n2->start;
$n2->poll_sql('SET paxos.read_consistency = local; SELECT state FROM paxos.status', 'fenced');
my @launchers = map { launcher_of($_) } $n1, $n3;
PaxosCluster::stand_still(@launchers);
$n2->sql('CALL paxos_rejoin()');
$n1->poll_sql($voters, '1 5 6');
kill 'CONT', @launchers;
await_in($n2, 'd', $voters, '1 5 6');
pass('the former id of a server that has rejoined does not keep it out');

# ---- a clone ----
my $clone = $n1->copy('clone', sub { $n1->run('base backup', 'pg_basebackup', '-c', 'fast', '--no-sync', '-D', $_[0]->datadir, '-d', $n1->conninfo) });
$clone->start;
$clone->poll_sql('SET paxos.read_consistency = local; SELECT state FROM paxos.status', 'fenced');
$clone->sql("CALL paxos_rejoin('" . $clone->member_conninfo . "')");
await_in($clone, 'd', 'SELECT count(*) FROM t', 2);
pass('a clone joins beside its original');

done_testing();
