# A DROP can wait for a lock after it has checked the owner of an object, or has found what depends on it.  It must not
# drop what has been taken out of its reach meanwhile (src/features/ddl/origin/drop.c, src/features/ddl/origin/cascade.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my %victim = (user => 'victim');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app, victim');
my ($issuer, $holder, $remote) = ($n1->session(%app), $n1->session, $n2->session);

# The statement waits for the transaction that $held begins, while $meanwhile runs.  Returns its answer.
# A reader on the other node holds it up after its trial.
sub delayed
{
	my ($held, $statement, $meanwhile) = @_;
	my $session = $held =~ /^TABLE/ ? $remote : $holder;
	$n2->sql('SELECT paxos_barrier()');
	$session->query("BEGIN; $held");
	$issuer->ask($statement);
	$n2->poll_sql('SELECT count(*) > 0 FROM pg_locks WHERE NOT granted') if $session == $remote;
	$n1->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE pid = $issuer->{pid} AND state = 'active' AND wait_event IS NOT NULL");
	$n1->sql("SET paxos.row_locks = local; SET lock_timeout = '20s'; $meanwhile") if $meanwhile;
	$session->query('COMMIT');
	return $issuer->answer;
}

sub is_kept
{
	my ($query, $name) = @_;
	$n2->sql('SELECT paxos_barrier()');
	return is($n2->try($query)->{sqlstate}, '00000', $name);
}

my $GATE = 'CREATE TABLE IF NOT EXISTS gate (a int PRIMARY KEY)';
$n1->sql("$GATE; CREATE TABLE plain (a int PRIMARY KEY)", %app);
like(delayed('LOCK gate', 'DROP TABLE gate, plain', 'ALTER TABLE plain OWNER TO victim'), qr/must be owner of table plain/, 'DROP TABLE fails');
is_kept('TABLE plain', 'the new owner keeps the table');

$n1->sql("$GATE; CREATE TABLE tree (a int PRIMARY KEY) PARTITION BY RANGE (a)", %app);
delayed('LOCK gate', 'DROP TABLE gate, tree', 'ALTER TABLE tree OWNER TO victim');
is_kept('TABLE tree', 'and a partitioned table');

$n1->sql("$GATE; CREATE DOMAIN amount AS int; ALTER TABLE gate ADD b amount", %app);
like(delayed('TABLE gate', 'DROP DOMAIN amount CASCADE', 'ALTER DOMAIN amount OWNER TO victim; CREATE TABLE account (a int PRIMARY KEY, b amount)'),
	qr/must be owner of type amount/, 'DROP DOMAIN fails');
is_kept('SELECT b FROM account', 'a column of the domain is kept');

$_->sql('SET paxos.ddl = tables; CREATE SCHEMA here AUTHORIZATION app') for $c->nodes;
$n1->sql('CREATE TABLE here.moved (a int PRIMARY KEY); CREATE DOMAIN here.d AS int; ALTER TABLE gate ADD c here.d');
delayed('TABLE gate', 'DROP SCHEMA here CASCADE', 'ALTER TABLE here.moved SET SCHEMA public');
is_kept('TABLE public.moved', 'a table that has left a local schema');

$n1->sql('CREATE DOMAIN price AS int', %app);
$n1->sql('CREATE TABLE item (a int PRIMARY KEY, b price); INSERT INTO item VALUES (1, 2)', %victim);
delayed('ALTER TABLE item ALTER b TYPE int', 'DROP DOMAIN price CASCADE');
is_kept('SELECT b FROM item', 'a column that has got another type');
is($n2->sql(q{SELECT to_regtype('price')}), '', 'its former domain is dropped');

done_testing;
