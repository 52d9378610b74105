-- 50-expiry.sql
--    Keys of paxos.kv that belong to a lease or have a time to live (src/features/leases/kv_expiry.c), and rows that
--    expire (src/features/leases/expiry.c).

-- It stands beside paxos.kv, so that members with older scripts agree on the rows of that table.
CREATE TABLE paxos.kv_expiry (
    key     text COLLATE "C" PRIMARY KEY,
    session bigint,
    expires timestamptz
) USING paxos;
CREATE INDEX ON paxos.kv_expiry (session);
CREATE INDEX ON paxos.kv_expiry (expires);
COMMENT ON TABLE paxos.kv_expiry IS 'keys of paxos.kv that the cluster will delete; a write of a key removes its row';
COMMENT ON COLUMN paxos.kv_expiry.key IS 'the key';
COMMENT ON COLUMN paxos.kv_expiry.session IS 'the lease to which it belongs, or null';
COMMENT ON COLUMN paxos.kv_expiry.expires IS 'the end of its time to live, or null';
INSERT INTO paxos.tables VALUES (7, 'paxos.kv_expiry');
SELECT paxos.backstop_install('paxos.kv_expiry');
COMMENT ON COLUMN paxos.tables.table_id IS 'slot in which the table was created * 65536 + position in the slot; 1 to 7 are those of the extension itself';

-- This function passes over the extension's own tables by their numbers.
DO $$
BEGIN
    EXECUTE replace(pg_get_functiondef('@extschema@.paxos_replicate_not_null()'::regprocedure), 'table_id > 6', 'table_id > 7');
END
$$;

-- A dump has no leases, and so none of their keys.
SELECT pg_extension_config_dump('paxos.kv_expiry', 'WHERE session IS NULL');
SELECT pg_extension_config_dump('paxos.kv',
    'WHERE NOT EXISTS (SELECT FROM paxos.kv_expiry e WHERE e.key = kv.key AND e.session IS NOT NULL)');

-- The functions of 1.0 stay, because dumps and views name them.  With a key of type varchar, a call that suits both is not ambiguous.
CREATE FUNCTION @extschema@.paxos_kv_put(
    key varchar, value jsonb, request_id uuid DEFAULT NULL, session bigint DEFAULT NULL, ttl interval DEFAULT NULL)
    RETURNS @extschema@.paxos_result
    LANGUAGE C VOLATILE PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_kv_put';
COMMENT ON FUNCTION @extschema@.paxos_kv_put(varchar, jsonb, uuid, bigint, interval) IS
    'set a key in paxos.kv, which is deleted when the lease or the time to live ends';

CREATE FUNCTION @extschema@.paxos_kv_cas(
    key varchar, expected jsonb, new jsonb, request_id uuid DEFAULT NULL, session bigint DEFAULT NULL, ttl interval DEFAULT NULL)
    RETURNS @extschema@.paxos_result
    LANGUAGE C VOLATILE PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_kv_cas';
COMMENT ON FUNCTION @extschema@.paxos_kv_cas(varchar, jsonb, jsonb, uuid, bigint, interval) IS
    'compare and set a key in paxos.kv, which is deleted when the lease or the time to live ends';

-- The column is named by a policy that admits no row.  Like the table's other policies, it is replicated, is restored after the
-- foreign keys and triggers, follows a RENAME, and is not copied by CREATE TABLE ... LIKE.
CREATE FUNCTION @extschema@.paxos_expire_rows(tbl regclass, column_name name) RETURNS void
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    col record;
BEGIN
    IF tbl IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'table must not be null';
    END IF;
    IF NOT pg_has_role((SELECT relowner FROM pg_class WHERE oid = tbl), 'USAGE') THEN
        RAISE insufficient_privilege USING MESSAGE = format('must be owner of table %s', tbl);
    END IF;
    IF NOT EXISTS (SELECT FROM paxos.tables WHERE relid = tbl AND table_id > 7) THEN
        RAISE wrong_object_type USING MESSAGE = format('rows of %s cannot expire', tbl),
            DETAIL = 'It is not a consensus table, or it belongs to the extension.';
    END IF;
    IF column_name IS NOT NULL THEN
        SELECT t.oid, t.typbasetype, a.attgenerated INTO col FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
        WHERE a.attrelid = tbl AND a.attname = column_name;
        IF NOT FOUND THEN
            RAISE undefined_column USING MESSAGE = format('column "%s" of table %s does not exist', column_name, tbl);
        END IF;
        IF 'timestamptz'::regtype NOT IN (col.oid, col.typbasetype) OR col.attgenerated = 'v' THEN
            RAISE datatype_mismatch USING MESSAGE = format('column "%s" is not a stored column of type timestamptz', column_name);
        END IF;
    END IF;
    IF EXISTS (SELECT FROM pg_policy WHERE polrelid = tbl AND polname = 'paxos_expiry') THEN
        EXECUTE format('DROP POLICY paxos_expiry ON %s', tbl);
    END IF;
    IF column_name IS NOT NULL THEN
        EXECUTE format('CREATE POLICY paxos_expiry ON %s FOR DELETE USING (false AND %I IS NULL)', tbl, column_name);
    END IF;
END
$$;
COMMENT ON FUNCTION @extschema@.paxos_expire_rows(regclass, name) IS
    'the cluster deletes the rows of the table in which the time in this column has passed; null: no longer';

CREATE VIEW paxos.expiring_tables AS
    SELECT p.polrelid::regclass AS relid, a.attname AS column_name
    FROM pg_policy p
    JOIN paxos.tables c ON c.relid = p.polrelid
    JOIN pg_depend d ON (d.classid, d.objid, d.refclassid, d.refobjid) = (p.tableoid, p.oid, 'pg_class'::regclass, p.polrelid)
    JOIN pg_attribute a ON (a.attrelid, a.attnum) = (p.polrelid, d.refobjsubid)
    JOIN pg_type t ON t.oid = a.atttypid
    WHERE p.polname = 'paxos_expiry' AND 'timestamptz'::regtype IN (t.oid, t.typbasetype);
COMMENT ON VIEW paxos.expiring_tables IS 'tables whose rows expire; see paxos_expire_rows()';
COMMENT ON COLUMN paxos.expiring_tables.relid IS 'the table';
COMMENT ON COLUMN paxos.expiring_tables.column_name IS 'the column with the time at which a row expires';

-- Default privileges do not apply.  Whoever could dump or restore paxos.kv, or call its functions, still can, and nobody else.
DO $$
DECLARE
    g record;
BEGIN
    FOR g IN
        WITH acl (object, owner, acl) AS (
            SELECT 'TABLE ' || oid::regclass::text, relowner, relacl FROM pg_class
            WHERE oid IN ('paxos.kv'::regclass, 'paxos.kv_expiry'::regclass, 'paxos.expiring_tables'::regclass)
          UNION ALL
            SELECT 'FUNCTION ' || oid::regprocedure::text, proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
            WHERE probin = 'MODULE_PATHNAME' AND proname IN ('paxos_kv_put', 'paxos_kv_cas')
        ), entry AS (
            SELECT object, a.privilege_type, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee
            FROM acl, aclexplode(acl) a WHERE a.grantee <> owner
        ), heir (object, model) AS (VALUES
            ('TABLE paxos.kv_expiry', 'TABLE paxos.kv'),
            ('TABLE paxos.expiring_tables', NULL),
            ('FUNCTION ' || '@extschema@.paxos_kv_put(varchar, jsonb, uuid, bigint, interval)'::regprocedure::text,
             'FUNCTION ' || '@extschema@.paxos_kv_put(text, jsonb, uuid)'::regprocedure::text),
            ('FUNCTION ' || '@extschema@.paxos_kv_cas(varchar, jsonb, jsonb, uuid, bigint, interval)'::regprocedure::text,
             'FUNCTION ' || '@extschema@.paxos_kv_cas(text, jsonb, jsonb, uuid)'::regprocedure::text))
        SELECT 1 AS pass, format('REVOKE ALL ON %s FROM %s', object, grantee) AS statement FROM heir JOIN entry USING (object)
      UNION
        SELECT 2, format('GRANT %s ON %s TO %s', e.privilege_type, h.object, e.grantee)
        FROM heir h JOIN entry e ON e.object = h.model
        WHERE e.privilege_type IN ('SELECT', 'EXECUTE')
           OR e.privilege_type = 'INSERT' AND (e.object, 'DELETE', e.grantee) IN (TABLE entry) -- an expiry deletes a key
        ORDER BY 1
    LOOP
        EXECUTE g.statement;
    END LOOP;
END
$$;
GRANT SELECT ON paxos.expiring_tables TO PUBLIC;

-- Those privileges are the administrator's and not the script's, so a dump must have them.
WITH heir (classoid, objoid) AS (VALUES
    ('pg_class'::regclass, 'paxos.kv_expiry'::regclass::oid),
    ('pg_proc', '@extschema@.paxos_kv_put(varchar, jsonb, uuid, bigint, interval)'::regprocedure),
    ('pg_proc', '@extschema@.paxos_kv_cas(varchar, jsonb, jsonb, uuid, bigint, interval)'::regprocedure)
), initial AS (DELETE FROM pg_init_privs WHERE (classoid, objoid) IN (TABLE heir))
DELETE FROM pg_shdepend
WHERE (classid, objid) IN (TABLE heir) AND deptype = 'i' AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database());
