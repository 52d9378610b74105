-- 96-captured-names.sql
--    The scripts name some of their objects by the target schema.  Its owner can put another schema in its place while
--    they run, unless PostgreSQL makes a rename wait, which not all minor releases do.

CREATE FUNCTION paxos.is_restricted(oid) RETURNS boolean
LANGUAGE C STRICT AS 'MODULE_PATHNAME', 'paxos_sql_is_restricted';

DO $$
DECLARE
    captured text;
BEGIN
    WITH member AS (
        SELECT classid, objid FROM pg_depend m JOIN pg_extension e ON e.oid = m.refobjid
        WHERE m.deptype = 'e' AND e.extname = 'paxos_ext'
    ), part AS (
        TABLE member
        UNION ALL SELECT a.tableoid, a.oid FROM pg_attrdef a JOIN member ON (classid, objid) = ('pg_class'::regclass, adrelid)
        UNION ALL SELECT r.tableoid, r.oid FROM pg_rewrite r JOIN member ON (classid, objid) = ('pg_class'::regclass, ev_class)
        WHERE rulename = '_RETURN'
    )
    SELECT string_agg(DISTINCT pg_describe_object(refclassid, refobjid, 0), ', ') INTO captured
    FROM part JOIN pg_depend USING (classid, objid)
    JOIN (SELECT tableoid, oid, proowner FROM pg_proc UNION ALL SELECT tableoid, oid, typowner FROM pg_type) o(class, id, owner)
      ON (class, id) = (refclassid, refobjid)
    WHERE (class, id) NOT IN (TABLE member) AND owner <> (SELECT extowner FROM pg_extension WHERE extname = 'paxos_ext')
      AND owner IN (SELECT oid FROM pg_roles WHERE NOT rolsuper);
    IF captured IS NOT NULL THEN
        RAISE 'objects of paxos_ext use functions or types of an ordinary role'
            USING ERRCODE = 'object_not_in_prerequisite_state',
                  DETAIL = format('They use %s.', captured),
                  HINT = 'Install the extension into a schema that a superuser owns.';
    END IF;

    -- A REVOKE can have found a namesake, too.  Functions that existed before this statement can have been granted on purpose.
    SELECT string_agg(p.oid::regprocedure::text, ', ') INTO captured
    FROM pg_extension e
    JOIN pg_depend m ON (m.refobjid, m.deptype) = (e.oid, 'e') AND m.xmin = e.xmin
    JOIN pg_proc p ON (p.tableoid, p.oid) = (m.classid, m.objid)
    WHERE e.extname = 'paxos_ext' AND paxos.is_restricted(p.oid) AND has_function_privilege('public', p.oid, 'EXECUTE');
    IF captured IS NOT NULL THEN
        RAISE 'the schema of paxos_ext was renamed concurrently'
            USING ERRCODE = 'object_not_in_prerequisite_state',
                  DETAIL = format('Every role could execute %s.', captured),
                  HINT = 'Install the extension into a schema that a superuser owns.';
    END IF;
END
$$;

DROP FUNCTION paxos.is_restricted(oid);
