# "join" gives away no local schema, and shows event triggers no password.  A lock on the extension does not block paxosctl.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(2);
my ($n1, $n2) = $c->nodes;
ctl_ok($n1, [ 'init', @here, qw(-d postgres --restart) ], 'init');
psql($n1, 'postgres', q{CREATE ROLE owner PASSWORD 'x'; ALTER DATABASE postgres OWNER TO owner});
psql($n1, 'postgres', 'SET ROLE owner; ALTER SCHEMA public RENAME TO dba; CREATE SCHEMA public');
psql($n2, 'postgres', <<'SQL');
CREATE SCHEMA dba CREATE TABLE audit (query text);
CREATE FUNCTION dba.record() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO dba.audit VALUES (current_query()); END$$;
CREATE EVENT TRIGGER record ON ddl_command_end WHEN TAG IN ('ALTER SCHEMA') EXECUTE FUNCTION dba.record();
SQL

like(ctl_ok($n2, [ 'join', @here, '--restart' ], 'join', input => invite($n1))->{err}, qr/schema "dba" is not given/, '... warns');
is(psql($n2, 'postgres', q{SELECT has_schema_privilege('owner', 'dba', 'USAGE')}), 'f', "the superuser's schema stays private");
is(psql($n2, 'postgres', q{SELECT bool_or(query ~ 'SCRAM') FROM dba.audit}), 'f', 'the event trigger has seen no password');

my $holder = $n2->session;
is($holder->query('SET ROLE owner; CREATE FUNCTION pg_temp.f() RETURNS int RETURN 1; BEGIN; ALTER FUNCTION pg_temp.f DEPENDS ON EXTENSION paxos_ext'),
	'', 'a role locks the extension');
is(paxosctl($_, [qw(status --json)])->{json}{voters_up}, 2, 'status sees both members') for $c->nodes;

done_testing;
