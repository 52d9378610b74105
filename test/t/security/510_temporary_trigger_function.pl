# A trigger of a consensus table cannot call a temporary function, which no other node can create (src/features/ddl/origin/trigger.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;

my $app = $n->session(user => 'app');
$app->query('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$app->query(q{CREATE FUNCTION pg_temp.f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END'});

# Temporary schemas outlive their sessions, so servers that have been in use have the same ones.
my $schema = $app->query('SELECT pg_my_temp_schema()::regnamespace');
$other->sql("SET allow_system_table_mods = on; CREATE SCHEMA IF NOT EXISTS $schema");

like($app->query('CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION pg_temp.f()'),
	qr/0A000: .* cannot be used by a trigger on a consensus table/, 'the trigger is refused');
my $barrier = $other->try(q{SET statement_timeout = '10s'; SELECT paxos_barrier()});
is($barrier->{err}, '', 'the other node applies the log');

done_testing();
