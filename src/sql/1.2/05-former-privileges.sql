
-- 05-former-privileges.sql
--    What earlier scripts have left in pg_init_privs, for 99-default-privileges.sql.  A GRANT or
--    REVOKE in this script adds to it whatever has been granted on that object since.

CREATE TABLE paxos.former_privileges (classoid oid, objoid oid, initprivs aclitem[]) USING heap;

INSERT INTO paxos.former_privileges
SELECT m.classid, m.objid, coalesce(i.initprivs, '{}')
FROM pg_depend m
JOIN pg_extension e ON e.oid = m.refobjid AND e.extname = 'paxos_ext'
LEFT JOIN pg_init_privs i ON (i.classoid, i.objoid, i.objsubid) = (m.classid, m.objid, 0)
WHERE m.deptype = 'e';
