# drain and restart on servers that were set up by hand: with two clusters each, without cluster-wide locks, and with a witness.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my @databases = qw(postgres stock);
my $c = PaxosCluster->new(nodes => 3, conf => 'max_worker_processes = 16', prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 3 });
my ($n1, $n2, $witness) = $c->nodes;
for my $n ($c->nodes)
{
	$n->sql('CREATE DATABASE stock');
	$n->conf(q{paxos.database = 'postgres, stock'});
	$n->restart;
	$n->sql('CREATE EXTENSION paxos_ext', database => 'stock');
}
$n1->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($c->nodes) =~ s/dbname=postgres/dbname=stock/gr . '])', database => 'stock');
$n1->sql(q{SELECT paxos_transfer_leadership('1'); CREATE TABLE t (id int PRIMARY KEY) USING paxos}, database => $_) for @databases;

sub in_each { my ($n, $sql) = @_; return join ' ', map { $n->sql($sql, database => $_) } @databases }
my $draining = q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'draining'};

ctl_ok($n1, [qw(drain --dbname stock)], 'one cluster is drained');
is(in_each($n1, $draining), '0 1', 'and the other is not');
ctl_fails($n2, ['restart'], 5, qr/database "stock" would have no quorum/, 'restart looks at all clusters');
my $result = ctl_ok($n1, [qw(drain --json)], 'all are drained')->{json};
is("$result->{open_transactions} $result->{handed_over}", '0 1', 'completely');
is(in_each($n1, 'SELECT leader FROM paxos.status'), '2 2', 'the other data node leads, not the witness');
ctl_ok($n1, ['undrain'], 'undrain');
is(in_each($n1, $draining), '0 0', 'concerns all of them');

ctl_ok($n1, [qw(config set --dbname stock paxos.lag_timeout 7s)], 'a setting is shared');
is(in_each($witness, 'SHOW paxos.lag_timeout'), '7s 7s', 'with the witness, too');

for my $n ($witness, $n2)
{
	unlike(ctl_ok($n, ['restart'], "node $n->{number} is restarted")->{err}, qr/warning/, 'without a warning');
	is(in_each($n2, "INSERT INTO t VALUES ($n->{number}) RETURNING id"), "$n->{number} $n->{number}", 'both clusters write');
}

my $open = $n1->session;
$open->query('BEGIN');
is(ctl_fails($n1, [qw(drain --drain-timeout 1s --json)], 4, qr/1 transaction did not end/, 'a transaction stays open')->{json}{open_transactions}, 1, 'and is counted');

done_testing;
