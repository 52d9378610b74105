# SET ACCESS METHOD of a table whose ids are all below the minimum of their interleaved sequence (src/features/convert/become.c, src/features/ddl/apply/definition.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'paxos.sequences = interleaved');
my ($n1, $n2) = $c->nodes;
$c->await_followers;

sub methods
{
	my ($table) = @_;
	$_->sql('SELECT paxos_barrier()') for $c->nodes;
	return join ' ', map { $_->sql("SELECT amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = '$table'") } $c->nodes;
}

for my $below (1, 31, 1000)
{
	$n1->sql("CREATE TABLE t$below (id serial PRIMARY KEY); INSERT INTO t$below VALUES (-$below)");
	is($n1->try("ALTER TABLE t$below SET ACCESS METHOD paxos")->{err}, '', "a table with the id -$below is converted");
	is(methods("t$below"), 'paxos paxos', '... on all nodes');
}

$n1->sql($_)
  for 'CREATE TABLE t (id serial PRIMARY KEY) USING paxos', 'INSERT INTO t VALUES (-5)', q{SELECT nextval('t_id_seq')},
  'ALTER TABLE t SET ACCESS METHOD heap';
is(methods('t'), 'heap heap', 'a table becomes local, although only one node has used its sequence');
is($n2->sql('INSERT INTO t DEFAULT VALUES RETURNING id > 0'), 't', 'the sequence works on the other');

done_testing;
