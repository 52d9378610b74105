-- 54-table-locks.sql
--    Table locks on behalf of sessions of other nodes (paxos.table_locks = cluster).

CREATE FUNCTION paxos.lock_table(
    cluster uuid, version int, sender int, pid int, request bigint,
    relation bigint, applied bigint, mode int, target int, nowait boolean, sequence_of int)
RETURNS int
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_lock_table';
REVOKE ALL ON FUNCTION paxos.lock_table FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.lock_table TO paxos_peer;
COMMENT ON FUNCTION paxos.lock_table IS 'locks a table on this node for a session of another node';

CREATE FUNCTION paxos.unlock_tables(cluster uuid, version int, sender int, request bigint, catch_up boolean)
RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_unlock_tables';
REVOKE ALL ON FUNCTION paxos.unlock_tables FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.unlock_tables TO paxos_peer;
COMMENT ON FUNCTION paxos.unlock_tables IS 'releases the locks that paxos.lock_table() has taken, from that request on';
