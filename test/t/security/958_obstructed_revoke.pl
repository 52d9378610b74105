# A role without privileges can neither delay an administrator's REVOKE or DROP, nor keep it from the other nodes
# (src/features/roles/origin.c, src/features/table_locks/object_lock.c, src/features/ddl/origin/object.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my %locally = (options => '-c paxos.ddl=tables');
$n1->sql($_) for 'SELECT paxos_replicate_database()', <<'END';
CREATE ROLE guest LOGIN; CREATE ROLE victim LOGIN; CREATE ROLE team;
CREATE SCHEMA closed; CREATE SCHEMA mine AUTHORIZATION guest;
CREATE FUNCTION f() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION f() FROM PUBLIC
END
$c->await_equal;

# ---- open transactions ----

my $DEFAULTS = 'ALTER DEFAULT PRIVILEGES IN SCHEMA %s GRANT SELECT ON TABLES TO PUBLIC';
for my $node ($n1, $n2)
{
	for (
		[ 'ALTER ROLE guest SET jit = off', 'GRANT team TO guest; REVOKE team FROM guest; ALTER ROLE guest NOCREATEDB NOSUPERUSER' ],
		[ q{ALTER ROLE guest PASSWORD 'x'}, 'GRANT team TO guest; REVOKE team FROM guest' ],
		[ sprintf($DEFAULTS, 'closed'), 'REVOKE USAGE ON SCHEMA closed FROM victim' ],
		[ 'CREATE VIEW mine.v AS SELECT f()', 'REVOKE EXECUTE ON FUNCTION f() FROM victim' ])
	{
		my ($held, $statement) = @$_;
		my $open = $node->session(%guest);
		$open->query("BEGIN; $held") eq '' or BAIL_OUT("$held has failed");
		is($n1->try("SET lock_timeout = '20s'; $statement")->{err}, '', "on node $node->{number}, $held does not block $statement");
		$open->close;
	}
}

my ($first, $other) = map { session_on($_) } $n2, $n1;
for ([ 'ALTER ROLE guest SET jit = off', 'ALTER ROLE guest SET jit = on' ], [ q{ALTER ROLE guest PASSWORD 'x'}, 'ALTER ROLE guest CREATEDB' ],
	[ 'ALTER ROLE team SET jit = off', 'ALTER ROLE team SUPERUSER; ALTER ROLE team NOSUPERUSER' ])
{
	$first->query("BEGIN; $_->[0]");
	blocks($other, $_->[1]);
	is($first->end . $other->answer, '', "changes of the same part of a role wait for each other: $_->[1]");
}
$first->query('BEGIN; GRANT team TO guest');
$n1->sql(q{ALTER ROLE guest PASSWORD 'y'; ALTER ROLE guest SET jit = off}, %guest);
$n2->sql('SELECT paxos_barrier()');
is($first->end, '', "a role's change of itself does not end an administrator's transaction");

$n1->sql('CREATE SCHEMA mine_alone', %locally);
my $holder = $n1->session(%guest);
$holder->query('BEGIN; ALTER SCHEMA mine_alone OWNER TO postgres');
is($n1->try(q{SET lock_timeout = '20s'; DROP SCHEMA mine_alone})->{err}, '', 'an ALTER SCHEMA without effect locks nothing');
$holder->close;

# ---- an owner that cannot look up its own function ----

$n1->sql(q{CREATE TYPE mine.e AS ENUM ('a')}, %guest);
$n1->sql('CREATE FUNCTION g(mine.e[]) RETURNS int RETURN 1; ALTER FUNCTION g OWNER TO victim');
is($n1->try('REVOKE ALL ON ALL FUNCTIONS IN SCHEMA public FROM PUBLIC')->{sqlstate}, '00000', "REVOKE does not need the owner's USAGE on an argument's schema");
is($n2->sql_after_barrier(q{SELECT has_function_privilege('guest', 'g(mine.e[])', 'EXECUTE')}), 'f', 'and reaches other nodes');

# ---- default privileges in another role's schema ----

sub schemas { my ($node) = @_; return $node->sql_after_barrier(q{SELECT string_agg(nspname, ',') FROM pg_namespace WHERE nspname LIKE 'going%'}); }

$n1->sql("CREATE SCHEMA going$_") for 1 .. 4;
$n1->sql('CREATE TABLE going2.t (id int PRIMARY KEY)');
$c->await_equal;
$n2->sql(sprintf($DEFAULTS, "going$_"), %guest, %locally) for 1 .. 4;
$n1->sql($_) for 'DROP SCHEMA going1', 'DROP SCHEMA going2 CASCADE';
$n2->sql('DROP SCHEMA going3 CASCADE');
is(schemas($n2), 'going4', 'local default privileges do not keep a replicated schema');
$c->misses_the_log($n2, sub { $n1->sql('DROP SCHEMA going4') });
is(schemas($n2), '', 'nor do they keep a snapshot from dropping it');

for my $behavior ('RESTRICT', 'CASCADE')
{
	$_->sql('CREATE SCHEMA IF NOT EXISTS here AUTHORIZATION victim', %locally) for $c->nodes;
	$n1->sql('CREATE TABLE here.t (a int)', %locally);
	$n1->sql(sprintf($DEFAULTS, 'here'), %guest);
	my $count = q{SELECT count(*) FROM pg_default_acl WHERE defaclnamespace = to_regnamespace('here')};
	$n1->fails('DROP SCHEMA here', '2BP01', qr/other objects depend on it/, 'a local schema with a table needs CASCADE');
	is($n2->sql_after_barrier($count), 1, 'and keeps its replicated default privileges');
	if ($behavior eq 'RESTRICT')
	{
		my $creator = $n1->session;
		$n1->sql('DROP TABLE here.t');
		$creator->query('SET paxos.ddl = tables; BEGIN; CREATE TABLE here.t (a int)');
		$n1->fails(q{SET lock_timeout = '100ms'; DROP SCHEMA here}, '55P03', qr/lock timeout/, 'it waits for a table that is being created');
		is($n2->sql_after_barrier($count), 1, 'before it drops anything');
		$creator->query('ROLLBACK');
	}
	is($n1->try("DROP SCHEMA here, here $behavior", user => 'victim')->{sqlstate}, '00000', "they do not keep it from DROP SCHEMA $behavior");
	is($n2->sql_after_barrier($count), 0, 'and go on all nodes');
}

$n1->sql('CREATE FUNCTION pg_catalog.pinned() RETURNS int RETURN 1');
$n1->fails('DROP SCHEMA pg_catalog', '2BP01', qr/required by the database system/, 'without CASCADE');
is($n2->sql_after_barrier('SELECT pinned()'), 1, 'nothing else is dropped, even if it does not show among the dependencies');

# ---- the defaults of the database ----

$n1->sql('ALTER DATABASE postgres OWNER TO guest');
$n1->sql(q{ALTER DATABASE postgres SET paxos.ddl = 'tables'}, %guest);
$n1->sql('REVOKE team FROM guest');
is($n2->sql_after_barrier(q{SELECT pg_has_role('guest', 'team', 'MEMBER')}), 'f', "the database's owner cannot make a REVOKE local");
$n1->sql('SET paxos.ddl = tables; GRANT team TO guest');
is($n2->sql_after_barrier(q{SELECT pg_has_role('guest', 'team', 'MEMBER')}), 'f', 'the session that issues a statement can');

$n1->sql(q{ALTER DATABASE postgres RESET ALL; ALTER DATABASE postgres SET application_name = 'paxos node'}, %guest);
local $ENV{PGAPPNAME} = '';
is($n1->sql(q{SELECT current_setting('application_name'), current_setting('paxos.ddl')}),
	'paxos node|database', 'nor can it make clients count as nodes');

done_testing();
