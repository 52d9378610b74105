# A trigger function that a snapshot creates does not get the default privileges of the superuser who loads it
# (src/features/snapshot/functions.c).  A view that stays gets the column defaults of the source (snapshot/objects.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE alice; CREATE ROLE bob; GRANT CREATE ON SCHEMA public TO alice; ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO bob')
  for $c->nodes;
$n1->sql(q{SET paxos.ddl = 'all'; CREATE VIEW v AS SELECT 1 AS dropped, 2 AS changed, 3 AS added;
	ALTER VIEW v ALTER dropped SET DEFAULT 1; ALTER VIEW v ALTER changed SET DEFAULT 2});
$c->await_equal;

$c->misses_the_log($n3, sub {
	$n1->poll_sql('SELECT true FROM paxos_barrier()');
	$_->sql(q{SET ROLE alice; CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN NEW; END';
		REVOKE ALL ON FUNCTION audit FROM PUBLIC}) for $n1, $n2;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; CREATE TRIGGER audit BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit()');
	$n1->sql("ALTER VIEW v ALTER $_") for 'dropped DROP DEFAULT', 'changed SET DEFAULT 20', 'added SET DEFAULT 30';
});
$c->await_equal;

is($n3->sql(q{SELECT proacl FROM pg_proc WHERE proname = 'audit'}), '{alice=X/alice}', 'only the owner can use the trigger function');
is($n3->sql(q{SELECT adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'v'::regclass ORDER BY 1}),
	"2|20\n3|30", 'the defaults of the view');
done_testing;
