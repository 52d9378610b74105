-- 60-activity.sql
--    The sessions of all nodes (src/activity).

CREATE FUNCTION paxos.act_for(cluster uuid, version int, sender int, receiver int, request int, pid int,
    is_superuser boolean, role_name text, role_id bigint, memberships bigint, applied bigint) RETURNS text
    LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_sql_act_for';
COMMENT ON FUNCTION paxos.act_for IS 'lists or signals the sessions of this server for a role of the sender';

-- Default privileges must not open it.
REVOKE ALL ON FUNCTION paxos.act_for FROM PUBLIC;
DO $$
DECLARE
    grantee regrole;
BEGIN
    FOR grantee IN
        SELECT a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = 'paxos.act_for'::regproc::oid AND a.grantee <> p.proowner
    LOOP
        EXECUTE 'REVOKE ALL ON FUNCTION paxos.act_for FROM '::text || grantee::text;
    END LOOP;
END
$$;
GRANT EXECUTE ON FUNCTION paxos.act_for TO paxos_peer;

CREATE FUNCTION paxos.activity_reports(OUT node int, OUT node_name text, OUT is_local boolean, OUT sessions json) RETURNS SETOF record
    LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 3 AS 'MODULE_PATHNAME', 'paxos_activity_reports';
COMMENT ON FUNCTION paxos.activity_reports() IS 'behind the view paxos.stat_activity';

CREATE VIEW paxos.stat_activity AS
    SELECT r.node, r.node_name, r.is_local AND s.pid = pg_catalog.pg_backend_pid() AS self, s.*
    FROM paxos.activity_reports() r, pg_catalog.json_to_recordset(r.sessions) s(
        datid oid, datname name, pid int, leader_pid int, usesysid oid, usename name, application_name text,
        client_addr inet, client_hostname text, client_port int,
        backend_start timestamptz, xact_start timestamptz, query_start timestamptz, state_change timestamptz,
        wait_event_type text, wait_event text, state text, backend_xid xid, backend_xmin xid, query_id bigint, query text,
        backend_type text, waits_for text);
REVOKE ALL ON paxos.stat_activity FROM PUBLIC;
GRANT SELECT ON paxos.stat_activity TO PUBLIC;
COMMENT ON VIEW paxos.stat_activity IS 'pg_stat_activity of all nodes';
COMMENT ON COLUMN paxos.stat_activity.node IS 'id of the node of the process';
COMMENT ON COLUMN paxos.stat_activity.node_name IS 'its name';
COMMENT ON COLUMN paxos.stat_activity.self IS 'is this the session that reads the view';
COMMENT ON COLUMN paxos.stat_activity.waits_for IS 'as in paxos.activity';
DO $$
DECLARE
    col name;
BEGIN
    FOR col IN
        SELECT attname FROM pg_catalog.pg_attribute
        WHERE attrelid = 'paxos.stat_activity'::regclass::oid AND pg_catalog.col_description(attrelid, attnum::int) IS NULL
    LOOP
        EXECUTE 'COMMENT ON COLUMN paxos.stat_activity.'::text || col::text || ' IS ''as in pg_stat_activity of that node'''::text;
    END LOOP;
END
$$;

CREATE FUNCTION @extschema@.paxos_cancel_backend(node text, pid int) RETURNS boolean
    LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_cancel_backend';
CREATE FUNCTION @extschema@.paxos_cancel_backend(node int, pid int) RETURNS boolean
    LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_cancel_backend';
COMMENT ON FUNCTION @extschema@.paxos_cancel_backend(text, int) IS 'pg_cancel_backend() on the node with this name or id';
COMMENT ON FUNCTION @extschema@.paxos_cancel_backend(int, int) IS 'pg_cancel_backend() on the node with this id';

CREATE FUNCTION @extschema@.paxos_terminate_backend(node text, pid int) RETURNS boolean
    LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_terminate_backend';
CREATE FUNCTION @extschema@.paxos_terminate_backend(node int, pid int) RETURNS boolean
    LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_terminate_backend';
COMMENT ON FUNCTION @extschema@.paxos_terminate_backend(text, int) IS 'pg_terminate_backend() on the node with this name or id';
COMMENT ON FUNCTION @extschema@.paxos_terminate_backend(int, int) IS 'pg_terminate_backend() on the node with this id';
