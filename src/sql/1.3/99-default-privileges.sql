-- 99-default-privileges.sql
--    Default privileges must not open the restricted functions that this update has created.

DO $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT p.oid, a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = ANY (ARRAY['@extschema@.paxos_drain(interval)', '@extschema@.paxos_undrain()', 'paxos.drain(interval)',
                                 'paxos.undrain()', 'paxos.recover_as(boolean, text, text)']::regprocedure[]::oid[])
          AND a.grantee <> p.proowner GROUP BY 1, 2
    LOOP
        EXECUTE 'REVOKE ALL ON FUNCTION '::text || entry.oid::regprocedure::text || ' FROM '::text || entry.grantee::regrole::text;
    END LOOP;
END
$$;
