# Under "paxosctl run", the keys follow from the secret, and "rekey" changes to a new one while the nodes run.
#
# Fails without: the chain that a new node takes from a peer in follow_authority_of() (container/secret.c).
use strict;
use warnings;
use File::Path qw(remove_tree);
use File::Temp qw(tempdir);
use PaxosCluster;
use PaxosCtl;
use PaxosRun;
use Test::More;

my $dir = tempdir('run-XXXXXX', DIR => $ENV{PAXOS_WORK});
spew("$dir/secret", "the first secret of the nodes, which is long enough\n");
my @nodes;
@nodes = run_nodes($dir, 3, sub {
	my ($n) = @_;
	return (PAXOS_PEERS => join(',', map { "127.0.0.1:$_->{port}" } @nodes), PAXOS_NAME => "127.0.0.1:$n->{port}", PAXOS_SERVICE_NAMES => 'db.example.org',
		PAXOS_SECRET_FILE => "$dir/secret", POSTGRES_DB => 'app', POSTGRES_PASSWORD => 'password', PGPASSWORD => 'password');
});
my ($n1, $n2, $n3) = @nodes;
$_->{arguments} = [qw(-c paxos.max_databases=0)] for @nodes;
run($_) for @nodes;
await_ready(@nodes);
says($_, qr/this node is member/, 'a node is a member') for @nodes;
system('cp', '-a', "$n3->{dir}/data/paxosctl", "$dir/old") == 0 or die "cannot copy the keys\n";

sub in_container { my ($n, @arguments) = @_; my $r = finish_program(launch($n, [ 'paxosctl', @arguments ])); return "$r->{code}: $r->{err}" }
sub admit
{
	my ($options, @some) = @_;
	return scalar grep { finish_program(launch($_, [ qw(psql -Xwc), '', "host=db.example.org hostaddr=127.0.0.1 port=$_->{port} dbname=app $options" ]))->{code} == 0 } @some;
}
my $old_node = "user=paxos_node sslmode=require sslcert=$dir/old/node.pem sslkey=$dir/old/node.pem";
my $old_client = "sslmode=verify-full sslrootcert=$dir/old/ca.crt";

my $name = finish_program(launch($n3, [qw(paxosctl status --json)]))->{json}{members};
($name) = map { $_->{name} } grep { $_->{self} } @$name;
like(in_container($n1, 'remove', $name), qr/\A0: .*new keys are due.*put a new secret/s, 'remove says that a new secret is due');
stop($n3, 'INT');
is(admit($old_node, $n1, $n2), 2, 'until then, the removed volume has valid keys');
like(in_container($n1, 'rekey'), qr/\A1: .*has no new secret/s, 'rekey needs one');

spew("$dir/secret", "\xef\xbb\xbfthe second secret of the nodes, which is long enough\r\n");
my $obstacle = "$n2->{dir}/data/paxosctl/ca.key.paxos-new";
mkdir $obstacle or die "$obstacle: $!\n";
like(in_container($n1, 'rekey'), qr/\A1: .*could not be replaced/s, 'a run fails');
rmdir $obstacle;
stop($n2, 'INT');
run($n2);
await_ready($n1, $n2);
like(in_container($n1, 'rekey'), qr/\A0: .*has new keys/s, 'a node restarts meanwhile, and the next run succeeds');
is(admit($old_node, $n1, $n2), 0, 'the removed volume is locked out');
like(in_container($n2, 'rekey'), qr/\A1: .*has no new secret/s, 'that secret is used up');

remove_tree("$n3->{dir}/data");
stop($n1, 'INT');
run($_) for $n1, $n3;
await_ready(@nodes);
is(admit($old_client, @nodes), 3, 'clients verify a node that was running, one that has restarted, and a new one');
stop($_, 'INT') for @nodes;

done_testing;
