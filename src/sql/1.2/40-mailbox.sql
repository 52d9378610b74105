-- 40-mailbox.sql
--    Messages between nodes that do not go through the log (src/session/mailbox.c).

CREATE FUNCTION paxos.deliver_messages(messages bytea)
RETURNS bytea
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_sql_deliver_messages';
REVOKE ALL ON FUNCTION paxos.deliver_messages FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.deliver_messages TO paxos_peer;
COMMENT ON FUNCTION paxos.deliver_messages IS 'messages of another node about locks and sequences, and the replies';

