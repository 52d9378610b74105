# "join" gives no privileges to what ordinary roles have created on the new server, or that they lack in the cluster.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
my @join = ('join', @here, '--restart');
psql($_, 'postgres', 'CREATE ROLE owner; CREATE DATABASE app OWNER owner') for $n1, $n2;
psql($_, 'app', 'CREATE SCHEMA consensus AUTHORIZATION owner') for $n1, $n2;

like(ctl_ok($n1, [ 'init', @here, qw(-d app --restart --schema consensus) ], 'init')->{err},
	qr/warning: schema "consensus" belongs to role "owner"/, "... warns of an ordinary role's schema");
psql($n1, 'app', 'ALTER SCHEMA consensus OWNER TO postgres; REVOKE SELECT ON paxos.members FROM PUBLIC; GRANT SELECT ON paxos.members TO paxos_invited');

my $revoked = paxosctl($n1, [qw(invite --json)])->{json};
psql($n1, 'app', "ALTER DEFAULT PRIVILEGES FOR ROLE owner GRANT SELECT ON TABLES TO $revoked->{role}; SELECT paxos.close_invitation('$revoked->{role}')");
ctl_fails($n2, \@join, 7, qr/has expired/, 'a token is revoked although its role cannot be dropped', input => $revoked->{token});

# Timestamps in this zone are not read back as they are printed.
psql($n1, 'app', <<'SQL');
ALTER DATABASE app SET timezone = 'UTC-150';
CREATE ROLE expired VALID UNTIL '2020-01-01Z';
ALTER SCHEMA public OWNER TO postgres;
REVOKE ALL ON SCHEMA public FROM PUBLIC;
CREATE TABLE t (id int PRIMARY KEY) USING paxos;
SQL
my $token = invite($n1);
is(psql($n1, 'app', q{SELECT max(rolvaliduntil) <= now() + '1h' FROM pg_roles}), 't', 'the time zone does not extend a token');

psql($n2, 'app', 'CREATE ROLE other; ALTER DATABASE app OWNER TO other');
ctl_fails($n2, \@join, 1, qr/database "app" of this server belongs to role "other"/, "another role's database is refused", input => $token);
psql($n2, 'app', 'ALTER DATABASE app OWNER TO owner');
ctl_fails($n2, \@join, 1, qr/schema "consensus" of this server belongs to role "owner"/, "another role's schema is refused", input => $token);
psql($n2, 'app', 'DROP SCHEMA consensus; CREATE ROLE paxos_node; CREATE FUNCTION f() RETURNS int SECURITY DEFINER RETURN 1; ALTER FUNCTION f OWNER TO paxos_node');
ctl_fails($n2, \@join, 1, qr/not safe to use.*owns objects/s, 'so is a role paxos_node that has a function', input => $token);
psql($n2, 'app', 'DROP FUNCTION f');

join_cluster($n2, $token);
is(psql($n2, 'app', "SELECT has_schema_privilege('owner', '$_', 'USAGE')"), 'f', "schema $_ is as private as in the cluster") for qw(consensus public);
is(psql($n2, 'app', q{SELECT rolvaliduntil = '2020-01-01Z' FROM pg_roles WHERE rolname = 'expired'}), 't', 'a password keeps its expiry');

# ---- The extension is replaced while paxosctl runs.

my @init = ('init', @here, qw(-d postgres --restart));

# The library would keep the schema from being dropped.
sub install_and_unload
{
	for my $sql ('ALTER SYSTEM SET shared_preload_libraries = paxos_ext', 'CREATE EXTENSION paxos_ext; ALTER SYSTEM RESET ALL')
	{
		psql($n3, 'postgres', $sql);
		$n3->restart;
	}
	return;
}

install_and_unload();
my $dropping = $n3->session;
$dropping->query('BEGIN; DROP SCHEMA public CASCADE; CREATE SCHEMA paxos CREATE VIEW node AS SELECT');
my $running = start_program($n3, [ 'paxosctl', @init ]);
$n3->poll_sql('SELECT count(*) > 0 FROM pg_locks WHERE NOT granted');
$dropping->query('COMMIT');
like(finish_program($running)->{err}, qr/extension "paxos_ext" does not exist/, 'another schema paxos is not read');

$dropping->query('DROP SCHEMA paxos CASCADE; CREATE SCHEMA public');
$dropping->close;
install_and_unload();
my $restart = sprintf q{psql -Xq -h 127.0.0.1 -p %d -c 'DROP SCHEMA public CASCADE'; pg_ctl restart -s -l %s}, $n3->{port}, $n3->logfile;
ctl_fails($n3, [ @init, '--restart-command', $restart ], 1, qr/has been replaced meanwhile/, 'the extension is checked after a restart');

psql($n3, 'postgres', 'ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements');
$n3->restart;
$restart = sprintf q{psql -Xq -h 127.0.0.1 -p %d -c 'CREATE ROLE other; CREATE ROLE paxos_node ROLE other'; pg_ctl restart -s -l %s}, $n3->{port}, $n3->logfile;
ctl_fails($n3, [ @init, '--restart-command', $restart ], 1, qr/"paxos_node" exists, and is not safe/, 'so are the roles');

done_testing;
