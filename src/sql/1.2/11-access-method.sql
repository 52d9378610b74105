-- 11-access-method.sql
--    The script of 1.1 created these tables with the default access method.  If that was paxos, they are not known as
--    internal ones.  Until this script has replaced its handler, that method is the heap under another name.

WITH changed AS (
    UPDATE pg_class SET relam = (SELECT oid FROM pg_am WHERE amname = 'heap')
    WHERE relam = (SELECT oid FROM pg_am WHERE amname = 'paxos')
      AND oid IN (SELECT unnest(ARRAY[oid, reltoastrelid]) FROM pg_class
                  WHERE oid IN ('paxos.recorded'::regclass, 'paxos.change'::regclass))
    RETURNING tableoid, oid
)
DELETE FROM pg_depend d USING changed c
WHERE (d.classid, d.objid, d.refclassid) = (c.tableoid, c.oid, 'pg_am'::regclass);

