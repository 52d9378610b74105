-- 13-forward.sql
--    What a node sends to the leader, as one argument; the answer can be a read index (src/acceptor/forward_message.c).

CREATE FUNCTION paxos.forward_batches(message bytea)
RETURNS bytea
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_forward_batches';
REVOKE ALL ON FUNCTION paxos.forward_batches FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.forward_batches TO paxos_peer;
COMMENT ON FUNCTION paxos.forward_batches IS 'a Forward to the leader, and its answer';
