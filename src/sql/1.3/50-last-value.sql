-- 50-last-value.sql
--    The position of an ordered sequence, for the query that asks (hooks/last_value.c).

CREATE FUNCTION paxos.sequence_last_value(sequence regclass) RETURNS bigint
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_sequence_last_value';
COMMENT ON FUNCTION paxos.sequence_last_value(regclass) IS 'called in the place of pg_sequence_last_value() in a database that has ordered sequences';
CREATE FUNCTION paxos.sequence_data(sequence_oid regclass, OUT last_value bigint, OUT is_called boolean)
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_sequence_data';
COMMENT ON FUNCTION paxos.sequence_data(regclass) IS 'called in the place of pg_get_sequence_data() in a database that has ordered sequences';
GRANT EXECUTE ON FUNCTION paxos.sequence_last_value(regclass), paxos.sequence_data(regclass) TO PUBLIC;
