-- 99-default-privileges.sql
--    Default privileges must not open the tables and the restricted functions that this update has created.

DO $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT p.oid, a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = ANY (ARRAY['@extschema@.paxos_drain(interval)', '@extschema@.paxos_undrain()', 'paxos.drain(interval)',
                                 'paxos.undrain()', 'paxos.recover_as(boolean, text, text)',
                                 '@extschema@.paxos_amcheck(regclass, boolean)', 'paxos.compare_extension_tables(uuid, int, int, text)',
                                 'paxos.check_storage(uuid, int, int, bigint, bigint, boolean)']::regprocedure[]::oid[])
          AND a.grantee <> p.proowner
          AND NOT (p.proname = ANY (ARRAY['check_storage', 'compare_extension_tables']::name[]) AND a.grantee = 'paxos_peer'::regrole::oid) GROUP BY 1, 2
    LOOP
        EXECUTE 'REVOKE ALL ON FUNCTION '::text || entry.oid::regprocedure::text || ' FROM '::text || entry.grantee::regrole::text;
    END LOOP;
    FOR entry IN
        SELECT c.oid, a.grantee FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE c.oid = ANY (ARRAY['paxos.large_object', 'paxos.logical_progress', 'paxos.former_member']::regclass[]::oid[])
          AND a.grantee <> ALL (ARRAY[c.relowner, 0::oid]) GROUP BY 1, 2
    LOOP
        EXECUTE 'REVOKE ALL ON '::text || entry.oid::regclass::text || ' FROM '::text || entry.grantee::regrole::text;
    END LOOP;
END
$$;
