# After "join", roles can do no more on the new server than in the cluster.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
my @join = ('join', @here, '--restart');
psql($n1, 'postgres', 'CREATE ROLE owner; CREATE DATABASE app OWNER owner');
ctl_ok($n1, [ 'init', @here, qw(-d app --restart) ], 'init');
psql($n1, 'app', <<'SQL');
REVOKE ALL ON DATABASE app FROM PUBLIC;
REVOKE ALL ON SCHEMA public FROM PUBLIC;
REVOKE CREATE ON SCHEMA public FROM pg_database_owner;
GRANT USAGE ON SCHEMA public TO paxos_node, paxos_invited;
SQL

# ---- an empty server, whose roles connect while join waits for the restart ----

psql($n1, 'app', 'CREATE ROLE web; GRANT CONNECT ON DATABASE app TO web');
psql($n2, 'postgres', q{CREATE ROLE tenant LOGIN PASSWORD 'x'; CREATE ROLE web LOGIN PASSWORD 'x'});
my $token = invite($n1);
ctl_fails($n2, [ 'join', @here ], 3, qr/must be restarted/, 'join creates the database', input => $token);
$n2->restart;

sub stay_connected
{
	my ($role, %env) = @_;
	return start_program($n2, [ qw(psql -X -h 127.0.0.1 -d app -p), $n2->{port}, '-c', 'SELECT pg_sleep(600)' ], env => { PGUSER => $role, PGPASSWORD => 'x', %env });
}

my $sleeping = q{SELECT string_agg(usename, ' ' ORDER BY usename) FROM pg_stat_activity WHERE wait_event = 'PgSleep'};
my $starting = q{SELECT count(*) FROM pg_locks WHERE classid = 'pg_database'::regclass};
my @clients = map { stay_connected($_) } qw(tenant web);
$n2->poll_sql("SELECT ($sleeping) = 'tenant web'");

# A reload would end the delay, so this one starts while join waits to create a role.
my $holder = $n2->session;
$holder->query('BEGIN; CREATE ROLE owner');
my $running = start_program($n2, [ 'paxosctl', @join ], input => $token);
$n2->poll_sql(q{SELECT count(*) > 0 FROM pg_locks WHERE locktype = 'transactionid' AND NOT granted});
push @clients, stay_connected('tenant', PGOPTIONS => '-c post_auth_delay=600');
$n2->poll_sql("SELECT ($starting) = 1");
$holder->query('ROLLBACK');

my $joined = finish_program($running);
is($joined->{code}, 0, 'the server joins');
unlike($joined->{err}, qr/warning/, '... without a warning');
my $public = q{SELECT nspowner::regrole, nspacl FROM pg_namespace WHERE nspname = 'public'};
is(psql($n2, 'app', $public), psql($n1, 'app', $public), 'public has the same owner and privileges as in the cluster');
is(psql($n2, 'app', $sleeping), 'web', 'only the role with CONNECT keeps its session');
ok($n2->poll_sql("SELECT ($starting) = 0"), 'a session that is still starting is terminated');
kill 'TERM', $_->{pid} for @clients;
finish_program($_) for @clients;

# ---- a database in which pg_database_owner has objects and privileges ----

psql($n3, 'postgres', 'CREATE DATABASE app');
psql($n3, 'app', <<'SQL');
CREATE ROLE web;
CREATE ROLE backup;
GRANT CREATE ON DATABASE app TO web, backup;
CREATE TABLE audit (x int);
CREATE SCHEMA dba AUTHORIZATION pg_database_owner;
CREATE SCHEMA more CREATE TABLE t (x int);
GRANT CREATE ON SCHEMA more TO pg_database_owner;
GRANT SELECT (x) ON more.t TO pg_database_owner;
CREATE POLICY p ON more.t TO pg_database_owner USING (true);
ALTER DEFAULT PRIVILEGES IN SCHEMA more GRANT SELECT ON TABLES TO pg_database_owner;
CREATE FUNCTION more.f() RETURNS int RETURN 1;
ALTER FUNCTION more.f OWNER TO pg_database_owner;
SELECT lo_create(7);
GRANT SELECT ON LARGE OBJECT 7 TO pg_database_owner;
SQL
$token = invite($n1);
my $objects = join ', ', 'column x of table more.t', 'default privileges [^,]*', 'function more.f\(\)', 'large object 7', 'policy p on table more.t', 'schema more';
ctl_fails($n3, \@join, 1, qr/would get them: $objects\./, 'join names what the owner would get', input => $token);
psql($n3, 'app', 'DROP SCHEMA more CASCADE; SELECT lo_unlink(7)');

like(join_cluster($n3, $token)->{err}, qr/schema "public" is not given/, '... and warns of a schema with a local table');
is(psql($n3, 'app', q{SELECT pg_has_role('owner', 'pg_database_owner', 'USAGE')}), 't', "the database has the cluster's owner");
like(try_psql($n3, 'app', "SET ROLE owner; DROP SCHEMA $_ CASCADE")->{err}, qr/must be owner/, "... but schema $_ has not") for qw(public dba);
is(psql($n3, 'app', q{SELECT has_schema_privilege('public', 'public', 'USAGE')}), 'f', 'public is as private as in the cluster');
is(psql($n3, 'app', q{SELECT has_database_privilege('web', 'app', 'CREATE'), has_database_privilege('backup', 'app', 'CREATE')}),
	'f|t', "the cluster's role loses a local privilege, and a local role does not");

done_testing;
