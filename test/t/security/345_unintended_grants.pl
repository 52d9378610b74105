# Routine statements give a role neither the administrative functions, nor privileges that have been revoked, nor locks.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE other; ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO app') for $c->nodes;

$n1->sql($_) for 'CREATE SCHEMA closed; REVOKE ALL ON SCHEMA closed FROM app', q{SET paxos.ddl = 'all'; CREATE SCHEMA IF NOT EXISTS closed};
is($_->sql_after_barrier(q{SELECT has_schema_privilege('app', 'closed', 'USAGE')}), 'f', 'a schema that becomes replicated') for $c->nodes;
$_->sql('ALTER DEFAULT PRIVILEGES REVOKE USAGE ON SCHEMAS FROM app') for $c->nodes;

my $all = 'EXECUTE ON ALL FUNCTIONS IN SCHEMA';
my $granted = q{SELECT string_agg(DISTINCT proname, ' ') FROM pg_proc
	WHERE proname IN ('paxos_add_member', 'paxos_cas', 'check_function') AND has_function_privilege('app', oid, 'EXECUTE')};
my $functions = q{SELECT ARRAY(SELECT oid::regprocedure FROM pg_proc WHERE oid > 16383 AND NOT has_function_privilege('other', oid, 'EXECUTE') ORDER BY oid)};
my $restricted = $n2->sql($functions);
like($n1->try("GRANT $all $_ TO app, PUBLIC")->{err}, qr/WARNING: .*administrative functions/, "GRANT on schema $_ warns if the database is not replicated")
  for qw(public paxos);
is($n1->sql($granted), 'check_function paxos_add_member paxos_cas', '... and acts as in PostgreSQL');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql("REVOKE $all public, paxos FROM PUBLIC, app");
is($n1->sql($granted), 'paxos_cas', 'REVOKE takes that back');
$n1->sql("SET paxos.ddl = tables; GRANT $all public, paxos TO app");
is($n1->sql($granted), 'paxos_cas', 'in a replicated database, GRANT leaves them out regardless of paxos.ddl');

# ---- The list in src/base/restricted.c is that of the scripts, whatever an update has recorded.
$n2->sql_after_barrier(<<'SQL');
SET paxos.ddl = tables;
DELETE FROM pg_init_privs WHERE privtype = 'e';
UPDATE pg_proc SET proacl = NULL WHERE pronamespace = 'public'::regnamespace;
SQL
$n2->sql($_) for 'REVOKE ALL ON ALL ROUTINES IN SCHEMA public, paxos FROM PUBLIC', 'GRANT ALL ON ALL ROUTINES IN SCHEMA public, paxos TO other';
is($n2->sql($functions), $restricted, 'exactly the restricted functions are revoked, and not granted');

$n1->sql('ALTER ROLE other LOGIN');
my $session = $n1->session(user => 'app');
like($session->query('BEGIN; ALTER ROLE other'), $n1->sql('SHOW server_version_num') < 160000 ? qr/42501/ : qr/\A\z/, 'ALTER ROLE without options');
is($n2->try(q{SET lock_timeout = '5s'; ALTER ROLE other NOLOGIN})->{err}, '', '... locks nothing');
done_testing;
