-- 97-namesakes.sql
--    Version 1.1 has let a role with CREATE on schema paxos overload functions that nodes call by name.  A type of that name
--    can make a call a cast.  The owner does not matter, because the constructors of any range type belong to a superuser.
--    New ones are refused by src/hooks/install.c.

DO $$
DECLARE
    namesakes text;
BEGIN
    WITH object AS (
        SELECT o.*, EXISTS (SELECT FROM pg_depend m JOIN pg_extension e ON e.oid = m.refobjid
                            WHERE (m.classid, m.objid, m.deptype, e.extname) = (o.class, o.id, 'e', 'paxos_ext')) AS is_member
        FROM (SELECT tableoid, oid, proname, pronamespace FROM pg_proc
              UNION ALL SELECT tableoid, oid, typname, typnamespace FROM pg_type WHERE typrelid = 0) o(class, id, name, schema)
        WHERE schema = 'paxos'::regnamespace
    )
    SELECT string_agg(pg_describe_object(class, id, 0), ', ' ORDER BY name) INTO namesakes
    FROM object
    WHERE NOT is_member AND name IN (SELECT name FROM object WHERE is_member AND class = 'pg_proc'::regclass);
    IF namesakes IS NOT NULL THEN
        RAISE 'other objects in schema paxos have the names of functions of paxos_ext'
            USING ERRCODE = 'object_not_in_prerequisite_state',
                  DETAIL = format('A superuser or another node could call these instead: %s.', namesakes),
                  HINT = 'Drop them, or move them to another schema.  The constructors of a range type do not move with it.';
    END IF;
END
$$;

