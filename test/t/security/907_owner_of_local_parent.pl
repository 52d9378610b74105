# An empty partitioned consensus table becomes local when a local table is attached to it.  It keeps its owner, so that
# ANALYZE does not run the owner's functions as the superuser who has attached the partition.
#
# Fails if make_local() creates the table as the current user.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %tenant = (user => 'tenant');

$n1->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON SCHEMA public TO tenant');
for my $t (qw(p q))
{
	$n1->sql($_, %tenant) for "CREATE TABLE $t (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos", "CREATE TABLE ${t}1 (id int PRIMARY KEY)";
}

$n1->sql('ALTER TABLE p ATTACH PARTITION p1 DEFAULT');
is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'p'::regclass}), 0, 'the table is local');
is($n1->sql(q{SELECT relowner::regrole FROM pg_class WHERE relname = 'p'}), 'tenant', 'and has its owner');

$n1->sql('REVOKE CREATE ON SCHEMA public FROM tenant');
like($n1->try('ALTER TABLE q ATTACH PARTITION q1 DEFAULT')->{err}, qr/permission denied for schema public/, 'the owner must be able to create it');
is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'q'::regclass}), 1, 'or else the table stays as it is');

done_testing;
