-- 00-server.sql
--    How the server must have been started.

-- Until it has been started normally, new objects get OIDs from the range of built-in
-- ones, and the library would take the extension's functions for PostgreSQL's own.
DO $$
BEGIN
    IF (SELECT oid < 16384 FROM pg_catalog.pg_extension WHERE extname = 'paxos_ext')
        AND NOT EXISTS (SELECT FROM pg_catalog.pg_stat_get_activity(pg_catalog.pg_backend_pid())
                        WHERE backend_type = 'client backend') THEN
        RAISE EXCEPTION 'cannot install extension "paxos_ext" in single-user mode'
            USING ERRCODE = 'feature_not_supported',
                  DETAIL = 'In a new data directory, its objects would get the OIDs of built-in ones.',
                  HINT = 'Start the server, and run the command in an ordinary session.';
    END IF;
END
$$;

-- The rest of the script relies on the library's hooks.
DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_settings WHERE name = 'paxos.ddl') THEN
        RAISE EXCEPTION 'paxos_ext must be loaded when the server starts'
            USING ERRCODE = 'object_not_in_prerequisite_state',
                  HINT = 'Add paxos_ext to shared_preload_libraries and restart the server.';
    END IF;
END
$$;
