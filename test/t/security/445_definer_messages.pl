# A SECURITY DEFINER function does not show its caller why a member refuses connections (src/base/confidential.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($node, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT ALL ON t TO app');
$node->sql(q{CREATE FUNCTION make() RETURNS void SECURITY DEFINER SET search_path = pg_catalog LANGUAGE plpgsql AS 'BEGIN CREATE TABLE public.u (id int PRIMARY KEY) USING paxos; END'});
$c->await_equal;

# Connections that are open stay open.
open my $hba, '>', $other->datadir . '/pg_hba.conf' or die "pg_hba.conf: $!";
print $hba "host all all all reject\n";
close $hba;
$other->reload;
PaxosCluster::poll('the node refuses connections', sub { !$other->try('SELECT 1')->{ok} });

my $r = $node->try('SET client_min_messages = debug1; SELECT make()', user => 'app');
unlike($r->{err}, qr/pg_hba/, 'the caller does not see the reason');
like($r->{err}, qr/pg_read_all_stats only/, 'it is told who does');
done_testing;
