# A server that is started from a base backup of a replicated database can be dumped, but serves no application.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE TABLE seat (id serial PRIMARY KEY)', 'INSERT INTO seat DEFAULT VALUES';

sub dump_of
{
	my ($server) = @_;
	my $ok = $server->run('try', 'pg_dump', '--inserts', '-d', "host=127.0.0.1 port=$server->{port} user=postgres dbname=postgres");
	return ($ok ? 'ok: ' : 'failed: ') . PaxosCluster::Node::slurp("$server->{dir}/pg_dump.log");
}

my $copy = $n->copy('restored', sub {
	my ($to) = @_;
	$to->run('base backup', 'pg_basebackup', '-D', $to->datadir, qw(-c fast --no-sync -d), "host=127.0.0.1 port=$n->{port} user=postgres");
});
$copy->start;
like(dump_of($copy), qr/^ok: .*started from a base backup.*INSERT INTO public.seat VALUES \(1\).*setval/s, 'pg_dump works, and warns');
$copy->fails('TABLE seat', '55000', qr/quarantined/, 'other clients get no old rows');
is($copy->sql('SET paxos.read_consistency = local; TABLE seat'), 1, 'unless they ask for them');

$n->stop;
unlink $n->datadir . '/paxos_ext.node' or die "$!\n";
$n->start;
like(dump_of($n), qr/^failed: .*this node is quarantined/s, 'the dump of a member in another kind of quarantine fails');
done_testing;
