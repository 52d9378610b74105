-- 62-beginning.sql
--    How a server begins to vote in a further database (src/features/server/beginning.c).

CREATE FUNCTION paxos.first_configuration(number bigint, node int, former int, OUT cluster uuid, OUT slot bigint, OUT configuration bytea)
    LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_sql_first_configuration';
COMMENT ON FUNCTION paxos.first_configuration IS 'the first configuration of this further database that has the node; nulls if there is none yet';

-- Default privileges must not open it.
REVOKE ALL ON FUNCTION paxos.first_configuration FROM PUBLIC;
DO $$
DECLARE
    grantee regrole;
BEGIN
    FOR grantee IN
        SELECT a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = 'paxos.first_configuration'::regproc::oid AND a.grantee <> p.proowner
    LOOP
        EXECUTE 'REVOKE ALL ON FUNCTION paxos.first_configuration FROM '::text || grantee::text;
    END LOOP;
END
$$;
GRANT EXECUTE ON FUNCTION paxos.first_configuration TO paxos_peer;

COMMENT ON TABLE paxos.further_database IS 'in a further database of a replicated server, which one it is; in the root, those in which this server has begun to vote';
COMMENT ON COLUMN paxos.further_database.name IS 'its name, which tells it from a copy; in the root, the node id under which this server has begun';
