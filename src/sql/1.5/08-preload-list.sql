-- 08-preload-list.sql
--    shared_preload_libraries and the rules of pg_hba.conf can be shared settings, and every value gets a trial.  The rest is as in 1.4/60-settings.sql.

-- The trial loads the libraries, and peers can call this.  So the list can name only those that are installed.
CREATE OR REPLACE FUNCTION paxos.check_setting(name text, value text) RETURNS text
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
        restore_command, session_preload_libraries, shared_memory_type, ssl%,
        synchronized_standby_slots, synchronous_standby_names, unix_socket_%, wal_sync_method}';
    known record;
BEGIN
    IF name IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'name must not be null';
    END IF;
    IF lower(name COLLATE "C") = 'pg_hba' THEN
        PERFORM paxos.alter_system('pg_hba', value, only_check => true);
        RETURN 'pg_hba';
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
    ELSIF name LIKE ANY (of_one_server) OR 'NOT_IN_SAMPLE' = ANY (pg_settings_get_flags(name)) OR (name = 'log_filename' AND value LIKE '%/%')
        OR (name = 'shared_preload_libraries' AND replace(value, '$libdir/', '') LIKE '%/%') THEN
        RAISE feature_not_supported USING MESSAGE = format('parameter "%s" belongs to one server', name),
            HINT = 'Use ALTER SYSTEM on each server that needs it.';
    ELSIF value IS NOT NULL AND name IN ('data_sync_retry', 'fsync', 'full_page_writes') THEN
        RAISE feature_not_supported USING MESSAGE = format('parameter "%s" must keep its default', name),
            DETAIL = 'A node that can lose data does not vote.';
    ELSIF current_setting('allow_alter_system', true) = 'off' THEN
        RAISE feature_not_supported USING MESSAGE = 'allow_alter_system is off on this server';
    ELSIF name = 'log_filename' AND replace(value, '%%', '') ~ '%[EO]?[Dx]' THEN
        RAISE invalid_parameter_value USING MESSAGE = 'the server would not start with this configuration',
            DETAIL = 'In log_filename, %D and %x give a date with slashes.';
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
    ELSE
        PERFORM paxos.try_setting(name, value, 'shared_memory_size');
    END IF;
    RETURN name;
END
$$;
