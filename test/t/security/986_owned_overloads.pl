# DROP OWNED and REASSIGN OWNED run a statement for each replicated object.  The owner of the argument types of a function
# or operator exchanges their names meanwhile.  The statement must not reach another role's overload (src/features/roles/owned.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE victim; CREATE ROLE leaver; CREATE ROLE app LOGIN IN ROLE leaver;'
	  . ' GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO PUBLIC');
$n1->sql("CREATE SCHEMA $_; GRANT ALL ON SCHEMA $_ TO PUBLIC; CREATE TYPE $_.t AS ENUM (); CREATE TYPE $_.u AS ENUM ()", %app) for qw(a b);
$c->await_equal;
my ($admin, $owner) = ($n1->session, $n2->session(%app));

sub await_blocked_by
{
	my ($blocker) = @_;
	return $n1->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE blocker_pid = $blocker->{pid}");
}

# The comment locks the function on all nodes, but does not hold up the trial on the other node.
sub swap_during
{
	my ($statement, $name, $theirs, $swap) = @_;
	$n1->sql(<<"SQL");
SET ROLE leaver;
CREATE FUNCTION $name(a.t) RETURNS int RETURN 1;
CREATE FUNCTION ${name}_inner() RETURNS int RETURN 1;
CREATE OR REPLACE FUNCTION $name(a.t) RETURNS int RETURN ${name}_inner();
SET ROLE victim;
CREATE FUNCTION $name($theirs) RETURNS int RETURN 2
SQL
	$c->await_equal;
	$owner->query("BEGIN; COMMENT ON FUNCTION $name(a.t) IS 'held'");
	$admin->ask($statement);
	await_blocked_by($owner);
	$owner->query("$swap; COMMIT");
	unlike($admin->answer, qr/ERROR/, "$statement succeeds");
	return $n2->sql_after_barrier("SELECT string_agg(proowner::regrole::text, ' ' ORDER BY oid) FROM pg_proc WHERE proname = '$name'");
}

my $TYPES = 'ALTER TYPE a.t RENAME TO x; ALTER TYPE a.u RENAME TO t; ALTER TYPE a.x RENAME TO u';
my $SCHEMAS = 'ALTER SCHEMA a RENAME TO x; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA x RENAME TO b';
is(swap_during('DROP OWNED BY leaver', 'f', 'a.u', $TYPES), 'victim', 'the overload stays when the types are renamed');
is(swap_during('DROP OWNED BY leaver', 'g', 'b.t', $SCHEMAS), 'victim', 'and when their schemas are');
is(swap_during('REASSIGN OWNED BY leaver TO app', 'h', 'a.u', $TYPES), 'app victim', 'it keeps its owner');

# ---- a type moves to a schema that the statement has not seen, which is then renamed ----
$n1->sql("CREATE SCHEMA $_; GRANT ALL ON SCHEMA $_ TO PUBLIC", %app) for qw(c d);
$n1->sql(<<'SQL');
CREATE TYPE base AS ENUM ();
SET ROLE leaver;
CREATE FUNCTION gate() RETURNS int RETURN 1;
CREATE DOMAIN moved AS base;
SET ROLE victim;
CREATE DOMAIN d.moved AS int;
RESET ROLE;
ALTER TYPE base OWNER TO leaver
SQL
$c->await_equal;
my $mover = $n2->session(%app);
$owner->query(q{BEGIN; COMMENT ON FUNCTION gate() IS 'held'});
$admin->ask('DROP OWNED BY leaver');
await_blocked_by($owner);
$mover->query($_) for 'ALTER DOMAIN moved SET SCHEMA c', q{BEGIN; COMMENT ON DOMAIN c.moved IS 'held'};
$n1->sql('SELECT paxos_barrier()');
$owner->query('ROLLBACK');
await_blocked_by($mover);
$mover->query('ALTER SCHEMA c RENAME TO x; ALTER SCHEMA d RENAME TO c; COMMIT');
$admin->answer;
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_type WHERE typname = 'moved' AND typowner = 'victim'::regrole}), 1, 'its namesake stays');
$n1->sql('DROP OWNED BY leaver');

# ---- all kinds of objects that have argument types ----
my $OBJECTS = <<'SQL';
SET ROLE leaver;
CREATE FUNCTION plain(a.t, VARIADIC a.u[], OUT o int) RETURN 1;
CREATE FUNCTION unary(a.t) RETURNS int RETURN 1;
CREATE FUNCTION step(int, a.t) RETURNS int RETURN 1;
CREATE FUNCTION tick(int) RETURNS int RETURN 1;
CREATE PROCEDURE proc(OUT o int, a.t) LANGUAGE sql AS 'SELECT 1';
CREATE AGGREGATE agg(a.t) (sfunc = step, stype = int);
CREATE AGGREGATE star(*) (sfunc = tick, stype = int);
CREATE AGGREGATE ordered(int ORDER BY a.t) (sfunc = step, stype = int);
CREATE OPERATOR ### (rightarg = a.t, function = unary);
CREATE OPERATOR ### (leftarg = int, rightarg = a.t, function = step);
SQL
my $OWNED = q{SELECT count(*) FROM pg_shdepend WHERE refobjid = '%s'::regrole};
$n1->sql("CREATE ROLE heir; CREATE ROLE guest; $OBJECTS GRANT ALL ON ROUTINE plain, proc, agg, star, ordered TO guest");
$n1->sql('DROP OWNED BY guest');
is($n2->sql_after_barrier(sprintf($OWNED, 'guest')), 0, 'privileges on them are revoked');
$n1->sql('REASSIGN OWNED BY leaver TO heir');
is($n2->sql_after_barrier(sprintf($OWNED, 'heir')), 10, 'they are reassigned');
$n1->sql('DROP OWNED BY heir');
is($n2->sql_after_barrier(sprintf($OWNED, 'heir')), 0, 'and dropped');

done_testing;
