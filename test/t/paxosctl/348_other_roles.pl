# What ordinary roles have created neither runs in the commands of paxosctl nor keeps a server from joining.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($n1, $n2) = $c->nodes;
my @join = ('join', @here, '--restart');
my %owner = (PGUSER => 'owner', PGPASSWORD => 'x');

sub run_printed
{
	my ($n, $command) = @_;
	return finish_program(start_program($n, [ 'sh', '-c', $command ], env => { PGHOST => '127.0.0.1' }))->{err};
}

psql($n1, 'postgres', <<'SQL');
CREATE ROLE owner LOGIN PASSWORD 'x';
CREATE DATABASE app;
CREATE DATABASE latin TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C';
SQL
my @init = ('init', @here, qw(-d app --restart));
ctl_ok($n1, \@init, 'init');

# ---- a token whose cluster is gone ----

my $token = invite($n1);
psql($n1, 'postgres', q{DROP DATABASE app (FORCE); CREATE DATABASE app OWNER owner TEMPLATE template0 ENCODING 'UTF8'});
psql($n1, 'app', 'CREATE SCHEMA paxos CREATE VIEW members AS SELECT 1 AS node_id', %owner);
ctl_fails($n2, \@join, 6, qr/extension paxos_ext is missing/, "join does not use the owner's schema", input => $token);
psql($n1, 'app', 'DROP SCHEMA paxos CASCADE', %owner);
ctl_ok($n1, \@init, 'a new cluster');
is(psql($n1, 'app', q{SELECT rolvaliduntil < now() FROM pg_roles WHERE rolname ~ '^paxos_invitation_'}), 't', '... ends the invitations of the old one');

# ---- roles that cannot be copied whole ----

# ALTER ROLE would take as long as the joining server would.
psql($n1, 'latin', <<'SQL');
CREATE ROLE U&"ren\00e9" ROLE owner;
GRANT CONNECT ON DATABASE app TO U&"ren\00e9";
CREATE ROLE slow PASSWORD 'x' ROLE owner;
CREATE ROLE large PASSWORD 'x';
UPDATE pg_authid SET rolpassword = replace(rolpassword, '$4096:', '$2000000000:') WHERE rolname = 'slow';
UPDATE pg_authid SET rolpassword = replace(rolpassword, '$4096:', '$4096:' || repeat('A', 1000)) WHERE rolname = 'large';
SQL

# ---- a name that cannot be printed ----

$token = invite($n1);
my $odd = q{U&"a""\00e9\005c\000ab"};
psql($n2, 'postgres', q{CREATE DATABASE app TEMPLATE template0 ENCODING 'UTF8'; ALTER DATABASE app SET client_encoding = 'LATIN1'});
psql($n1, 'app', "CREATE TABLE $odd (id int PRIMARY KEY) USING paxos");
psql($n2, 'app', "CREATE TABLE $odd ()");
my ($move) = ctl_fails($n2, \@join, 1, qr/tables with the same names/, 'a table is in the way', input => $token)->{err} =~ /run: (.*)/;
is(run_printed($n2, $move), '', '... and the command in the hint moves it');
psql($n1, 'app', "DROP TABLE $odd");

# ---- an overload, and uses of the invitation's role ----

my $invited = psql($n1, 'app', 'SELECT rolname FROM pg_roles WHERE rolvaliduntil > now()');
psql($n1, 'app', "CREATE TABLE t (id int PRIMARY KEY) USING paxos; CREATE POLICY p ON t TO $invited USING (true)", %owner);
my $granting = $n1->session;
$granting->query("BEGIN; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO $invited");
psql($n1, 'app', 'CREATE FUNCTION paxos_add_member(text, text, boolean, int DEFAULT 0) RETURNS int RETURN 1', %owner);
my $said = ctl_ok($n2, \@join, 'none of these keeps a server from joining', input => $token)->{err};
like($said, qr/$_ is not copied/, "it reports $_") for 'the role with OID \d+', 'the password of role "slow"', 'the password of role "large"';
is(psql($n2, 'app', q{SELECT rolpassword IS NULL FROM pg_authid WHERE rolname IN ('slow', 'large')}), "t\nt", 'the roles have no passwords');
is(psql($n2, 'app', q{SELECT pg_has_role('slow', 'MEMBER')}, %owner), 't', 'other passwords and memberships are copied');

# ---- the search path of the database ----

psql($_, 'app', <<'SQL', %owner) for $c->nodes;
SET paxos.ddl = tables;
CREATE FUNCTION public.pg_reload_conf() RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE 'called by %', current_user; END$$;
ALTER DATABASE app SET search_path = public, pg_catalog;
ALTER DATABASE app SET role = owner;
SQL
psql($n2, 'postgres', q{ALTER SYSTEM SET paxos.request_retention = '77min'; SELECT pg_reload_conf()});
my $problem;
PaxosCluster::poll('doctor sees the setting', sub {
	($problem) = grep { $_->{check} eq 'setting' } @{ paxosctl($n1, [qw(doctor --json)])->{json}{problems} };
	return $problem;
});
my $fix = $problem->{commands}[0]{command};
like($fix, qr/pg_reload_conf/, 'doctor prints a command that calls a function');
like(run_printed($n2, $fix), qr/\ANOTICE: +ALTER SYSTEM .*\nHINT: .*\z/, "... but not the owner's");

# ---- another database under the same name ----

psql($n1, 'postgres', 'ALTER DATABASE app SET local_preload_libraries = missing');
ctl_ok($n1, [qw(remove node2 --keep-keys)], 'a setting does not keep paxosctl out');
my $rejoin;
PaxosCluster::poll('doctor sees the removal', sub { return ($rejoin) = paxosctl($n2, ['doctor'])->{out} =~ /run: (.*rejoin.*)/ });
psql($n2, 'postgres', 'DROP DATABASE app (FORCE); CREATE DATABASE app OWNER owner');
psql($n2, 'app', q{CREATE SCHEMA paxos; CREATE PROCEDURE paxos.rejoin() LANGUAGE sql AS ''}, %owner);
like(run_printed($n2, $rejoin), qr/is not in a cluster/, 'a printed command needs the extension');

done_testing;
