# A table cannot become a consensus table while a local object depends on it or on one of its parts (src/features/convert/become.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
my $app = $n->session(user => 'app');

my %dependents = (
	a => q{CREATE TABLE uses_a (i oid CHECK (i <> 'a'::regclass))},
	b => q{CREATE TABLE uses_b (i int DEFAULT nextval('b_id_seq'))},
	c => q{CREATE VIEW uses_c AS SELECT 'c_pkey'::regclass});
for my $t (sort keys %dependents)
{
	is($app->query("CREATE TABLE $t (id serial PRIMARY KEY, v int CHECK (v > 0)); $dependents{$t}"), '', $dependents{$t});
	like($app->query("ALTER TABLE $t SET ACCESS METHOD paxos"), qr/2BP01: .*other objects depend on it/, 'the table stays local');
}
$app->query('DROP TABLE IF EXISTS uses_a');
is($app->query('ALTER TABLE a SET ACCESS METHOD paxos'), '', 'its own constraints and defaults are not in the way');

done_testing();
