# The program docs/examples/follower.py, as three services on three nodes.  A service is killed and started
# again, the node of another is killed, and for a while no changes are recorded: what each service uses last is
# the table, and nothing that it has ever used was half of a transaction.
#
# Fails without: the next node, and the new beginning at 72000, in that program.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use JSON::PP;
use PaxosCluster;
use Program qw(spew);
use Test::More;

plan skip_all => 'psycopg2 is not installed' if system(q{/usr/bin/python3 -c 'import psycopg2' 2>/dev/null}) != 0;

my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../docs/changes.md");
my $program = PaxosCluster::Node::slurp("$FindBin::RealBin/../../docs/examples/follower.py");
my ($record) = $page =~ /^(SELECT paxos_record_changes\('paxos\.kv'.*)$/m or die 'docs/changes.md records no keys';
my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;
my $json = JSON::PP->new->canonical->allow_nonref;

spew($c, 'follower.py', $program);
spew($c, 'service.py', <<'PY');
import json, sys
import follower
name, *ports = sys.argv[1:]
follower.NODES = [f'host=127.0.0.1 port={port} dbname=postgres user=postgres' for port in ports]
def use(settings):
    with open(name, 'a') as f:
        f.write(json.dumps(settings) + '\n')
follower.follow(name, 'web/', use)
PY

# Each begins at another node.
my (%running, %first);
sub service
{
	my ($name) = @_;
	my @ports = map { $_->{port} } @n[ map { ($first{$name} + $_) % 3 } 0 .. 2 ];
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		chdir $c->{dir};
		open STDOUT, '>>', "$name.out";
		open STDERR, '>&', \*STDOUT;
		exec '/usr/bin/python3', 'service.py', $name, @ports or POSIX::_exit(127);
	}
	$running{$name} = $pid;
	return;
}
sub kill_service
{
	my ($name) = @_;
	my $pid = delete $running{$name};
	kill 'KILL', $pid;
	waitpid $pid, 0;
	return;
}
END { local $?; kill_service($_) for keys %running }

sub used
{
	my ($name) = @_;
	my $file = "$c->{dir}/$name";
	return -e $file ? map { $json->decode($_) } PaxosCluster::Node::slurp($file) =~ /^(.+)$/mg : ();
}
sub all_use
{
	my ($what, $node) = @_;
	my $wanted = $json->encode($json->decode($node->sql_after_barrier(q{SELECT jsonb_object_agg(key, value) FROM paxos.kv WHERE key ^@ 'web/'})));
	for my $name (sort keys %running)
	{
		my $last = '';
		my $same = eval { PaxosCluster::poll("$name has $wanted", sub { $last = $json->encode((used($name))[-1]); return $last eq $wanted }) };
		ok($same, "$what: $name has it") or diag "$last\n$wanted\n" . PaxosCluster::Node::slurp("$c->{dir}/$name.out");
	}
	return;
}

# Two keys have one value, always.
my $n = 0;
sub change
{
	my ($node) = @_;
	$n++;
	$node->sql(qq{BEGIN; UPDATE paxos.kv SET value = '$n' WHERE key IN ('web/a', 'web/b'); COMMIT});
	return;
}

$n1->sql($record);
$n1->sql(q{INSERT INTO paxos.kv VALUES ('web/a', '0'), ('web/b', '0'), ('db/a', '"secret"')});
$c->await_equal;
@first{qw(ada bob eve)} = 0 .. 2;
service($_) for sort keys %first;
all_use('at first', $n1);
change($_) for @n;
$n2->sql(q{INSERT INTO paxos.kv VALUES ('web/new', '{"x": null}')});
$n3->sql(q{DELETE FROM paxos.kv WHERE key = 'db/a'});
all_use('followed', $n1);

my $changed = $n2->sql_after_barrier(q{SELECT changed FROM paxos.kv_versions WHERE key = 'web/new'});
$n2->poll_sql("SELECT count(*) = 3 AND bool_and(position >= $changed) FROM paxos.subscription");
pass('everybody sees that all have it');

kill_service('bob');
$n3->kill9;
change($n1) for 1 .. 3;
$n1->sql(q{DELETE FROM paxos.kv WHERE key = 'web/new'});
all_use('a service and the node of another are killed', $n1);
service('bob');
all_use('the service is back', $n2);
$n3->start;
$c->await_equal;

$n1->sql(q{SELECT paxos_record_changes('paxos.kv', NULL)});
change($n2);
$n1->sql(q{SELECT paxos_record_changes('paxos.kv', '1 day')});
change($n3);
all_use('changes were not recorded', $n1);

for my $name (sort keys %first)
{
	my @half = grep { $_->{'web/a'} != $_->{'web/b'} || exists $_->{'db/a'} } used($name);
	is($json->encode(\@half), '[]', "$name has never had half of a transaction, nor what it did not ask for");
}
done_testing();
