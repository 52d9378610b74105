# A session counts as a node's only if its role is one for nodes, whatever its application_name (src/features/guard/reserve.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->conf('paxos.witness = on') if $_[0]->id == 3 });
my ($n, undef, $witness) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN') for $c->nodes;
$witness->sql(q{CREATE FUNCTION banned() RETURNS boolean SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN EXISTS (TABLE paxos.kv); END'});
$n->sql('SELECT paxos_replicate_new_objects()');

for my $name ('paxos x', 'paxos_ext x')
{
	my %alice = (user => 'alice', name => $name);
	like($witness->try('SELECT banned()', %alice)->{err}, qr/is closed on this server/, "\"$name\" does not read the empty tables of a witness");
	is($n->sql('SHOW paxos.ddl', %alice), 'database', 'it gets the defaults of the database');
	is($n->sql('SHOW paxos.ddl', user => 'node', name => $name), 'tables', 'a member of paxos_peer does not');
}

done_testing();
