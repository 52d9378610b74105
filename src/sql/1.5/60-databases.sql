-- 60-databases.sql
--    Options and names of the databases of a replicated server (src/features/roles/database_options.c, src/features/server/rename.c).

CREATE TABLE paxos.database_option (
    number             bigint PRIMARY KEY,
    is_template        boolean NOT NULL,
    connection_limit   int NOT NULL,
    allows_connections boolean NOT NULL
) USING heap;
COMMENT ON TABLE paxos.database_option IS 'in the root, the options of the databases that have been altered since their creation';
COMMENT ON COLUMN paxos.database_option.number IS 'as in paxos.server_database';
COMMENT ON COLUMN paxos.database_option.is_template IS 'as in pg_database';
COMMENT ON COLUMN paxos.database_option.connection_limit IS 'as in pg_database';
COMMENT ON COLUMN paxos.database_option.allows_connections IS 'as in pg_database';
COMMENT ON COLUMN paxos.server_database.is_template IS 'as in pg_database, unless paxos.database_option has a row';
COMMENT ON COLUMN paxos.server_database.connection_limit IS 'as in pg_database, unless paxos.database_option has a row';

CREATE FUNCTION paxos.database_oid(number bigint) RETURNS oid
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_sql_database_oid';
COMMENT ON FUNCTION paxos.database_oid IS 'the further database of that number on this server, which may not have its new name yet';

CREATE FUNCTION paxos.check_rename(number bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    db pg_database := (SELECT d FROM pg_database d WHERE d.oid = paxos.database_oid(number));
    sessions int := (SELECT count(*) FROM pg_stat_activity WHERE datid = db.oid AND backend_type IN ('client backend', 'walsender')
        AND application_name !~ '^paxos(_ext)? ');
BEGIN
    IF EXISTS (SELECT FROM pg_prepared_xacts WHERE database = db.datname) THEN
        RAISE object_in_use USING MESSAGE = format('database "%s" is being used by prepared transactions', db.datname);
    ELSIF sessions > 0 THEN
        RAISE object_in_use USING MESSAGE = format('database "%s" is being accessed by other users', db.datname),
            DETAIL = format('Sessions that are using the database there: %s.', sessions);
    END IF;
END
$$;
COMMENT ON FUNCTION paxos.check_rename IS 'an error if the database is in use on this server';

DO $$
BEGIN
    EXECUTE replace(pg_get_functiondef('paxos.check_drop'::regproc),
        'JOIN paxos.server_database s ON s.name = d.datname WHERE s.number = check_drop.number', 'WHERE d.oid = paxos.database_oid(number)');
END
$$;

-- Default privileges must not open them.
DO $$
DECLARE
    g record;
BEGIN
    FOR g IN
        SELECT DISTINCT object, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee
        FROM (SELECT 'TABLE paxos.database_option', relowner, relacl FROM pg_class WHERE oid = 'paxos.database_option'::regclass
              UNION ALL
              SELECT 'FUNCTION ' || oid::regproc::text, proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
              WHERE oid IN ('paxos.database_oid'::regproc, 'paxos.check_rename'::regproc)) o (object, owner, acl), aclexplode(acl) a
        WHERE a.grantee <> owner
    LOOP
        EXECUTE format('REVOKE ALL ON %s FROM %s', g.object, g.grantee);
    END LOOP;
END
$$;
GRANT EXECUTE ON FUNCTION paxos.check_rename TO paxos_peer;
