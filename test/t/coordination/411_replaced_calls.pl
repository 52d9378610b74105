# setval(), pg_notify() and the advisory lock functions where the planner does not see the call,
# and the privileges that they need.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY) USING paxos');
$c->await_equal;
$n2->sql(<<'END');
CREATE PROCEDURE echo(INOUT x text) LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION by_default(got bool DEFAULT pg_try_advisory_lock(1)) RETURNS bool
	LANGUAGE plpgsql AS 'BEGIN RETURN got; END';
CREATE FUNCTION wrapped(bigint) RETURNS bool LANGUAGE sql AS 'SELECT pg_try_advisory_lock($1)';
CREATE OPERATOR !!! (RIGHTARG = bigint, FUNCTION = pg_try_advisory_lock);
CREATE TABLE checked (id int CHECK (pg_try_advisory_lock(id)));
CREATE TABLE checked_wrapped (id int CHECK (wrapped(id)));
CREATE TABLE filled (id int, got bool DEFAULT pg_try_advisory_lock(1));
CREATE TABLE noisy (id int CHECK (pg_notify('x', 'y') IS NOT NULL));
END

my $holder = $n1->session;
$holder->query('SELECT pg_advisory_lock(1), pg_advisory_lock(1, 2); LISTEN x');

# ---- calls that are replaced ----
my $prepare = 'PREPARE p(text) AS SELECT $1;';
my %tries = (
	'CALL' => 'CALL echo(CALL_::text)',
	'CALL with a named argument' => 'CALL echo(x => CASE WHEN true THEN CALL_::text END)',
	'EXECUTE' => "$prepare EXECUTE p(CALL_)",
	'CREATE TABLE AS EXECUTE' => "$prepare CREATE TEMP TABLE r AS EXECUTE p(CALL_); TABLE r");
for my $form (sort keys %tries)
{
	my @calls = ('pg_try_advisory_lock(1)', 'pg_catalog.pg_try_advisory_xact_lock_shared(1, 2)',
		'pg_try_advisory_lock(3)');
	is(join(' ', map { $n2->sql($tries{$form} =~ s/CALL_/$_/r) } @calls),
		'false false true', "$form respects the locks of other nodes");
	$n2->poll_sql('SELECT count(*) = 2 FROM paxos.locks');
}
like($n2->sql("$prepare EXPLAIN VERBOSE EXECUTE p(pg_try_advisory_lock(1))"),
	qr/'false'/, 'EXPLAIN EXECUTE');
is($n2->sql('SELECT by_default()'), 'f', 'the default of an argument');

my $drawn = "SELECT nextval('t_id_seq')";
$n2->sql("CALL echo(setval('t_id_seq', 1000)::text)");
cmp_ok($n1->sql_after_barrier($drawn), '>', 1000, 'setval() in CALL reaches other nodes');
$n2->sql("$prepare EXECUTE p(setval('t_id_seq', 2000))");
cmp_ok($n1->sql_after_barrier($drawn), '>', 2000, 'and in EXECUTE');

$n2->sql("BEGIN; INSERT INTO t DEFAULT VALUES; CALL echo(pg_notify('x', 'call')::text);"
	  . "$prepare EXECUTE p(pg_notify('x', 'execute')); NOTIFY x, 'last'; COMMIT");
my $heard = '';
PaxosCluster::poll('notifications', sub { ($heard .= $holder->query('SELECT')) =~ /"last"/ });
like($heard, qr/"call".*"execute"/s, 'pg_notify() in CALL and EXECUTE reaches other nodes');

# ---- calls that cannot be replaced are never silently local ----
$n2->fails($_, '0A000', qr/cannot acquire a cluster-wide lock/, 'refused: ' . s/\n.*//sr)
  for 'INSERT INTO checked VALUES (1)', 'SELECT !!! 1', "COPY filled (id) FROM STDIN;\n1\n\\.\n";
$n2->fails('INSERT INTO checked_wrapped VALUES (1)', '23514', qr/check/, 'the hint works');
is($n2->sql('SET paxos.advisory_locks = local; SELECT !!! 1'), 't', 'local locks work anywhere');
like(
	$n2->try('INSERT INTO noisy VALUES (1)')->{err},
	qr/WARNING.*pg_notify\(\) affects only this node/,
	'pg_notify() warns');

# ---- privileges ----
$n2->sql('CREATE ROLE app LOGIN; CREATE SEQUENCE s; ALTER SEQUENCE s OWNER TO app');
my %calls = (
	'setval(regclass, bigint)' => "setval('s', 7)",
	'setval(regclass, bigint, boolean)' => "setval('s', 7, true)",
	'pg_notify(text, text)' => "pg_notify('a', 'b')",
	'pg_advisory_xact_lock(bigint)' => 'pg_advisory_xact_lock(5)',
	'pg_try_advisory_xact_lock(int, int)' => 'pg_try_advisory_xact_lock(5, 5)');

# Which of them are refused, in a query and in an argument.
sub refused
{
	my $app = $n2->session(user => 'app');
	$app->query($prepare);
	return join ' ', map {
		my $function = $_;
		map { $app->query($_) =~ /ERROR:  (\w+)/ ? "$function $1" : () }
		  "SELECT $calls{$function}", "EXECUTE p($calls{$function})"
	} sort keys %calls;
}

like($n2->try('REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA paxos FROM PUBLIC')->{err},
	qr/NOTICE.*remains executable by PUBLIC/, 'closing schema paxos spares the replacements');
is(refused(), '', 'the built-in functions still work');
$n2->sql('CREATE TABLE versioned (id int PRIMARY KEY) USING paxos; INSERT INTO versioned VALUES (1); GRANT SELECT ON versioned TO PUBLIC');
like($n2->try('SELECT xmin FROM versioned', user => 'app')->{out}, qr/^\d+$/, 'and so does xmin');
for my $function (sort keys %calls)
{
	$n2->sql("REVOKE EXECUTE ON FUNCTION pg_catalog.$function FROM PUBLIC");
	is(refused(), "$function 42501 $function 42501", "REVOKE on $function refuses that one only");
	$n2->sql("GRANT EXECUTE ON FUNCTION pg_catalog.$function TO PUBLIC");
}
$n2->sql('REVOKE EXECUTE ON FUNCTION pg_catalog.setval(regclass, bigint, boolean) FROM PUBLIC');
$n2->fails("SELECT paxos.setval('s', 7, true)",
	'42501', qr/setval/, 'the replacement is no way around it', user => 'app');
done_testing;
