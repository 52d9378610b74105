# Why another member refuses a connection is for the server log, not for a client that sets client_min_messages.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($node, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT ALL ON t TO app');
$c->await_equal;

# Connections that are open stay open.
open my $hba, '>', $other->datadir . '/pg_hba.conf' or die "pg_hba.conf: $!";
print $hba "host all all all reject\n";
close $hba;
$other->reload;
PaxosCluster::poll('the node refuses connections', sub { !$other->try('SELECT 1')->{ok} });

my $log = $node->log_size;
my $r = $node->try('SET client_min_messages = log; BEGIN; LOCK TABLE t; ROLLBACK', user => 'app');
like($node->log_since($log), qr/table locks are not taken.*pg_hba/, 'the log has the reason');
unlike($r->{err}, qr/pg_hba/, 'the client does not');

$node->sql('GRANT CREATE ON SCHEMA public TO app');
$r = $node->try('SET client_min_messages = debug1; CREATE TABLE u (id int PRIMARY KEY) USING paxos', user => 'app');
like($r->{err}, qr/was not asked/, 'the check that precedes DDL leaves the member out');
unlike($r->{err}, qr/pg_hba/, 'and does not say why');
done_testing();
