-- 80-server.sql
--    All databases of a server (src/server).

CREATE TABLE paxos.server_database (
    number           bigint PRIMARY KEY,
    name             name NOT NULL,
    state            text NOT NULL,
    origin           int NOT NULL,
    options          text NOT NULL,
    is_template      boolean NOT NULL,
    connection_limit int NOT NULL,
    awaited          bigint NOT NULL
) USING heap;
COMMENT ON TABLE paxos.server_database IS 'in the root, the databases of a replicated server';
COMMENT ON COLUMN paxos.server_database.number IS 'a random number that no other database ever gets; 0 for the root';
COMMENT ON COLUMN paxos.server_database.name IS 'the name of the database';
COMMENT ON COLUMN paxos.server_database.state IS 'root, creating, converting or ready';
COMMENT ON COLUMN paxos.server_database.origin IS 'id of the node that has created or converted it';
COMMENT ON COLUMN paxos.server_database.options IS 'its encoding and locale, as in CREATE DATABASE';
COMMENT ON COLUMN paxos.server_database.is_template IS 'as in pg_database';
COMMENT ON COLUMN paxos.server_database.connection_limit IS 'as in pg_database';
COMMENT ON COLUMN paxos.server_database.awaited IS 'the place in its log that precedes the last change of roles';

CREATE TABLE paxos.dropped_database (number bigint PRIMARY KEY, by_user boolean NOT NULL) USING heap;
COMMENT ON TABLE paxos.dropped_database IS 'in the root, the databases that are gone';
COMMENT ON COLUMN paxos.dropped_database.number IS 'as it was in paxos.server_database';
COMMENT ON COLUMN paxos.dropped_database.by_user IS 'true after DROP DATABASE; false if its creation or conversion has failed';

CREATE TABLE paxos.role_order (zero bigint PRIMARY KEY, announced bigint NOT NULL, released bigint NOT NULL) USING heap;
COMMENT ON TABLE paxos.role_order IS 'orders changes of roles with the definitions of further databases';
COMMENT ON COLUMN paxos.role_order.zero IS 'the key of the only row';
COMMENT ON COLUMN paxos.role_order.announced IS 'the epoch of the last such change that this log has heard of';
COMMENT ON COLUMN paxos.role_order.released IS 'in the root, the last epoch that is over';

CREATE TABLE paxos.dropped_role (role oid PRIMARY KEY) USING heap;
COMMENT ON TABLE paxos.dropped_role IS 'roles that the cluster has dropped, and on which objects of this node still depend';
COMMENT ON COLUMN paxos.dropped_role.role IS 'the OID of the role, which is disabled';

CREATE TABLE paxos.further_database (number bigint PRIMARY KEY, name name NOT NULL) USING heap;
COMMENT ON TABLE paxos.further_database IS 'in a further database of a replicated server, which one it is';
COMMENT ON COLUMN paxos.further_database.number IS 'as in paxos.server_database of the root';
COMMENT ON COLUMN paxos.further_database.name IS 'its name, which tells it from a copy';

CREATE FUNCTION @extschema@.paxos_replicate_server() RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_replicate_server';
COMMENT ON FUNCTION @extschema@.paxos_replicate_server IS 'from now on, CREATE DATABASE and DROP DATABASE take effect on all nodes';

CREATE FUNCTION @extschema@.paxos_add_database(name text, force boolean DEFAULT false) RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_add_database';
COMMENT ON FUNCTION @extschema@.paxos_add_database IS 'replicates a local database of this node of a replicated server';

CREATE FUNCTION paxos.admit(number bigint, conninfo text, name text, voter boolean) RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_admit';
COMMENT ON FUNCTION paxos.admit IS 'adds a member of the root to this further database';

CREATE FUNCTION paxos.database_room(name text, converts boolean, members int) RETURNS int
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_database_room';
COMMENT ON FUNCTION paxos.database_room IS 'for how many further databases this server has room; an error if one of that name is in the way';

CREATE FUNCTION paxos.await_database(number bigint, slot bigint, timeout_ms int) RETURNS text
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_sql_await_database';
COMMENT ON FUNCTION paxos.await_database IS 'null once this server has done what the log says of that database up to the slot';

-- The checks of DROP DATABASE.  forcer is null without FORCE, and empty for a superuser.
CREATE FUNCTION paxos.check_drop(number bigint, forcer name) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    db pg_database := (SELECT d FROM pg_database d JOIN paxos.server_database s ON s.name = d.datname WHERE s.number = check_drop.number);
    sessions oid[] := ARRAY(
        SELECT usesysid FROM pg_stat_activity
        WHERE datid = db.oid AND backend_type IN ('client backend', 'walsender') AND application_name !~ '^paxos(_ext)? ');
BEGIN
    IF EXISTS (SELECT FROM pg_prepared_xacts WHERE database = db.datname) THEN
        RAISE object_in_use USING MESSAGE = format('database "%s" is being used by prepared transactions', db.datname);
    ELSIF EXISTS (SELECT FROM pg_replication_slots WHERE datoid = db.oid AND active) THEN
        RAISE object_in_use USING MESSAGE = format('database "%s" is used by an active logical replication slot', db.datname);
    ELSIF EXISTS (SELECT FROM pg_subscription WHERE subdbid = db.oid) THEN
        RAISE object_in_use USING MESSAGE = format('database "%s" is being used by logical replication subscription', db.datname);
    ELSIF forcer IS NULL AND cardinality(sessions) > 0 THEN
        RAISE object_in_use USING MESSAGE = format('database "%s" is being accessed by other users', db.datname),
            DETAIL = format('Sessions that are using the database there: %s.', cardinality(sessions));
    ELSIF forcer <> '' AND EXISTS (
        SELECT FROM pg_roles r WHERE r.oid = ANY (sessions)
            AND (r.rolsuper OR NOT (pg_has_role(forcer, r.oid, 'USAGE') OR pg_has_role(forcer, 'pg_signal_backend', 'USAGE')))) THEN
        RAISE insufficient_privilege USING MESSAGE = 'permission denied to terminate process';
    END IF;
END
$$;
COMMENT ON FUNCTION paxos.check_drop IS 'an error if DROP DATABASE would fail on this server';

CREATE FUNCTION paxos.database_reports(OUT name text, OUT state text, OUT membership text, OUT voter boolean, OUT leader text,
    OUT applied bigint, OUT members int, OUT voters int, OUT usable boolean, OUT alarms int, OUT problem text) RETURNS SETOF record
LANGUAGE C VOLATILE ROWS 10 AS 'MODULE_PATHNAME', 'paxos_database_reports';
COMMENT ON FUNCTION paxos.database_reports() IS 'behind the view paxos.databases';

CREATE FUNCTION paxos.members_database_reports(OUT member text, OUT reports json) RETURNS SETOF record
LANGUAGE C VOLATILE ROWS 3 AS 'MODULE_PATHNAME', 'paxos_members_database_reports';
COMMENT ON FUNCTION paxos.members_database_reports() IS 'behind the view paxos.cluster_databases';

CREATE VIEW paxos.databases AS SELECT * FROM paxos.database_reports();
CREATE VIEW paxos.cluster_databases AS
    SELECT r.member, d.*
    FROM paxos.members_database_reports() r, pg_catalog.json_to_recordset(r.reports) d(name text, state text, membership text,
        voter boolean, leader text, applied bigint, members int, voters int, usable boolean, alarms int, problem text);
COMMENT ON VIEW paxos.databases IS 'in the root of a replicated server, its databases as this node sees them';
COMMENT ON VIEW paxos.cluster_databases IS 'paxos.databases of all members';
COMMENT ON COLUMN paxos.cluster_databases.member IS 'the name of the member that has answered';
DO $$
DECLARE
    view text;
    col text[];
BEGIN
    FOREACH view IN ARRAY ARRAY['databases', 'cluster_databases'] LOOP
        FOREACH col SLICE 1 IN ARRAY ARRAY[
            ['name', 'the name of the database'],
            ['state', 'root, creating, converting, ready or local'],
            ['membership', 'as the state in its paxos.status; null if it is local, or missing on the node'],
            ['voter', 'does the node vote in it'],
            ['leader', 'the name of the member that leads it'],
            ['applied', 'the last slot of its log that the node has applied'],
            ['members', 'how many members it has'],
            ['voters', 'how many of them vote'],
            ['usable', 'does the node have its data, and reach its leader'],
            ['alarms', 'how many alarms it has, without those of a kind that the root has, too'],
            ['problem', 'why the node cannot create, join or drop it, or its first alarm']]
        LOOP
            EXECUTE 'COMMENT ON COLUMN paxos.'::text || view || '.'::text || col[1] || ' IS '::text || pg_catalog.quote_literal(col[2]);
        END LOOP;
    END LOOP;
END
$$;

-- Default privileges must not open them.
DO $$
DECLARE
    object text;
    grantee text;
BEGIN
    FOR object, grantee IN
        SELECT 'FUNCTION '::text || p.oid::regprocedure::text, CASE a.grantee WHEN 0::oid THEN 'PUBLIC' ELSE a.grantee::regrole::text END
        FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(coalesce(p.proacl, pg_catalog.acldefault('f', p.proowner))) a
        WHERE a.grantee <> p.proowner AND p.oid = ANY (ARRAY['paxos.admit', 'paxos.database_room', 'paxos.await_database', 'paxos.check_drop',
            '@extschema@.paxos_replicate_server', '@extschema@.paxos_add_database']::regproc[]::oid[])
        UNION
        SELECT 'TABLE '::text || c.oid::regclass::text, CASE a.grantee WHEN 0::oid THEN 'PUBLIC' ELSE a.grantee::regrole::text END
        FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE a.grantee <> c.relowner AND c.oid = ANY (ARRAY['paxos.server_database',
            'paxos.dropped_database', 'paxos.role_order', 'paxos.dropped_role', 'paxos.further_database', 'paxos.databases',
            'paxos.cluster_databases']::regclass[]::oid[])
    LOOP
        EXECUTE 'REVOKE ALL ON '::text || object || ' FROM '::text || grantee;
    END LOOP;
END
$$;
GRANT SELECT ON paxos.server_database, paxos.databases, paxos.cluster_databases TO PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.admit, paxos.database_room, paxos.await_database, paxos.check_drop TO paxos_peer;
