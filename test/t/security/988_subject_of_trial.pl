# PostgreSQL checks the privileges for DDL on a replicated object in the trial, where it looks up the name again.  If the
# name has passed to another object by then, the statement must not be applied to the first one (src/features/ddl/origin/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app');
$n1->sql('CREATE SCHEMA closed; GRANT USAGE ON SCHEMA closed TO PUBLIC; GRANT CREATE ON SCHEMA closed TO victim');
$n1->sql('CREATE SCHEMA own', %app);
my ($issuer, $holder) = ($n1->session(%app), $n1->session(%app));

sub await_blocked
{
	my ($session) = @_;
	return $n1->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $session->{pid} AND NOT granted");
}

# The first schema of the search path appears while the trial waits for the function.  It is local, so no other DDL is applied.
sub redirect
{
	my ($schema, $name, $owner_of_decoy, $statement) = @_;
	$n1->sql("SET paxos.ddl = tables; CREATE SCHEMA decoy AUTHORIZATION app; CREATE FUNCTION decoy.$name() RETURNS int RETURN 0;"
		  . " ALTER FUNCTION decoy.$name() OWNER TO $owner_of_decoy");
	$holder->query("BEGIN; SELECT pg_get_object_address('function', '{$schema,$name}', '{}')");
	$issuer->query("SET search_path = first, $schema");
	$issuer->ask($statement);
	await_blocked($issuer);
	$holder->query('SET LOCAL paxos.ddl = tables; ALTER SCHEMA decoy RENAME TO first; COMMIT');
	$issuer->answer;
	$n1->sql('SET paxos.ddl = tables; DROP SCHEMA first CASCADE');
	return;
}

sub owner_of
{
	my ($function) = @_;
	return $n2->sql_after_barrier("SELECT proowner::regrole FROM pg_proc WHERE oid = to_regproc('$function')");
}

$n1->sql("CREATE FUNCTION closed.$_() RETURNS int RETURN 1") for qw(taken renamed moved stuck);
$n1->sql('ALTER FUNCTION closed.stuck() OWNER TO app');
$n1->sql('CREATE FUNCTION own.given() RETURNS text SECURITY DEFINER RETURN current_user', %app);

redirect('closed', 'taken', 'app', 'ALTER FUNCTION taken() OWNER TO app');
is(owner_of('closed.taken'), 'postgres', "a role does not get a superuser's function");
redirect('closed', 'renamed', 'app', 'ALTER FUNCTION renamed() RENAME TO other');
is(owner_of('closed.renamed'), 'postgres', 'nor rename it');
redirect('closed', 'moved', 'app', 'ALTER FUNCTION moved() SET SCHEMA own');
is(owner_of('closed.moved'), 'postgres', 'nor move it');

# PostgreSQL checks nothing if the owner stays the same.
redirect('own', 'given', 'postgres', 'ALTER FUNCTION given() OWNER TO postgres');
is(owner_of('own.given'), 'app', 'it does not give its own function to a superuser');
redirect('closed', 'stuck', 'app', 'ALTER FUNCTION stuck() RENAME TO chosen');
is(owner_of('closed.stuck'), 'app', 'nor rename it without the CREATE privilege');

my $ALTERED = 'SELECT sum(altered) FROM paxos.object';
my $altered = $n1->sql($ALTERED);
is($n1->try('ALTER FUNCTION closed.taken() OWNER TO postgres', %app)->{sqlstate}, '00000', 'any role may set the owner that a function has');
is($n1->sql($ALTERED), $altered, 'which changes nothing');

# ---- CREATE finds another role's local object in the schema that it has chosen ----
$_->sql('SET paxos.ddl = tables; CREATE SCHEMA here; GRANT ALL ON SCHEMA here TO PUBLIC') for $c->nodes;
$n1->sql('SET paxos.ddl = tables; CREATE SCHEMA decoy AUTHORIZATION app; SET ROLE victim; CREATE FUNCTION here.private() RETURNS int RETURN 1');
my $queued = $n1->session(%app);
$holder->query(q{BEGIN; SELECT pg_get_object_address('schema', '{here}', '{}')});
$queued->ask(q{SET paxos.ddl = tables; DROP SCHEMA here});
await_blocked($queued);
$issuer->query('SET search_path = first, here');
$issuer->ask('CREATE FUNCTION private() RETURNS int RETURN 0');
await_blocked($issuer);
$holder->query('SET LOCAL paxos.ddl = tables; ALTER SCHEMA decoy RENAME TO first; COMMIT');
$_->answer for $queued, $issuer;
is(owner_of('here.private'), '', "another role's local function is not replicated");

done_testing;
