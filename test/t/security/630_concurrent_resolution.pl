# DDL whose text another node's DDL has made invalid meanwhile does not reach the learners (src/features/ddl/bindings/resolution.c):
# an extension has gone, a trigger's condition has got an overload, or a row type has got an attribute that cannot be sorted.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');

# Node 1 would object in advance.
$n1->sql('SET paxos.ddl = tables; REVOKE EXECUTE ON FUNCTION paxos.try_statement FROM paxos_peer');
my ($one, $two) = map { $_->session(%app) } $n1, $n2;
$_->query('SET paxos.row_locks = local') for $one, $two;
my $round = 0;

# Returns the SQL for a definition, and for a change that does not go with it.
sub rivals
{
	my ($kind) = @_;
	my $r = 'r' . ++$round;
	$n1->sql("CREATE TYPE ${r}_row AS (x int); CREATE TABLE $r (a int, c ${r}_row); CREATE FUNCTION $r(int) RETURNS bool RETURN true", %app);
	return ("CREATE STATISTICS $r ON a, c FROM $r", "ALTER TYPE ${r}_row ADD ATTRIBUTE j json") if $kind eq 'statistics';
	if ($kind eq 'view')
	{
		$n1->sql("CREATE TYPE ${r}_in AS (x int); CREATE TYPE ${r}_out AS (i ${r}_in)", %app);
		return ("CREATE VIEW ${r}_view AS SELECT DISTINCT NULL::${r}_out[] AS o", "ALTER TYPE ${r}_in ADD ATTRIBUTE j json");
	}
	return ("CREATE TRIGGER $r BEFORE UPDATE ON $r FOR EACH ROW WHEN ($r(NEW.a)) EXECUTE FUNCTION suppress_redundant_updates_trigger()",
		"CREATE FUNCTION $r(int, int = 1) RETURNS bool RETURN false")
	  if $kind eq 'trigger';
	$n1->sql('DROP VIEW IF EXISTS v', %app);
	$n1->sql('CREATE EXTENSION IF NOT EXISTS unaccent', %app);
	return ("CREATE VIEW v AS SELECT unaccent('a')", 'DROP EXTENSION unaccent');
}

for my $kind ('trigger', 'extension', 'statistics', 'view')
{
	for my $reversed (0, 1)
	{
		my ($early, $late);

		# A transaction would hold the table of a statistics object, so that the other statement waits.
		if ($kind ne 'statistics')
		{
			($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
			$c->await_equal;
			is($two->query("BEGIN; $late") . $one->query($early), '', "$early, while a transaction has run $late");
			$c->await_equal;
			like($two->end, qr/40001/, 'the transaction fails');
		}

		# Node 2 tries its statement before it has applied the other.
		($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
		$c->await_equal;
		$_->query('SET paxos.read_consistency = local') for $one, $two;
		my $answer = $n2->overtaken($two, $late, sub { is($one->query($early), '', "$early is decided first") });
		like($answer, qr/42725|42883|2BP01|0A000/, 'the other statement is retried, and fails');
	}
}

# The type cache of a learner must notice that values can be sorted now.
$n1->sql($_, %app)
  for 'CREATE TYPE inner_row AS (a int, x xid); CREATE TYPE outer_row AS (i inner_row)', 'CREATE VIEW grouped AS SELECT DISTINCT NULL::outer_row AS o',
  'ALTER TYPE inner_row DROP ATTRIBUTE x';
ok($n1->try('CREATE VIEW sorted AS SELECT o FROM grouped ORDER BY o', %app)->{ok}, 'a type loses an attribute that cannot be sorted');
$c->await_equal;
unlike($n1->log_since(0) . $n2->log_since(0), qr/promised not to apply|alarm "stuck"/, 'no learner has met an error');
PaxosSchema::resync($c, $n2);
$c->same_everywhere('SELECT array_agg(altered ORDER BY table_id) FROM paxos.tables', 'a snapshot can be loaded, and brings the numbers of changes');

done_testing;
