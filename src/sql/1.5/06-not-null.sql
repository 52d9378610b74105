-- 06-not-null.sql
--    NOT NULL constraints that version 1.3 can have left different between nodes (src/workers/learner/upgrade.c).

CREATE TABLE paxos.unchecked_not_null (
    objid   oid NOT NULL,
    classid oid NOT NULL
) USING heap;
REVOKE ALL ON paxos.unchecked_not_null FROM PUBLIC;
COMMENT ON TABLE paxos.unchecked_not_null IS 'tables and domains whose not-null constraints can have other names on other nodes';
COMMENT ON COLUMN paxos.unchecked_not_null.objid IS 'the table or domain';
COMMENT ON COLUMN paxos.unchecked_not_null.classid IS 'its catalog';

-- By their OIDs, these constraints were created after the extension, and before its update to 1.4.
INSERT INTO paxos.unchecked_not_null
SELECT DISTINCT h.objid, h.classid
FROM (SELECT relid::oid, 'pg_catalog.pg_class'::regclass::oid FROM paxos.tables WHERE table_id > 6
      UNION ALL SELECT objid, classid FROM paxos.object) h(objid, classid)
JOIN pg_catalog.pg_constraint c ON h.objid IN (c.conrelid, c.contypid) AND c.contype = 'n'
WHERE c.oid > (SELECT oid FROM pg_catalog.pg_extension WHERE extname = 'paxos_ext')
  AND c.oid < 'paxos.setting'::regclass::oid;

-- Default privileges must not open it.
DO $$
DECLARE
    holder regrole;
BEGIN
    FOR holder IN
        SELECT DISTINCT a.grantee FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE c.oid = 'paxos.unchecked_not_null'::regclass::oid AND a.grantee <> c.relowner
    LOOP
        EXECUTE 'REVOKE ALL ON paxos.unchecked_not_null FROM '::text || holder::text;
    END LOOP;
END
$$;
