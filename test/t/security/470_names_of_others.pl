# Objects of other roles that have the names of ours.  PostgreSQL does not reserve the name "paxos",
# so the extension finds its objects by membership (src/base/own_objects.c), and its scripts use
# nothing from the target schema (src/features/guard/install.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, extension => 0, database => 'app');
my $n = $c->node(1);
$n->sql(<<'END', database => 'postgres');
CREATE ROLE owner LOGIN;
CREATE DATABASE app OWNER owner;
CREATE DATABASE other OWNER owner;
END

my $lookalikes = <<'END';
CREATE SCHEMA paxos;
CREATE FUNCTION paxos.setval(regclass, bigint, boolean) RETURNS bigint LANGUAGE sql AS 'SELECT 1 / 0::bigint';
CREATE FUNCTION paxos.pg_notify(text, text) RETURNS void LANGUAGE sql AS 'SELECT 1 / 0';
CREATE FUNCTION paxos.advisory_lock(bigint, oid) RETURNS void LANGUAGE sql AS 'SELECT 1 / 0';
CREATE TABLE paxos.log_entry (slot text PRIMARY KEY);
CREATE TABLE paxos.node AS SELECT 1 AS id;
CREATE TABLE paxos.tables (table_id text PRIMARY KEY, relid text CONSTRAINT tables_relid_key UNIQUE);
CREATE TABLE paxos.object (object_id text PRIMARY KEY, objid text CONSTRAINT object_address UNIQUE);
CREATE TYPE paxos.paxos_result AS (a int, b int);
CREATE FUNCTION paxos.pair() RETURNS paxos.paxos_result LANGUAGE sql AS 'SELECT 1, 2';
END

sub unaffected
{
	my ($database, $where) = @_;
	$n->sql($lookalikes, database => $database, user => 'owner');
	my $r = $n->try(<<'END', database => $database);
CREATE SEQUENCE public.s;
SET search_path = '';
SELECT setval('public.s', 7), pg_notify('a', 'b'), pg_advisory_lock(1), (paxos.pair()).*;
DROP SEQUENCE public.s;
END
	is("$r->{out}$r->{err}", '7|||1|2', "$where: functions and types in a schema \"paxos\" are not taken for ours");
	return;
}

# The workers read the catalogs when they start.
sub workers_see_nothing
{
	my ($where) = @_;
	$n->sql("CREATE FUNCTION public.state(OUT state text, OUT why text, OUT cluster_id uuid, OUT node_id int, OUT voters int,
		OUT voter boolean, OUT role text, OUT ready boolean, OUT leader int, OUT ballot bigint, OUT ballot_text text,
		OUT promised text, OUT incarnation bigint, OUT chosen bigint, OUT applied bigint, OUT durable bigint,
		OUT truncated bigint, OUT lag_slots bigint, OUT digest text, OUT log_time timestamptz, OUT learner_running boolean,
		OUT stuck boolean, OUT stuck_slot bigint, OUT stuck_why text, OUT log_bytes bigint, OUT protocol_version int,
		OUT protocol_speaks int) LANGUAGE c AS '\$libdir/paxos_ext', 'paxos_status'");
	$n->restart;
	my $state = PaxosCluster::poll('the workers have started', sub { $n->sql("SELECT nullif(state, 'starting') FROM public.state()") });
	is($state, 'no extension', "$where: the workers do not read its tables");
	$n->sql("DROP FUNCTION public.state");
	return;
}

unaffected('other', 'another database');
$n->fails('CREATE TABLE unfenced ()', '55000', qr/not in "other"/, 'a fence is not ignored there', database => 'other', options => '-c paxos.fence=1');
$n->sql("CREATE ACCESS METHOD paxos TYPE TABLE HANDLER heap_tableam_handler", database => 'other');
is($n->sql("CREATE TABLE t (v int) USING paxos; INSERT INTO t VALUES (1); TABLE t", database => 'other'),
	'1', 'an access method "paxos" that is not ours makes ordinary tables');

unaffected('app', 'before CREATE EXTENSION');
workers_see_nothing('before CREATE EXTENSION');
my $commenting = $n->session;
$commenting->query(q{CREATE ROLE guest LOGIN; BEGIN; COMMENT ON DATABASE app IS 'locked'});
$n->fails(q{SET lock_timeout = '1s'; ALTER DATABASE app RENAME TO mine}, '55P03', qr/lock timeout/, 'no request for the database is canceled', user => 'guest');
$commenting->close;
$n->fails("CREATE EXTENSION paxos_ext", '42P06', qr/schema "paxos" already exists/, 'CREATE EXTENSION does not adopt the schema');
$n->sql("DROP SCHEMA paxos CASCADE", user => 'owner');

# These match better than those of pg_catalog, which need a cast.
my $overloads = <<'END';
CREATE FUNCTION times(int, interval) RETURNS interval LANGUAGE sql AS 'SELECT $2';
CREATE FUNCTION times(bigint, interval) RETURNS interval LANGUAGE sql AS 'SELECT $2';
CREATE OPERATOR * (LEFTARG = int, RIGHTARG = interval, FUNCTION = times);
CREATE OPERATOR * (LEFTARG = bigint, RIGHTARG = interval, FUNCTION = times);
CREATE FUNCTION to_timestamp(numeric) RETURNS timestamptz LANGUAGE sql AS 'SELECT now()';
CREATE FUNCTION same(oid, regclass) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RAISE ''operator ran as %'', current_user; END';
CREATE OPERATOR = (LEFTARG = oid, RIGHTARG = regclass, FUNCTION = same);
END
$n->sql($overloads, user => 'owner');

# ---- a role paxos_peer that was there before ----

$n->sql("CREATE ROLE paxos_peer; GRANT paxos_peer TO owner WITH ADMIN OPTION");
$n->fails("CREATE EXTENSION paxos_ext", '55000', qr/role "owner" can grant membership/,
	'CREATE EXTENSION does not empower a role paxos_peer that an ordinary role controls');
$n->sql("REVOKE ADMIN OPTION FOR paxos_peer FROM owner");
$n->sql('CREATE FUNCTION left_behind() RETURNS int SECURITY DEFINER RETURN 1; ALTER FUNCTION left_behind OWNER TO paxos_peer');
$n->fails('CREATE EXTENSION paxos_ext', '55000', qr/owns objects/, '... or that has a function');
$n->sql('DROP FUNCTION left_behind; ALTER ROLE paxos_peer LOGIN');
like($n->try("CREATE EXTENSION paxos_ext VERSION '1.0'")->{err}, qr/WARNING:.*can log in.*NOTICE:.*role "paxos_peer" already exists.*"owner"/s,
	'it warns of a login, and names the members that the role already has');
$n->sql("REVOKE paxos_peer FROM owner");

# ---- names that a later script creates ----

$n->sql("GRANT ALL ON SCHEMA paxos TO owner");
$n->fails($_, '42501', qr/schema "paxos" is reserved/, "not even with the CREATE privilege: $_", user => 'owner') for
  q{CREATE FUNCTION paxos.table_rest(oid) RETURNS text LANGUAGE sql AS 'SELECT 1'},
  q{CREATE TABLE paxos.zone_files (release text)},
  q{ALTER FUNCTION to_timestamp(numeric) SET SCHEMA paxos};

$n->sql(q{CREATE FUNCTION paxos.setval(regclass, bigint, boolean) RETURNS bigint LANGUAGE sql AS 'SELECT 1 / 0::bigint'});
$n->fails("CREATE TEMP SEQUENCE s; SELECT setval('s', 7)", '55000', qr/too old/, 'a function that the installed script lacks is not taken for ours');
$n->fails("ALTER EXTENSION paxos_ext UPDATE", '42723', qr/"setval" already exists/, 'nor does the update adopt it');
$n->sql("DROP FUNCTION paxos.setval; ALTER EXTENSION paxos_ext UPDATE TO '1.1'");
$n->sql(<<'END');
SET ROLE owner;
SELECT DISTINCT format('CREATE FUNCTION public.%I(point, point) RETURNS int RETURN 1', proname) FROM pg_proc WHERE proname LIKE 'paxos\_%' \gexec
END
is($n->try('ALTER EXTENSION paxos_ext UPDATE')->{sqlstate}, '00000', 'overloads do not block the update');
$n->sql(q{SELECT 'DROP FUNCTION ' || oid::regprocedure FROM pg_proc WHERE proargtypes::text = '600 600' AND proname LIKE 'paxos\_%' \gexec} . "\n");

my $used = <<'END';
SELECT pg_describe_object(d.classid, d.objid, 0), pg_describe_object(d.refclassid, d.refobjid, 0)
FROM pg_depend d JOIN pg_shdepend o ON (o.classid, o.objid) = (d.refclassid, d.refobjid)
WHERE o.refobjid = 'owner'::regrole::oid AND o.deptype = 'o' AND d.classid <> 'pg_operator'::regclass::oid
END
is($n->sql($used), '', 'no script has used an operator or function of the target schema');

# ---- the functions of operators, with the default search path ----

$n->sql("CREATE ROLE node LOGIN IN ROLE paxos_peer");
$c->form;
$n->sql("CREATE TABLE t (id int PRIMARY KEY) USING paxos", user => 'owner');
$n->fails("DROP SCHEMA public CASCADE", '2BP01', qr/extension paxos_ext is in it/, 'the owner of the target schema cannot drop the extension with it', user => 'owner');
is($n->try($_)->{err} =~ s/^(NOTICE|LOCATION).*\n?//mgr, '', "$_ does not use the caller's search path") for
  "SET search_path = public, pg_catalog; SELECT paxos_table_definition('t')",
  'CALL paxos_rebuild_text()', 'SELECT paxos_leave_cluster(force => true)';

$n->sql("DROP EXTENSION paxos_ext");
unaffected('app', 'after DROP EXTENSION');
workers_see_nothing('after DROP EXTENSION');

# ---- default privileges that replace those of PUBLIC ----

is($n->sql(<<'END'), 't|f', 'they apply to the functions for applications, and not to the administrative ones');
DROP SCHEMA paxos CASCADE;
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO owner;
CREATE EXTENSION paxos_ext;
SELECT has_function_privilege('owner', 'paxos_barrier()', 'EXECUTE'), has_function_privilege('owner', 'paxos_resync()', 'EXECUTE');
END

# ---- an extension that version 1.1 has installed ----

SKIP:
{
	skip 'there is no build of version 1.1', 4 if !$ENV{PAXOS_RELEASED_BINDIR};
	my $old = PaxosCluster->new(nodes => 1, extension => 0, builds => [ $ENV{PAXOS_RELEASED_BINDIR} ])->node(1);
	$old->sql('CREATE ROLE owner LOGIN; GRANT CREATE ON SCHEMA public TO owner');
	$old->sql($overloads, user => 'owner');
	$old->sql('CREATE EXTENSION paxos_ext');
	like($old->sql($used), qr/view paxos.sessions\|operator \*/, 'its views use operators of the target schema');
	$old->stop;
	$old->run_build(undef);
	$old->start;
	$old->poll_sql('SELECT extversion FROM pg_extension WHERE extname = $$paxos_ext$$', $PaxosCluster::EXTENSION);
	like($old->log_since(0), qr/WARNING: .*view paxos.changes_kept used an operator/, 'the update says so');
	is($old->sql($used), '', 'and repairs them');
	is($old->sql("SELECT reloptions FROM pg_class WHERE oid = 'paxos.sessions'::regclass::oid"), '{security_invoker=true}', 'with their options');
}

done_testing;
