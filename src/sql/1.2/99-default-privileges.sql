
-- 99-default-privileges.sql
--    ALTER DEFAULT PRIVILEGES applies to what the scripts create, and they revoke from PUBLIC only.
--    A default such as "EXECUTE on the functions of schema public for the application" would so let
--    the application add members.  Such grants are revoked from whatever a script has closed to PUBLIC, except
--    from the replicated tables, which are there to be granted, even if the default has been removed since.
--    Grants made after an object was created were not in pg_init_privs before this script, and stay.  A default
--    for PUBLIC would let every role write through a view, or put a trigger on it.  This part must be the last
--    of its script.

DO $$
DECLARE
    g record;
    roles text[] := '{}';
BEGIN
    FOR g IN
        WITH object AS (
            SELECT tableoid, oid, 'ROUTINE' AS kind, proowner AS owner, proacl AS acl FROM pg_proc
          UNION ALL
            SELECT tableoid, oid, 'TABLE', relowner, relacl
            FROM pg_class WHERE oid NOT IN (SELECT relid::oid FROM paxos.tables)
        )
        SELECT DISTINCT o.kind, (pg_identify_object(o.tableoid, o.oid, 0)).identity, a.privilege_type,
               CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee
        FROM object o
        JOIN pg_depend m ON (m.classid, m.objid, m.deptype) = (o.tableoid, o.oid, 'e')
        JOIN pg_extension e ON e.oid = m.refobjid AND e.extname = 'paxos_ext'
        JOIN pg_init_privs i ON (i.classoid, i.objoid, i.objsubid) = (o.tableoid, o.oid, 0)
        LEFT JOIN paxos.former_privileges f ON (f.classoid, f.objoid) = (o.tableoid, o.oid),
        LATERAL (SELECT grantee, privilege_type FROM aclexplode(nullif(coalesce(f.initprivs, i.initprivs), '{}'))
                 INTERSECT SELECT grantee, privilege_type FROM aclexplode(o.acl)) a
        WHERE a.grantee NOT IN (o.owner, 'paxos_peer'::regrole::oid)
          AND NOT (a.grantee = 'pg_read_all_data'::regrole AND a.privilege_type IN ('SELECT', 'EXECUTE')
                   AND o.oid IN ('paxos.log'::regclass, 'paxos.log_entries(bigint, bigint)'::regprocedure))
          AND NOT (EXISTS (SELECT FROM aclexplode(i.initprivs) p WHERE (p.grantee, p.privilege_type) = (0, a.privilege_type))
                   AND (a.privilege_type IN ('SELECT', 'EXECUTE')
                        OR a.privilege_type IN ('INSERT', 'UPDATE', 'DELETE') AND o.oid = 'paxos.kv_versions'::regclass))
    LOOP
        EXECUTE format('REVOKE %s ON %s %s FROM %s CASCADE', g.privilege_type, g.kind, g.identity, g.grantee);
        IF g.grantee <> ALL (roles) THEN
            roles := roles || g.grantee;
        END IF;
    END LOOP;
    IF roles <> '{}' THEN
        RAISE WARNING 'default privileges do not apply to the administrative functions and internal tables of paxos_ext'
            USING DETAIL = format('They have been revoked from %s.', array_to_string(roles, ', ')),
                  HINT = 'Use GRANT if a role needs one of them.';
    END IF;
END
$$;

DROP TABLE paxos.former_privileges;
