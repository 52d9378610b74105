-- 99-default-privileges.sql
--    Default privileges must not open the restricted functions that this update has created.

DO $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT p.oid, a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = ANY (ARRAY['@extschema@.paxos_drain(interval)', '@extschema@.paxos_undrain()', 'paxos.drain(interval)',
                                 'paxos.undrain()', 'paxos.recover_as(boolean, text, text)',
                                 '@extschema@.paxos_amcheck(regclass, boolean)',
                                 'paxos.check_storage(uuid, int, int, bigint, bigint, boolean)']::regprocedure[]::oid[])
          AND a.grantee <> p.proowner
          AND NOT (p.proname = 'check_storage'::name AND a.grantee = 'paxos_peer'::regrole::oid) GROUP BY 1, 2
    LOOP
        EXECUTE 'REVOKE ALL ON FUNCTION '::text || entry.oid::regprocedure::text || ' FROM '::text || entry.grantee::regrole::text;
    END LOOP;
END
$$;
