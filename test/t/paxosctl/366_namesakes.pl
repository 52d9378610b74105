# Roles and objects that have the same name on two servers, but not the same rights or owner.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;

# Without --restart, a join that passes the checks stops before it copies a role.
sub is_refused
{
	my ($n, $token, $detail, $name, @options) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return ctl_fails($n, [ 'join', @here, @options ], 1, qr/more rights.*On this server, \Q$detail\E\.\n/s, $name, input => $token);
}

# ---- copied roles ----

psql($_, 'postgres', 'CREATE ROLE admin; CREATE ROLE staff CREATEDB ROLE admin; GRANT pg_monitor TO staff; CREATE ROLE mal') for $c->nodes;
psql($n1, 'postgres', <<'SQL');
CREATE ROLE team IN ROLE admin;
CREATE ROLE bob IN ROLE team;
CREATE ROLE dba SUPERUSER IN ROLE mal;
CREATE ROLE deputy IN ROLE postgres;
SQL
ctl_ok($n1, [ 'init', @here, qw(-d app --restart) ], 'init');
my $token = invite($n1);
my $claims = q{SELECT count(*) FROM pg_shdescription WHERE description ~ '"claim"'};

for my $case (
	(map { [ "ALTER ROLE admin $_", "ALTER ROLE admin NO$_", $_, 'admin' ] } qw(SUPERUSER CREATEROLE CREATEDB REPLICATION BYPASSRLS)),
	[ 'ALTER ROLE staff SUPERUSER', 'ALTER ROLE staff NOSUPERUSER', 'SUPERUSER', 'staff' ],
	[ 'GRANT pg_execute_server_program TO staff', 'REVOKE pg_execute_server_program FROM staff', 'membership in "pg_execute_server_program"', 'staff' ],
	[ 'CREATE ROLE paxos_peer ROLE admin', 'DROP ROLE paxos_peer', 'membership in "paxos_peer"', 'admin' ],
	[ 'GRANT postgres TO admin', 'REVOKE postgres FROM admin', 'membership in "postgres"', 'admin' ],
	[ 'GRANT staff TO admin WITH ADMIN OPTION', 'REVOKE ADMIN OPTION FOR staff FROM admin', 'more options on "staff"', 'admin' ])
{
	my ($change, $undo, $gain, $role) = @$case;
	psql($n2, 'postgres', $change);
	is_refused($n2, $token, qq{role "team" would get $gain through role "$role"}, "join stops after $change");
	psql($n2, 'postgres', $undo);
}
is(psql($n1, 'app', $claims), 0, 'the token has not been used');

my $restart = sprintf q{psql -Xq -h 127.0.0.1 -p %d -c 'ALTER ROLE admin SUPERUSER'; pg_ctl restart -s -l %s}, $n2->{port}, $n2->logfile;
is_refused($n2, $token, 'role "team" would get SUPERUSER through role "admin"', 'join checks again before it copies', '--restart-command', $restart);

# Only a superuser becomes a member of mal, and a member of postgres has all rights anyway.
psql($n2, 'postgres', 'ALTER ROLE admin NOSUPERUSER; ALTER ROLE mal CREATEROLE; GRANT pg_signal_backend TO postgres');
paxosctl($n2, [ 'join', @here, '--restart' ], input => $token);
is(psql($n2, 'app', q{SELECT state, pg_has_role('bob', 'staff', 'MEMBER') FROM paxos.status}), 'member|t', 'roles that are alike get their members');

# ---- the dry run of a conversion ----

my $obstacles = 'SELECT message FROM paxos_conversion_obstacles()';
psql($_, 'app', 'CREATE FUNCTION same() RETURNS int RETURN 1') for $n1, $n2;
psql($n2, 'app', 'DROP ROLE dba');
for my $owners ([qw(bob mal)], [qw(bob postgres)], [qw(postgres mal)])
{
	my ($here, $there) = @$owners;
	psql($n1, 'app', "ALTER FUNCTION same OWNER TO $here");
	psql($n2, 'app', "ALTER FUNCTION same OWNER TO $there");
	like(psql($n1, 'app', $obstacles), qr/function public.same\(\) exists there, and belongs to role "$there" instead of "$here"/,
		"a function of $there is in the way of one of $here");
}
psql($n1, 'app', 'ALTER FUNCTION same OWNER TO dba');
psql($n2, 'app', 'ALTER FUNCTION same OWNER TO postgres');
psql($_, 'app', 'CREATE SCHEMA alike AUTHORIZATION bob') for $n1, $n2;
is(psql($n1, 'app', $obstacles), '', 'the same owner is no obstacle, nor is a superuser that the other member lacks');
is(try_psql($n1, 'app', 'SELECT paxos_replicate_database()')->{code}, 0, '... and the database is converted');

# ---- replicated roles ----

psql($n1, 'app', 'CREATE ROLE later; GRANT later TO mal');
psql($n3, 'postgres', 'CREATE ROLE later CREATEDB; CREATE ROLE ops ROLE later; ALTER ROLE admin SUPERUSER');
$token = invite($n1);
my $kept = 'role "mal" would get membership in "ops" through role "later"';
is_refused($n3, $token, qq{$kept; role "team" would get SUPERUSER through role "admin"}, 'join stops in a replicated database');
is_refused($n3, $token, $kept, '... where a snapshot grants roles even with --no-roles', '--no-roles');
psql($n3, 'postgres', 'DROP ROLE ops');
join_cluster($n3, $token, '--no-roles');
is(psql($n3, 'app', q{SELECT count(*) FROM pg_roles WHERE pg_has_role('bob', oid, 'MEMBER') AND rolsuper OR rolname = 'later' AND rolcreatedb}),
	0, '... and replaces the attributes');

done_testing;
