-- 40-not-null.sql
--    NOT NULL constraints that version 1.3 has left different between nodes (ddl/origin/not_null_compare.c).

CREATE FUNCTION paxos.compare_not_null(cluster uuid, version int, sender int, digests text) RETURNS text
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_compare_not_null';
REVOKE ALL ON FUNCTION paxos.compare_not_null FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.compare_not_null TO paxos_peer;
COMMENT ON FUNCTION paxos.compare_not_null IS 'the tables and domains whose not-null constraints differ from those of the sender; null if there are none';

-- A command about one constraint carries all those of its table (ddl/apply/not_null.c), and a comment takes the weakest lock.
CREATE FUNCTION @extschema@.paxos_replicate_not_null() RETURNS void
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname,
                      CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype::text ELSE conrelid::regclass::text END, description)
        FROM (SELECT conname, conrelid, contypid, obj_description(oid, 'pg_constraint') AS description,
                     row_number() OVER (PARTITION BY conrelid, contypid) AS n
              FROM pg_constraint
              WHERE contype = 'n'
                AND (conrelid IN (SELECT relid FROM paxos.tables WHERE table_id > 6)
                     OR conrelid IN (SELECT objid FROM paxos.object WHERE classid = 'pg_class'::regclass)
                     OR contypid IN (SELECT objid FROM paxos.object WHERE classid = 'pg_type'::regclass))) c
        WHERE n = 1 OR description IS NOT NULL
        ORDER BY conrelid, contypid, n
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
REVOKE ALL ON FUNCTION @extschema@.paxos_replicate_not_null FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_replicate_not_null IS 'gives the not-null constraints of all nodes the names and properties that they have on this node';

-- Default privileges must not open them.
DO $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT p.oid, a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = ANY (ARRAY['@extschema@.paxos_replicate_not_null()', 'paxos.compare_not_null(uuid, int, int, text)']::regprocedure[]::oid[])
          AND a.grantee <> p.proowner
          AND NOT (p.proname = 'compare_not_null'::name AND a.grantee = 'paxos_peer'::regrole::oid) GROUP BY 1, 2
    LOOP
        EXECUTE 'REVOKE ALL ON FUNCTION '::text || entry.oid::regprocedure::text || ' FROM '::text || entry.grantee::regrole::text;
    END LOOP;
END
$$;
