-- 60-settings.sql
--    Settings that have one value on all members (src/config).  The functions are for paxosctl and for other nodes.
--
-- A superuser stores a new version on one node, and the others fetch it.  No function takes a value from a peer's call,
-- so a node adopts only what it has read from a member that it has connected to itself.
--
-- A new version is higher than all those of a majority of the voters, and paxosctl reports success only when a majority has
-- it.  So a later change wins, whatever the clocks say.  The version ends with the node's id, which orders concurrent ones.
--
-- Each version is adopted once, so an ALTER SYSTEM by hand stays until the next.  A value that this server rejects is
-- stored with the error, passed on like any other, and tried again.  The file is written before the row commits: after
-- a crash in between, the version is fetched and adopted again.

-- A setting that has been reset keeps its row, or a node that was down would bring the old value back.  Values can be
-- secrets, so the table is closed even to pg_read_all_data (guard/own_reads.c).
CREATE TABLE paxos.setting (
    name    text PRIMARY KEY,
    value   text,
    version bigint NOT NULL,
    error   text
) USING heap;
REVOKE ALL ON paxos.setting FROM PUBLIC;
COMMENT ON TABLE paxos.setting IS 'this node''s copy of the settings that "paxosctl config" has changed';
COMMENT ON COLUMN paxos.setting.name IS 'the name of the setting';
COMMENT ON COLUMN paxos.setting.value IS 'its value as in postgresql.conf; null if it has been reset';
COMMENT ON COLUMN paxos.setting.version IS 'the highest version of a setting wins';
COMMENT ON COLUMN paxos.setting.error IS 'why this server has not adopted it';

CREATE FUNCTION paxos.shared_settings(OUT name text, OUT value text, OUT version bigint, OUT error text) RETURNS SETOF record
LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS 'TABLE paxos.setting';
COMMENT ON FUNCTION paxos.shared_settings IS 'the rows of paxos.setting';

CREATE FUNCTION paxos.alter_system(name text, value text, only_check boolean) RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_alter_system';
COMMENT ON FUNCTION paxos.alter_system IS 'ALTER SYSTEM with a value as in postgresql.conf, or with null for RESET';

CREATE FUNCTION paxos.try_setting(name text, value text, asked text) RETURNS text
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_try_setting';
COMMENT ON FUNCTION paxos.try_setting IS 'the value of the asked setting after that change and a restart; raises an error if PostgreSQL objects';

CREATE FUNCTION paxos.server_facts(OUT node_connections int, OUT workers int, OUT memory_bytes bigint, OUT command_line bytea)
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_server_facts';
COMMENT ON FUNCTION paxos.server_facts IS 'what the nodes of this server need, and what it runs with';

CREATE FUNCTION paxos.member_settings(source int, OUT voter boolean, OUT settings json) RETURNS SETOF record
LANGUAGE C VOLATILE STRICT ROWS 3 AS 'MODULE_PATHNAME', 'paxos_sql_member_settings';
COMMENT ON FUNCTION paxos.member_settings IS 'locks paxos.setting, and reads that of other members; null for one that has not answered';

CREATE FUNCTION paxos.check_restart(name text, value text) RETURNS void
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    server record := paxos.server_facts();

    -- To answer this, PostgreSQL also loads its libraries and compares its settings.
    needed_mb bigint := paxos.try_setting(name, value, 'shared_memory_size');
    memory_mb bigint := server.memory_bytes / 1024 / 1024;
    limited text := CASE WHEN name LIKE '%reserved_connections' THEN 'max_connections' ELSE name END;
    new_value text := paxos.try_setting(name, value, limited);
    minimum bigint;
    too_low_for text;
BEGIN
    IF memory_mb > 0 AND needed_mb > memory_mb THEN
        RAISE invalid_parameter_value USING MESSAGE = 'the server would need more memory than its machine has',
            DETAIL = format('It would need %s MB of shared memory, and the machine has %s MB.', needed_mb, memory_mb);
    END IF;

    CASE limited
    WHEN 'max_connections' THEN -- docs/operations.md has the formula
        SELECT greatest(1 + 2 * server.node_connections + 2 * sum(paxos.try_setting(check_restart.name, value, s.name)::int),
            CASE current_setting('paxos.max_databases') WHEN '0' THEN 4 ELSE 2 END * server.node_connections)
        INTO minimum FROM pg_settings s WHERE s.name IN ('reserved_connections', 'superuser_reserved_connections');
    WHEN 'max_worker_processes' THEN -- with the launcher of logical replication, and one worker that a node starts when it needs it
        minimum := server.workers + 2;

    -- PostgreSQL finds out only during recovery that it cannot restore these, which the trial does not reach.
    WHEN 'max_active_replication_origins' THEN
        SELECT 'replication origins' INTO too_low_for FROM pg_replication_origin_status HAVING count(*) > new_value::int;
    WHEN 'max_prepared_transactions' THEN
        SELECT 'prepared transactions' INTO too_low_for FROM pg_locks WHERE pid IS NULL AND locktype = 'transactionid'
        HAVING count(DISTINCT virtualtransaction) > new_value::int;
    WHEN 'max_replication_slots' THEN
        SELECT 'replication slots or origins' INTO too_low_for FROM pg_replication_slots
        HAVING greatest(count(*), (SELECT count(*) FROM pg_replication_origin_status)) > new_value::int;
    WHEN 'wal_level' THEN
        SELECT 'replication slots' INTO too_low_for FROM pg_replication_slots
        WHERE new_value = 'minimal' OR (new_value = 'replica' AND slot_type = 'logical');
    ELSE
        RETURN;
    END CASE;

    IF too_low_for IS NOT NULL THEN
        RAISE object_not_in_prerequisite_state USING MESSAGE = 'the server would not start with this configuration',
            DETAIL = format('%s would be too low for its %s.', name, too_low_for);
    ELSIF minimum IS NOT NULL THEN
        IF new_value::bigint < minimum THEN
            RAISE invalid_parameter_value USING MESSAGE = format('%s = %s is too low for this server', limited, new_value),
                DETAIL = format('It needs at least %s.', minimum);
        END IF;
    END IF;
END
$$;
COMMENT ON FUNCTION paxos.check_restart IS 'raises an error unless this node would return from a restart with the value';

-- paxosctl asks every member that it reaches before it changes any.  Each node checks again when it adopts a value,
-- because one that was down, or joins, can have another PostgreSQL, other libraries, and less memory.  Nobody is watching
-- it then, so a value must neither keep it from starting nor keep the other nodes out.
CREATE FUNCTION paxos.check_setting(name text, value text) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    -- They name a server's files, addresses, libraries or role in the cluster, or decide who can log in and administer it.
    of_one_server constant text[] := '{
        allow_alter_system, archive_cleanup_command, archive_command, archive_library, archive_mode, bonjour%, cluster_name,
        config_file, data_directory, db_user_namespace, default_transaction_read_only, dynamic_library_path,
        dynamic_shared_memory_type, extension_control_path, external_pid_file, file_copy_method, hba_file, huge_page%,
        ident_file, io_method, jit_provider, krb_server_keyfile, listen_addresses, local_preload_libraries, log_directory,
        oauth_validator_libraries, paxos.closed, paxos.connection_lock, paxos.database, paxos.fence, paxos.leader_priority,
        paxos.session_token, paxos.witness, port, primary_%, promote_trigger_file, recovery_end_command, recovery_target%,
        restore_command, session_preload_libraries, shared_memory_type, shared_preload_libraries, ssl%,
        synchronized_standby_slots, synchronous_standby_names, unix_socket_%, wal_sync_method}';
    known record;
BEGIN
    IF name IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'name must not be null';
    END IF;
    SELECT s.name, s.context, s.source INTO known FROM pg_settings s WHERE lower(s.name COLLATE "C") = lower(check_setting.name COLLATE "C");
    IF NOT FOUND AND value IS NULL THEN
        RETURN coalesce((SELECT min(s.name) FROM paxos.setting s WHERE lower(s.name COLLATE "C") = lower(check_setting.name COLLATE "C")), name);
    ELSIF NOT FOUND AND name LIKE '%.%' THEN
        RAISE undefined_object USING MESSAGE = format('unrecognized configuration parameter "%s"', name),
            HINT = 'Its library must be in shared_preload_libraries.  For a parameter of an application, use ALTER DATABASE.';
    ELSIF NOT FOUND THEN
        RAISE undefined_object USING MESSAGE = format('unrecognized configuration parameter "%s"', name);
    END IF;
    name := known.name;

    IF known.context = 'internal' THEN
        RAISE feature_not_supported USING MESSAGE = format('parameter "%s" cannot be changed', name);
    ELSIF name LIKE ANY (of_one_server) OR 'NOT_IN_SAMPLE' = ANY (pg_settings_get_flags(name)) OR (name = 'log_filename' AND value LIKE '%/%') THEN
        RAISE feature_not_supported USING MESSAGE = format('parameter "%s" belongs to one server', name),
            HINT = 'Use ALTER SYSTEM on each server that needs it.';
    ELSIF value IS NOT NULL AND name IN ('data_sync_retry', 'fsync', 'full_page_writes') THEN
        RAISE feature_not_supported USING MESSAGE = format('parameter "%s" must keep its default', name),
            DETAIL = 'A node that can lose data does not vote.';
    ELSIF current_setting('allow_alter_system', true) = 'off' THEN
        RAISE feature_not_supported USING MESSAGE = 'allow_alter_system is off on this server';
    ELSIF strpos(value, chr(10)) > 0 THEN
        RAISE invalid_parameter_value USING MESSAGE = format('the value of parameter "%s" must not contain a newline', name);
    END IF;
    PERFORM paxos.alter_system(name, value, only_check => true);

    -- pg_settings does not tell if this session has its own value, as those of paxosctl and of workers have for many settings.
    -- Each argument is in double quotes, and a name can have hyphens for its underscores.
    IF value IS NOT NULL AND (known.source = 'command line'
        OR replace(encode((paxos.server_facts()).command_line, 'escape'), '-', '_') COLLATE "C" ~* format('"(_c" "|_c|__)%s=', name)) THEN
        RAISE object_not_in_prerequisite_state USING MESSAGE = format('parameter "%s" is set on the server''s command line', name),
            HINT = 'Change or remove it there.  For a container, that is in its arguments, or in the chart''s "settings".';
    END IF;
    IF known.context = 'postmaster' THEN
        PERFORM paxos.check_restart(name, value);
    END IF;
    RETURN name;
END
$$;
COMMENT ON FUNCTION paxos.check_setting IS 'raises an error unless this server would adopt the value; returns the name as PostgreSQL spells it';

CREATE FUNCTION paxos.fetch_settings(source int) RETURNS boolean
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET allow_system_table_mods = on AS $$
DECLARE
    of_majority boolean;
    lists json[];
    wanted record;
    progress boolean;
    failure text;
    detail text;
BEGIN
    SELECT count(settings) FILTER (WHERE voter) > count(*) FILTER (WHERE voter) / 2, array_agg(settings)
    INTO of_majority, lists FROM paxos.member_settings(source);
    INSERT INTO paxos.setting AS own
    SELECT DISTINCT ON (s.name) s.name, s.value, s.version, 'not tried yet'
    FROM unnest(lists) list, json_to_recordset(list) s(name text, value text, version bigint) ORDER BY s.name, s.version DESC
    ON CONFLICT (name) DO UPDATE SET value = excluded.value, version = excluded.version, error = excluded.error
    WHERE excluded.version > own.version;

    -- One value can depend on another, so each success is a reason to try the rest again.
    LOOP
        progress := false;
        FOR wanted IN SELECT * FROM paxos.setting WHERE error IS NOT NULL ORDER BY version LOOP
            BEGIN
                PERFORM paxos.check_setting(wanted.name, wanted.value);
                PERFORM paxos.alter_system(name, wanted.value, only_check => false) FROM pg_settings WHERE name = wanted.name;
                failure := NULL;
                progress := true;
                RAISE LOG 'paxos: adopted the shared setting "%"', wanted.name;
            EXCEPTION WHEN OTHERS THEN
                GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
                failure := concat_ws(': ', SQLERRM, nullif(detail, ''));
                CONTINUE WHEN failure = wanted.error;
                RAISE LOG 'paxos: could not adopt the shared setting "%": %', wanted.name, failure;
            END;
            UPDATE paxos.setting SET error = failure WHERE name = wanted.name;
        END LOOP;
        EXIT WHEN NOT progress;
        PERFORM pg_reload_conf();
    END LOOP;
    RETURN of_majority;
END
$$;
COMMENT ON FUNCTION paxos.fetch_settings IS 'adopts the settings of that member, or with 0 of all; returns whether a majority has answered';

CREATE FUNCTION paxos.share_setting(name text, value text) RETURNS bigint
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp SET allow_system_table_mods = on AS $$
DECLARE
    new_version bigint;
BEGIN
    IF NOT paxos.fetch_settings(0) THEN
        RAISE cannot_connect_now USING MESSAGE = 'could not read the settings of a majority of the voters';
    END IF;
    name := paxos.check_setting(name, value);

    -- Milliseconds, and 16 bits for the node.
    SELECT (greatest((extract(epoch FROM clock_timestamp()) * 1000)::bigint, (max(version) >> 16) + 1) << 16) | (SELECT node_id FROM paxos.node)
    INTO new_version FROM paxos.setting;
    DELETE FROM paxos.setting s WHERE s.name = share_setting.name;
    INSERT INTO paxos.setting VALUES (name, value, new_version, NULL);
    PERFORM paxos.alter_system(s.name, value, only_check => false) FROM pg_settings s WHERE s.name = share_setting.name;
    RAISE LOG 'paxos: adopted the shared setting "%"', name;
    PERFORM pg_reload_conf();
    RETURN new_version;
END
$$;
COMMENT ON FUNCTION paxos.share_setting IS 'adopts the value on this server, from which the others fetch it; returns its version';

-- Default privileges must not open them.
DO $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT DISTINCT a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = 'paxos.shared_settings()'::regprocedure::oid AND a.grantee <> ALL (ARRAY[p.proowner, 0::oid])
        UNION SELECT a.grantee FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE c.oid = 'paxos.setting'::regclass::oid AND a.grantee <> ALL (ARRAY[c.relowner, 0::oid])
    LOOP
        EXECUTE 'REVOKE ALL ON paxos.setting FROM '::text || entry.grantee::regrole::text;
        EXECUTE 'REVOKE ALL ON FUNCTION paxos.shared_settings, paxos.check_setting, paxos.share_setting, paxos.fetch_settings, '::text
                || 'paxos.alter_system, paxos.try_setting, paxos.server_facts, paxos.member_settings, paxos.check_restart FROM '::text
                || entry.grantee::regrole::text;
    END LOOP;
END
$$;
REVOKE ALL ON FUNCTION paxos.shared_settings, paxos.check_setting, paxos.share_setting, paxos.fetch_settings,
    paxos.alter_system, paxos.try_setting, paxos.server_facts, paxos.member_settings, paxos.check_restart FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.shared_settings, paxos.check_setting, paxos.fetch_settings TO paxos_peer;
