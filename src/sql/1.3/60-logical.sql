-- 60-logical.sql
--    Logical replication (src/logical).

CREATE TABLE paxos.logical_progress (
    node_id      int NOT NULL,
    system_id    bigint NOT NULL,
    subscription oid NOT NULL,
    table_id     bigint NOT NULL,
    relid        oid NOT NULL,
    name         text NOT NULL,
    lsn          pg_lsn NOT NULL,
    PRIMARY KEY (node_id, system_id, subscription, table_id)
) USING heap;
REVOKE ALL ON paxos.logical_progress FROM PUBLIC;
COMMENT ON TABLE paxos.logical_progress IS 'how far the subscriptions of all nodes have filled consensus tables';
COMMENT ON COLUMN paxos.logical_progress.node_id IS 'the node that has the subscription';
COMMENT ON COLUMN paxos.logical_progress.system_id IS 'its system identifier';
COMMENT ON COLUMN paxos.logical_progress.subscription IS 'the OID of the subscription there';
COMMENT ON COLUMN paxos.logical_progress.table_id IS 'for an initial copy, the table''s number in paxos.tables; otherwise 0';
COMMENT ON COLUMN paxos.logical_progress.relid IS 'the OID of that table there';
COMMENT ON COLUMN paxos.logical_progress.name IS 'the name of the subscription';
COMMENT ON COLUMN paxos.logical_progress.lsn IS 'the position on the publisher up to which changes are committed';

CREATE FUNCTION paxos.emit_message(transactional boolean, prefix text, message text, flush boolean DEFAULT false) RETURNS pg_lsn
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_emit_text_message';
COMMENT ON FUNCTION paxos.emit_message(boolean, text, text, boolean) IS 'called in the place of pg_logical_emit_message(), so that the slots of all nodes get the message';
CREATE FUNCTION paxos.emit_message(transactional boolean, prefix text, message bytea, flush boolean DEFAULT false) RETURNS pg_lsn
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_emit_bytea_message';
COMMENT ON FUNCTION paxos.emit_message(boolean, text, bytea, boolean) IS 'called in the place of pg_logical_emit_message(), so that the slots of all nodes get the message';
GRANT EXECUTE ON FUNCTION paxos.emit_message(boolean, text, text, boolean), paxos.emit_message(boolean, text, bytea, boolean) TO PUBLIC;
