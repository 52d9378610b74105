-- 20-replaced.sql
--    Functions that run in place of built-in ones, or of xmin, check the privileges of those.
--    Default privileges or an earlier REVOKE must not get in their way (src/hooks/call_privileges.c).

GRANT EXECUTE ON FUNCTION
paxos.setval(regclass, bigint, boolean),
paxos.pg_notify(text, text),
paxos.advisory_lock(bigint, oid),
paxos.advisory_try(bigint, oid),
paxos.advisory_lock_pair(int, int, oid),
paxos.advisory_try_pair(int, int, oid),
paxos.row_version(record)
TO PUBLIC;
