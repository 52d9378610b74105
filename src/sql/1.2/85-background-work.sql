-- 85-background-work.sql
--    What a session has every member do beside the log: CREATE and DROP INDEX CONCURRENTLY, paxos_verify().

-- Pending indexes are known by their dependency on this procedure (src/base/pending_index.c).
CREATE PROCEDURE paxos.build_index(
    cluster uuid, version int, sender int, pid int, key bigint, applied bigint, command bytea,
    lock_timeout_ms int, memory_kb int, INOUT built boolean)
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_sql_build_index';
REVOKE ALL ON PROCEDURE paxos.build_index FROM PUBLIC;
GRANT EXECUTE ON PROCEDURE paxos.build_index TO paxos_peer;
COMMENT ON PROCEDURE paxos.build_index IS 'builds an index on this node for CREATE INDEX CONCURRENTLY, before the command is sent';

CREATE FUNCTION paxos.await_lockers(
    cluster uuid, version int, sender int, pid int, table_id bigint, lock_timeout_ms int) RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_await_lockers';
REVOKE ALL ON FUNCTION paxos.await_lockers FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.await_lockers TO paxos_peer;
COMMENT ON FUNCTION paxos.await_lockers IS 'waits for the transactions that use a table on this node, for DROP INDEX CONCURRENTLY';

CREATE FUNCTION paxos.verify_prepare(cluster uuid, version int, sender int, key bigint) RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_verify_prepare';
REVOKE ALL ON FUNCTION paxos.verify_prepare FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.verify_prepare TO paxos_peer;
COMMENT ON FUNCTION paxos.verify_prepare IS 'announces paxos.verify_read() to the apply worker';

CREATE FUNCTION paxos.verify_read(
    cluster uuid, version int, sender int, key bigint, table_id bigint, timeout_ms bigint,
    OUT slot bigint, OUT row_count bigint, OUT digest text)
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_verify_read';
REVOKE ALL ON FUNCTION paxos.verify_read FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.verify_read TO paxos_peer;
COMMENT ON FUNCTION paxos.verify_read IS 'reads a table for paxos_verify(), as of the log entry that has this key';

COMMENT ON FUNCTION @extschema@.paxos_verify(regclass) IS 'compares the contents of a consensus-backed table on all nodes at one slot; every node reads the whole table';

-- As in 1.0, but also for materialized views, and without the indexes that only this node has.  The value of an option
-- need not be a number in SQL, as in '0x10'.  A replica identity whose index has been dropped means NOTHING.
-- An index does not come with a foreign key of the same table that rests on it.
CREATE OR REPLACE FUNCTION paxos.table_rest(tbl regclass) RETURNS SETOF text
    LANGUAGE sql STABLE STRICT SET search_path = pg_catalog, pg_temp AS $$
SELECT statement FROM (
    SELECT 1 AS pass, i.indexrelid::bigint AS place, pg_get_indexdef(i.indexrelid) AS statement
    FROM pg_index i JOIN pg_class p ON p.oid = i.indrelid
    WHERE i.indrelid = $1 AND p.relkind <> 'p'
      AND NOT EXISTS (SELECT FROM pg_constraint c WHERE c.conindid = i.indexrelid AND c.conrelid = $1 AND c.contype <> 'f')
      AND i.indisvalid AND NOT EXISTS (SELECT FROM pg_depend d WHERE (d.classid, d.objid) = ('pg_class'::regclass, i.indexrelid)
          AND (d.refclassid, d.refobjid) = ('pg_proc'::regclass, 'paxos.build_index'::regproc) AND d.deptype = 'a')
  UNION ALL
    SELECT 2, a.attnum, format('ALTER TABLE %s ALTER COLUMN %I SET STORAGE %s', $1, a.attname,
        CASE a.attstorage WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' ELSE 'EXTENDED' END)
    FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
    WHERE a.attrelid = $1 AND a.attnum > 0 AND NOT a.attisdropped AND a.attstorage <> t.typstorage
  UNION ALL
    SELECT 3, a.attnum, format('ALTER TABLE %s ALTER COLUMN %I SET STATISTICS %s', $1, a.attname, a.attstattarget)
    FROM pg_attribute a WHERE a.attrelid = $1 AND a.attnum > 0 AND NOT a.attisdropped AND a.attstattarget >= 0
  UNION ALL
    SELECT 4, a.attnum, format('ALTER TABLE %s ALTER COLUMN %I SET (%s)', $1, a.attname, o.options)
    FROM pg_attribute a, LATERAL (
        SELECT string_agg(format(CASE WHEN option_value ~ '^-?[0-9]+([.][0-9]+)?$' THEN '%I=%s' ELSE '%I=%L' END,
                                 option_name, option_value), ', ') AS options
        FROM pg_options_to_table(a.attoptions) WHERE option_name !~ '^pg_') o
    WHERE a.attrelid = $1 AND a.attnum > 0 AND NOT a.attisdropped AND o.options IS NOT NULL
  UNION ALL
    SELECT 5, c.oid::bigint, format('ALTER TABLE %s ADD CONSTRAINT %I %s', $1, c.conname, pg_get_constraintdef(c.oid))
    FROM pg_constraint c WHERE c.conrelid = $1 AND c.contype = 'c' AND NOT c.convalidated
  UNION ALL
    SELECT 6, 0, format('ALTER TABLE %s REPLICA IDENTITY %s', $1,
        CASE c.relreplident WHEN 'f' THEN 'FULL' ELSE coalesce('USING INDEX ' || (
            SELECT quote_ident(x.relname) FROM pg_index i JOIN pg_class x ON x.oid = i.indexrelid
            WHERE i.indrelid = $1 AND i.indisreplident AND c.relreplident = 'i'), 'NOTHING') END)
    FROM pg_class c WHERE c.oid = $1 AND c.relreplident <> 'd'
  UNION ALL
    SELECT 7, d.objsubid, CASE WHEN d.objsubid = 0 THEN format('COMMENT ON %s %s IS %L',
            (SELECT CASE c.relkind WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'TABLE' END FROM pg_class c WHERE c.oid = $1), $1, d.description)
        ELSE format('COMMENT ON COLUMN %s.%I IS %L', $1,
            (SELECT a.attname FROM pg_attribute a WHERE a.attrelid = $1 AND a.attnum = d.objsubid), d.description) END
    FROM pg_description d WHERE d.classoid = 'pg_class'::regclass AND d.objoid = $1
  UNION ALL
    SELECT 8, d.objoid::bigint, format('COMMENT ON INDEX %s IS %L', d.objoid::regclass, d.description)
    FROM pg_description d JOIN pg_index i ON i.indexrelid = d.objoid JOIN pg_class p ON p.oid = i.indrelid
    WHERE d.classoid = 'pg_class'::regclass AND i.indrelid = $1 AND p.relkind <> 'p'
  UNION ALL
    SELECT 9, c.oid::bigint, format('COMMENT ON CONSTRAINT %I ON %s IS %L', c.conname, $1, d.description)
    FROM pg_description d JOIN pg_constraint c ON c.oid = d.objoid JOIN pg_class p ON p.oid = c.conrelid
    WHERE d.classoid = 'pg_constraint'::regclass AND c.conrelid = $1 AND (p.relkind = 'r' OR c.conindid = 0)
  UNION ALL
    SELECT 10, row_number() OVER (), p.statement FROM paxos.policies_of($1, $1::text) p
  UNION ALL
    SELECT 11, l.oid::bigint, format('COMMENT ON POLICY %I ON %s IS %L', l.polname, $1, d.description)
    FROM pg_description d JOIN pg_policy l ON l.oid = d.objoid
    WHERE d.classoid = 'pg_policy'::regclass AND l.polrelid = $1
  UNION ALL
    SELECT 11, 0, format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY', $1) FROM pg_class c WHERE c.oid = $1 AND c.relrowsecurity
  UNION ALL
    SELECT 12, 0, format('ALTER TABLE %s FORCE ROW LEVEL SECURITY', $1) FROM pg_class c WHERE c.oid = $1 AND c.relforcerowsecurity
) x ORDER BY pass, place
$$;
