# CREATE TABLE IF NOT EXISTS ... INHERITS must not link a table that another role has created after the trial (src/features/ddl/apply/definition.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n1->sql('CREATE TABLE mine (secret text); CREATE FUNCTION gate() RETURNS int RETURN 1', %app);
my ($issuer, $holder, $dropper) = map { $n1->session(%app) } 1 .. 3;
$_->query('SET paxos.row_locks = local') for $issuer, $holder, $dropper;

# False if its statement has ended instead.
sub waits_for
{
	my ($session, $type) = @_;
	my $waits = "SELECT count(*) FROM pg_locks WHERE pid = $session->{pid} AND NOT granted AND locktype = '$type'";
	PaxosCluster::poll("a wait for a lock of type $type", sub { $session->answered || $n1->sql($waits) });
	return !$session->answered;
}

# The trial waits for the name of its index.  Afterwards the statement waits for the function, unless the DROP has given up its request by then.
sub stops_after_trial
{
	$holder->query('BEGIN; SET paxos.ddl = tables; CREATE TABLE held () USING heap; RESET paxos.ddl');
	$issuer->ask('CREATE TABLE IF NOT EXISTS payroll (id int DEFAULT gate() CONSTRAINT held PRIMARY KEY) INHERITS (mine)');
	waits_for($issuer, 'transactionid');
	$dropper->ask('BEGIN; DROP FUNCTION gate()');
	waits_for($dropper, 'object');
	$holder->query('ROLLBACK');
	$dropper->answer;
	return 1 if waits_for($issuer, 'object');
	$issuer->answer;
	$dropper->query('ROLLBACK');
	$n1->sql('DROP TABLE IF EXISTS payroll');
	return 0;
}

PaxosCluster::poll('the statement stops after its trial', \&stops_after_trial);
$n2->sql(q{CREATE TABLE payroll (id int PRIMARY KEY, secret text); INSERT INTO payroll VALUES (1, 'hidden')});
$n1->sql_after_barrier('SELECT 1');
$dropper->query('ROLLBACK');
unlike($issuer->answer, qr/ERROR/, 'the statement finds the table');

is($n1->try('TABLE payroll', %app)->{sqlstate}, '42501', "the role has no privilege on the superuser's table");
is($_->sql_after_barrier('SELECT count(*) FROM pg_inherits'), 0, 'which has no parent') for $c->nodes;
is($n1->sql('TABLE mine', %app), '', 'so the role reads nothing');
$n1->sql(q{UPDATE mine SET secret = 'changed'}, %app);
is($n2->sql_after_barrier('SELECT secret FROM payroll'), 'hidden', 'and writes nothing');

done_testing;
