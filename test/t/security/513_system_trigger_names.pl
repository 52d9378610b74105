# PostgreSQL names the triggers of constraints by their OIDs, which differ between nodes.  Replicated DDL cannot use
# such a name (src/features/ddl/origin/trigger.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$other->sql('SELECT lo_create(0) FROM generate_series(1, 100)');
my $app = $n->session(user => 'app');
my $action = 'BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()';
$app->query($_) for 'CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t) USING paxos', "CREATE TRIGGER g $action";
$other->sql('SELECT paxos_barrier()');
my ($here, $there) = map { $_->sql(q{SELECT min(tgname) FROM pg_trigger WHERE tgrelid = 't'::regclass AND tgname ~ '^RI'}) } $c->nodes;
isnt($here, $there, 'the nodes have different names');

my %attempts = (
	'CREATE TRIGGER' => qq{CREATE TRIGGER "$there" $action},
	'ALTER TRIGGER' => qq{ALTER TRIGGER g ON t RENAME TO "$there"},
	'COMMENT' => qq{COMMENT ON TRIGGER "$here" ON t IS 'x'});
for my $what (sort keys %attempts)
{
	like($app->query($attempts{$what}), qr/42939: trigger name .* is reserved/, "$what is refused");
	is($other->try(q{SET statement_timeout = '10s'; SELECT paxos_barrier()})->{err}, '', 'the other node applies the log');
}
my $triggers = q{SELECT string_agg(tgname, ',') FROM pg_trigger WHERE tgrelid = 't'::regclass AND NOT tgisinternal};
is($_->sql($triggers), 'g', 'the node has the same triggers as before') for $c->nodes;

done_testing();
