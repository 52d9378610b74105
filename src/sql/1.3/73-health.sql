-- 73-health.sql
--    A second name for "paxosctl probe" and "paxosctl run", as in 1.2/81-paxosctl.sql.

CREATE FUNCTION paxos.health(max_staleness interval DEFAULT '5s',
    OUT can_write boolean, OUT can_read boolean, OUT why text, OUT behind interval)
LANGUAGE C VOLATILE PARALLEL RESTRICTED AS 'MODULE_PATHNAME', 'paxos_health';
COMMENT ON FUNCTION paxos.health IS 'paxos_health(), for paxosctl';

-- Default privileges must not open it.
REVOKE ALL ON FUNCTION paxos.health FROM PUBLIC;
DO $$
DECLARE
    holder oid;
BEGIN
    FOR holder IN
        SELECT a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = 'paxos.health(interval)'::regprocedure::oid AND a.grantee <> p.proowner GROUP BY 1
    LOOP
        EXECUTE 'REVOKE ALL ON FUNCTION paxos.health FROM '::text || holder::regrole::text;
    END LOOP;
END
$$;
GRANT EXECUTE ON FUNCTION paxos.health TO paxos_peer;
