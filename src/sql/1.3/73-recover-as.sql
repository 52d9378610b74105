-- 73-recover-as.sql
--    A recovery on a server that has another address than the member whose data it has (src/admin/recover.c).

CREATE FUNCTION paxos.recover_as(accept_loss boolean, conninfo text, name text, OUT cluster uuid, OUT applied bigint, OUT kept bigint)
LANGUAGE C STRICT AS 'MODULE_PATHNAME', 'paxos_recover_from_majority_loss';
REVOKE ALL ON FUNCTION paxos.recover_as FROM PUBLIC;
COMMENT ON FUNCTION paxos.recover_as IS 'paxos_recover_from_majority_loss() with a new connection string and name, for paxosctl';
