# Every function, table and view of the extension, tried by a role that has been granted nothing.
# The list comes from the catalogs: a new object fails this test until it is entered below.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my %decision;
sub decide { my ($what, @names) = @_; $decision{$_} = $what for @names; return; }

# ---- functions ----

# No EXECUTE but for superusers.
decide closed => qw(
  lock_invitation undrain paxos_drain paxos_undrain recover_as
  alter_system check_restart member_settings server_facts share_setting try_setting failed_settings
  barrier create_cluster fail_command leave_cluster rebuild_text recover_from_majority_loss rejoin replicate_database resync transfer_leadership
  paxos_alter_member paxos_create_cluster paxos_demote_member paxos_fail_command paxos_leave_cluster
  paxos_promote_member paxos_rebuild_text paxos_recover_from_majority_loss paxos_rejoin
  paxos_conversion_obstacles paxos_detach_database paxos_replicate_database paxos_replicate_new_objects paxos_replicate_not_null paxos_unreplicate_database
  paxos_add_database paxos_replicate_server database_oid
  paxos_resync paxos_table_definition paxos_transfer_leadership paxos_truncate_log paxos_trust_node paxos_verify paxos_amcheck
  backstop backstop_install capture log_entries policies_of table_handler table_place table_rest table_statement);

# The same, and for members of paxos_peer.
decide peers => qw(
  paxos_add_member paxos_remove_member add_member remove_member claim_any_invitation close_invitation drain health member_conninfos role_definitions
  accept accept_slots act_for await_transactions caught_up check_conversion check_extensions check_function check_roles check_statement compare_digests lock_table unlock_tables
  configure deliver_messages describe_roles fetch form_begin form_contents form_identity form_lock form_probe form_reach
  form_record form_unlock forward forward_batches greet hand_over introduce is_instance join_record pre_vote
  prepare readmit sequence_next snapshot_objects snapshot_open snapshot_parts snapshot_read transfer try_statement verified
  certificates client_rules store_keys check_setting fetch_settings shared_settings admit await_database check_drop check_rename database_room first_configuration
  await_lockers build_index check_storage verify_prepare verify_read);

# Anybody may call these, but with these arguments they need a privilege on something else.
my %guarded = (
	(map { $_ => q{'nobody', 'x'} } qw(claim_invitation redeem_invitation)),
	paxos_cas => q{'secret', '{"id": 1}', '{"v": "x"}', '{"v": "y"}'},
	paxos_changes => q{'secret', 0},
	paxos_delete_if => q{'secret', '{"id": 1}', '{}'},
	paxos_expire_rows => q{'secret', 'v'},
	paxos_insert_if_not_exists => q{'secret', '{"id": 1}'},
	paxos_kv_cas => q{'k', '1', '2'},
	paxos_kv_delete => q{'k'},
	paxos_kv_get => q{'k'},
	paxos_kv_put => q{'k', '1'},
	paxos_lock => q{'mine'},
	paxos_record_changes => q{'secret', NULL},
	paxos_session => '',
	paxos_session_close => '77',
	paxos_session_keep => '77',
	paxos_session_open => '',
	paxos_txn => q{'[{"table": "secret", "key": {"id": 1}, "exists": true}]', '[]'},
	paxos_unlock => ':token',
	paxos_update_if => q{'secret', '{"id": 1}', '{"v": "y"}', '{}'},
	paxos_upsert => q{'secret', '{"id": 1}'},
	paxos_wait => q{'secret'},
	kv_number => q{'k', '(0,1)', 2},
	subscription_owner => q{'any'},
	paxos_set_sequence_mode => q{'secret_id_seq', 'ordered'},
	currval => q{'secret_id_seq'},
	lastval => '',
	sequence_last_value => q{'secret_id_seq'},
	publication_tables => q{'{}'},
	publication_tables_15 => q{'any'},
	nextval => q{'secret_id_seq'},
	setval => q{'secret_id_seq', 5, true});
decide guarded => keys %guarded;

# These work, and show nothing of the secret.
my %open = (
	(map { $_ => '' } qw(
	  paxos_barrier paxos_database_is_replicated paxos_health paxos_session_token paxos_snapshot_position find_unportable_definitions prepared_xact
	  database_reports members_database_reports
	  activity_reports conversion_status lock_wait_status member_reports member_status more_node_stats node_alarms node_latencies node_stats node_status parallel_apply_status row_lock_manager session_waits snapshot_status)),
	paxos_holds => ':token',
	paxos_is_blocked => '1',
	(map { $_ => '1, 1' } qw(paxos_cancel_backend paxos_terminate_backend)),
	paxos_outcome => q{'00000000-0000-0000-0000-000000000001'},
	advisory_lock => q{1, 'pg_advisory_lock(bigint)'::regprocedure},
	advisory_lock_pair => q{1, 1, 'pg_advisory_lock(int, int)'::regprocedure},
	advisory_try => q{1, 'pg_try_advisory_lock(bigint)'::regprocedure},
	advisory_try_pair => q{1, 1, 'pg_try_advisory_lock(int, int)'::regprocedure},
	emit_message => q{true, 'a', 'b'},
	function_depends_on => q{'abs(int)'},
	member_kind => '1',
	object_definition => q{'pg_class'::regclass, 'shown'::regclass},
	own_position => '1',
	pg_notify => q{'a', 'b'},
	paxos_sequence_mode => q{'secret_id_seq'},
	sequence_data => q{'secret_id_seq'},
	row_version => 'ROW(1)',
	session_vouched => '77');
decide open => keys %open;

# It has a value only inside a replicated statement.
decide unusable => 'paxos_position';

# ---- tables and views ----

decide hidden => qw(
  acceptor becoming change configuration former_member journal_file keeper kv kv_expiry kv_version kv_versions lock locks log log_entry logical_progress member_memory node
  notification ordered_sequence prepared recorded replicated replicated_database replicated_subscription replicated_subscription_state request sequence_range
  database_option dropped_database dropped_role further_database role_decision role_order
  session sessions set_part setting subscription unchecked_not_null verification window zone_files);
decide readable => qw(
  activity alarms changes_kept cluster conversion_progress expiring_tables large_object latencies lock_waits members object objects parallel_apply replicated_role snapshot_progress stat_activity stats status tables
  cluster_databases databases server_database unportable_definitions);
decide empty => qw(subscriptions);

# These views run with the privileges of their caller, so those on their tables decide.
my %granted = (kv_versions => 'DELETE,INSERT,SELECT,UPDATE', locks => 'SELECT', sessions => 'SELECT');

# ---- a cluster in which all of them have something to show ----

# Default privileges that are usual for an application must not open any of it.
my $c = PaxosCluster->new(nodes => 2, extension => 0);
my ($n, $other) = $c->nodes;
$_->sql('CREATE ROLE nobody LOGIN; CREATE ROLE by_default; CREATE ROLE by_hand; CREATE ROLE watcher LOGIN IN ROLE pg_monitor')
  for $c->nodes;
$n->sql(<<'END');
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT EXECUTE ON FUNCTIONS TO by_default, by_hand;
ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO by_default;
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO nobody;
CREATE EXTENSION paxos_ext VERSION '1.1';
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM nobody;
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO by_hand;
GRANT EXECUTE ON FUNCTION paxos.table_rest TO by_hand;
CREATE ROLE operator;
GRANT EXECUTE ON FUNCTION paxos_add_member TO operator;
END
like($n->try('ALTER EXTENSION paxos_ext UPDATE')->{err}, qr/WARNING: .*default privileges.*revoked from .*by_default/s,
	'the script says that it has revoked default privileges');
is($n->sql("SELECT has_function_privilege('by_hand', 'paxos.table_rest(regclass)', 'EXECUTE'), has_table_privilege('by_default', 'paxos.kv', 'INSERT')"),
	't|t', 'but not what was granted afterwards, nor on the tables for applications');
is($n->sql("SELECT has_function_privilege(r, 'paxos_add_member'::regproc, 'EXECUTE') FROM unnest('{nobody,operator}'::name[]) r"),
	"f\nt", 'a default that has been removed is revoked, too, and a grant stays even if the script adds another');
$n->sql(<<'END');
REVOKE EXECUTE ON FUNCTION paxos_add_member FROM operator;
ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM by_default;
CREATE ROLE node LOGIN IN ROLE paxos_peer;
END
$other->create_extension;
$c->form;

my $secret = 'swordfish';
my $token = (split /\n/, $n->sql(<<"END"))[-1];
CREATE TABLE secret (id serial PRIMARY KEY, v text UNIQUE, n int CHECK (n > 0)) USING paxos;
CREATE VIEW shown AS SELECT id FROM secret;
SELECT paxos_record_changes('secret', '1h'), paxos_record_changes('paxos.kv', '1h');
SELECT FROM paxos_upsert('secret', '{"id": 1, "v": "$secret"}', '00000000-0000-0000-0000-000000000001');
SELECT FROM paxos_kv_put('k', '"$secret"');
INSERT INTO paxos.subscription (name, position) VALUES ('$secret', 0);
SELECT paxos_session_open('1h', '$secret', 77);
SELECT paxos_lock('$secret', session => 77);
END

$n->sql('REVOKE EXECUTE ON FUNCTION pg_catalog.lastval, pg_sequence_last_value, pg_get_publication_tables FROM PUBLIC');

my $members = "JOIN pg_depend d ON (d.classid, d.objid, d.deptype) = (o.tableoid, o.oid, 'e')
	JOIN pg_extension e ON e.oid = d.refobjid AND e.extname = 'paxos_ext'";
my $nobody = $n->session(user => 'nobody');
$nobody->query("\\set token $token\nSELECT");
my %seen;

sub outcome
{
	my ($sql) = @_;
	my $answer = $nobody->query($sql);
	return "shows the secret: $answer" if $answer =~ /$secret/;
	return $answer =~ /^ERROR:  (\w{5}):/m ? $1 : $nobody->alive ? 'works' : "lost: $answer";
}

sub decision_for
{
	my ($name) = @_;
	$seen{$name} = 1;
	fail("$name: who may use it?  Enter it at the top of this file") if !$decision{$name};
	return $decision{$name};
}

for (split /\n/, $n->sql(<<"END"))
SELECT proname, pronamespace::regnamespace, prokind, has_function_privilege('nobody', o.oid, 'EXECUTE'),
	has_function_privilege('by_default', o.oid, 'EXECUTE'), has_function_privilege('paxos_peer', o.oid, 'EXECUTE'),
	(prosecdef OR prolang <> (SELECT oid FROM pg_language WHERE lanname = 'c'))
		AND 'search_path=pg_catalog, pg_temp' <> ALL (coalesce(proconfig, '{}')) AND prosqlbody IS NULL,
	array_to_string(proargtypes::regtype[], ',')
FROM pg_proc o $members ORDER BY 1
END
{
	my ($name, $schema, $kind, $public, $by_default, $peer, $unsafe_path, $types) = split /\|/, $_, -1;
	my $decision = decision_for($name) or next;

	# The overload for a member's number calls the function of its name.
	$decision = 'guarded' if $name =~ /^paxos_\w+_(?:member|leadership)$/ && $types =~ /^integer/;
	my $call = ($kind eq 'p' ? 'CALL' : 'SELECT') . " $schema.$name";

	# A strict function with a constant NULL is not even called.
	my $nulls = join ', ', map { $kind eq 'p' ? "NULL::$_" : "(SELECT NULL::$_)" } split /,/, $types;
	my %expected = (
		closed => 'f f f 42501', peers => 'f f t 42501', guarded => 't t t 42501', open => 't t t works', unusable => 't t t 0A000');
	my $arguments = $guarded{$name} // $open{$name} // $nulls;

	my $outcome = outcome("$call($arguments)");

	# SQL has no value of that type, and the parser says so before privileges are checked.
	$outcome = '42501' if $types eq 'internal' && $outcome eq '42846';
	is("$public $by_default $peer $outcome", $expected{$decision}, "$schema.$name(): $decision");
	fail("$name() depends on its caller's search path") if $unsafe_path eq 't';
	unlike(outcome("$call($nulls)"), qr/^(XX|lost|shows)/, 'and takes nulls') if $public eq 't' && $types ne '';
}

for (split /\n/, $n->sql(<<"END"))
SELECT relname, o.oid::regclass, (SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = o.oid AND attnum = 1),
	relkind = 'r' AND o.oid NOT IN (SELECT relid::oid FROM paxos.tables)
		AND has_table_privilege('by_default', o.oid, 'INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER'),
	relkind = 'r' AND o.oid NOT IN (SELECT relid::oid FROM paxos.tables) AND has_any_column_privilege('by_default', o.oid, 'SELECT'),
	(SELECT string_agg(DISTINCT privilege_type, ',')
	 FROM (SELECT relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = o.oid) acls (acl), aclexplode(acl)
	 WHERE grantee IN (0, 'nobody'::regrole))
FROM pg_class o $members WHERE relkind <> 'c' ORDER BY 1
END
{
	my ($name, $table, $column, $default_writes, $default_reads, $privileges) = split /\|/, $_, -1;
	my $decision = decision_for($name) or next;

	is(outcome("SELECT * FROM $table"), $decision eq 'hidden' ? '42501' : 'works', "$table: $decision");
	is($privileges, $granted{$name} // ($decision eq 'hidden' ? '' : 'SELECT'), 'no other privilege is granted on it or on a column');
	is($nobody->query("SELECT count(*) FROM $table"), 0, 'it has no rows') if $decision eq 'empty';
	fail("default privileges have opened $table") if $default_writes eq 't' || $default_reads eq 't' && $decision eq 'hidden';

	# Privileges are checked after it is known that a view can be changed at all.
	my @allowed = grep { outcome($_) !~ /^(42501|42809|55000|0A000)$/ } "INSERT INTO $table DEFAULT VALUES",
	  "UPDATE $table SET $column = DEFAULT", "DELETE FROM $table", "TRUNCATE $table",
	  "ALTER TABLE $table RENAME TO mine";
	is("@allowed", '', 'and cannot be changed');
}

is($n->sql(q{SELECT has_schema_privilege('nobody', 'paxos', 'CREATE')}), 'f', 'nothing can be added to the schema');

$n->sql(<<'END');
SET paxos.ddl = 'all';
CREATE SCHEMA closed;
CREATE TYPE closed.labels AS ENUM ('a');
CREATE TYPE closed.pair AS (a int, b int);
CREATE DOMAIN closed.positive AS int CHECK (VALUE > 0);
CREATE SEQUENCE closed.numbers;
CREATE FUNCTION closed.first() RETURNS text LANGUAGE sql RETURN (SELECT min(v) FROM secret);
CREATE PROCEDURE closed.nothing() LANGUAGE sql AS '';
END
is($nobody->query(<<"END"), '0|0|t', 'paxos.object_definition() describes each replicated object, and shows no rows');
SELECT count(*) - count(d), count(*) FILTER (WHERE d ~ '$secret'), count(*) >= 8
FROM paxos.object, paxos.object_definition(classid, objid) d
END
is(outcome(<<'END'), 'works', '... and takes any other');
DO $$ DECLARE o record; BEGIN
	FOR o IN SELECT tableoid, min(oid) AS oid FROM pg_class GROUP BY 1, relkind UNION ALL SELECT tableoid, min(oid) FROM pg_type GROUP BY 1, typtype
		UNION ALL SELECT tableoid, min(oid) FROM pg_proc GROUP BY 1, prokind
	LOOP
		BEGIN PERFORM paxos.object_definition(o.tableoid, o.oid); EXCEPTION WHEN feature_not_supported THEN NULL; END;
	END LOOP;
END $$
END

is($n->sql("SELECT string_agg(proname, ' ' ORDER BY proname) FROM pg_proc o $members WHERE prosecdef"),
	'certificates check_drop check_rename check_setting claim_any_invitation claim_invitation client_rules close_invitation fetch_settings form_contents redeem_invitation role_definitions shared_settings snapshot_objects snapshot_open snapshot_parts snapshot_read',
	'no other function is SECURITY DEFINER');
is($n->sql("SELECT string_agg(proname, ' ' ORDER BY proname) FROM (SELECT proname FROM pg_proc o $members GROUP BY 1 HAVING count(*) > 1) f"),
	'emit_message paxos_alter_member paxos_cancel_backend paxos_demote_member paxos_kv_cas paxos_kv_put paxos_promote_member paxos_remove_member paxos_terminate_backend paxos_transfer_leadership', 'no other overload has inherited a decision');
is(join(' ', grep { !$seen{$_} } sort keys %decision), '', 'every decision is about an object that exists');
is($n->sql("SELECT v, paxos_holds($token) FROM secret"), "$secret|t", 'nothing has been changed');

# ---- privileges on some columns ----

$n->sql("GRANT INSERT (id, n), UPDATE (n), SELECT (id), DELETE ON secret TO nobody; INSERT INTO secret VALUES (2, 'other')");
is(outcome($_->[0]), $_->[1], "without SELECT on a column: $_->[0]") for
  [ 'UPDATE secret SET n = -1 WHERE id = 1', '23514' ],
  [ 'INSERT INTO secret (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET n = -1', '23514' ],
  [ 'UPDATE secret SET n = v::int WHERE id = 1', '42501' ],
  [ 'UPDATE secret SET n = 1 WHERE id = 1 RETURNING v', '42501' ],
  [ q{SELECT paxos_update_if('secret', '{"id": 1}', '{"n": -1}', '{}')}, '23514' ],
  [ q{SELECT paxos_update_if('secret', '{"id": 1}', '{"n": 1}', '{}')}, 'works' ],
  [ q{SELECT paxos_update_if('secret', '{"id": 1}', '{"n": 1}', '{"v >": "s"}')}, '42501' ],
  [ q{SELECT paxos_insert_if_not_exists('secret', '{"id": 1}')}, 'works' ],
  [ q{SELECT paxos_insert_if_not_exists('secret', '{"id": 3}', '00000000-0000-0000-0000-000000000003')}, 'works' ],
  [ q{SELECT paxos_txn('[]', '[{"op": "get", "table": "secret", "key": {"id": 1}}]')}, '42501' ],
  [ q{SELECT paxos_txn('[]', '[{"op": "update", "table": "secret", "key": {"id": 1}, "set": {"n": -1}}]')}, '23514' ],
  [ q{SELECT paxos_txn('[]', '[{"op": "update", "table": "secret", "key": {"id": 1}, "set": {"n": 2}}]')}, 'works' ],
  [ q{SELECT paxos_delete_if('secret', '{"id": 1}', '{}')}, 'works' ];

# ---- why a member cannot be reached ----

$other->stop;
my $why = 'SELECT count(last_error) FROM paxos.members';
$n->poll_sql($why, 1);
is($n->sql($why, user => 'watcher') . $n->sql($why, user => 'nobody'), '10', 'connection errors are shown to pg_read_all_stats only');

done_testing;
