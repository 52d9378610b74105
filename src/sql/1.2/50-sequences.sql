-- 50-sequences.sql
--    Ordered sequences (src/tables/ordered_sequence.c).

CREATE TABLE paxos.ordered_sequence (
    id           bigint PRIMARY KEY,
    relid        oid NOT NULL UNIQUE,
    version      bigint NOT NULL,
    restarted    bigint NOT NULL,
    restarted_by xid NOT NULL,
    start_value  bigint NOT NULL,
    start_called boolean NOT NULL,
    start_known  boolean NOT NULL
) USING heap WITH (vacuum_truncate = off);
REVOKE ALL ON paxos.ordered_sequence FROM PUBLIC;
COMMENT ON TABLE paxos.ordered_sequence IS 'the sequences from which all nodes draw in order; changed by DDL';
COMMENT ON COLUMN paxos.ordered_sequence.id IS 'identifies the sequence on all nodes';
COMMENT ON COLUMN paxos.ordered_sequence.relid IS 'the sequence on this node';
COMMENT ON COLUMN paxos.ordered_sequence.version IS 'rises whenever the sequence is altered';
COMMENT ON COLUMN paxos.ordered_sequence.restarted IS 'the version that created or restarted it';
COMMENT ON COLUMN paxos.ordered_sequence.restarted_by IS 'the transaction of this node that did so, or 0';
COMMENT ON COLUMN paxos.ordered_sequence.start_value IS 'last_value as of that version';
COMMENT ON COLUMN paxos.ordered_sequence.start_called IS 'is_called as of that version';
COMMENT ON COLUMN paxos.ordered_sequence.start_known IS 'false: it was interleaved, and starts above the numbers of all nodes';

CREATE TABLE paxos.sequence_range (
    id           bigint PRIMARY KEY,
    term         bigint NOT NULL,
    holder       bigint NOT NULL,
    token        bigint NOT NULL,
    forced       boolean NOT NULL,
    version      bigint NOT NULL,
    increment    bigint NOT NULL,
    min_value    bigint NOT NULL,
    max_value    bigint NOT NULL,
    cycle        boolean NOT NULL,
    start_value  bigint NOT NULL,
    start_called boolean NOT NULL,
    reserved     bigint NOT NULL
) USING heap WITH (vacuum_truncate = off);
REVOKE ALL ON paxos.sequence_range FROM PUBLIC;
COMMENT ON TABLE paxos.sequence_range IS 'the numbers of each ordered sequence that are reserved, and the node that hands them out';
COMMENT ON COLUMN paxos.sequence_range.id IS 'as in paxos.ordered_sequence';
COMMENT ON COLUMN paxos.sequence_range.term IS 'rises with each new range';
COMMENT ON COLUMN paxos.sequence_range.holder IS 'the node that hands out the numbers; 0: none';
COMMENT ON COLUMN paxos.sequence_range.token IS 'by which the holder recognizes its claim';
COMMENT ON COLUMN paxos.sequence_range.forced IS 'the sequence was taken from a node that did not answer';
COMMENT ON COLUMN paxos.sequence_range.version IS 'the version of the sequence when the range began';
COMMENT ON COLUMN paxos.sequence_range.increment IS 'INCREMENT of that version';
COMMENT ON COLUMN paxos.sequence_range.min_value IS 'MINVALUE of that version';
COMMENT ON COLUMN paxos.sequence_range.max_value IS 'MAXVALUE of that version';
COMMENT ON COLUMN paxos.sequence_range.cycle IS 'CYCLE of that version';
COMMENT ON COLUMN paxos.sequence_range.start_value IS 'last_value when the range began';
COMMENT ON COLUMN paxos.sequence_range.start_called IS 'is_called when the range began';
COMMENT ON COLUMN paxos.sequence_range.reserved IS 'how many numbers the range has';

CREATE FUNCTION paxos.nextval(sequence regclass) RETURNS bigint
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_nextval';
COMMENT ON FUNCTION paxos.nextval(regclass) IS 'called in the place of nextval() in a database that has ordered sequences';
CREATE FUNCTION paxos.currval(sequence regclass) RETURNS bigint
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_currval';
COMMENT ON FUNCTION paxos.currval(regclass) IS 'called in the place of currval() in a database that has ordered sequences';
CREATE FUNCTION paxos.lastval() RETURNS bigint
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_lastval';
COMMENT ON FUNCTION paxos.lastval() IS 'called in the place of lastval() in a database that has ordered sequences';
CREATE FUNCTION paxos.refresh_sequence(sequence regclass) RETURNS regclass
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_refresh_sequence';
COMMENT ON FUNCTION paxos.refresh_sequence(regclass) IS 'brings last_value of an ordered sequence up to date on this node; called before it is read';
GRANT EXECUTE ON FUNCTION paxos.nextval(regclass), paxos.currval(regclass), paxos.lastval(), paxos.refresh_sequence(regclass) TO PUBLIC;

CREATE FUNCTION paxos.sequence_next(cluster uuid, version int, sender int, applied bigint, id bigint) RETURNS bigint
    LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_sequence_next';
REVOKE ALL ON FUNCTION paxos.sequence_next FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.sequence_next TO paxos_peer;
COMMENT ON FUNCTION paxos.sequence_next IS 'the first number that this node had not drawn when the sequence became ordered';

CREATE FUNCTION @extschema@.paxos_sequence_mode(sequence regclass) RETURNS text
    LANGUAGE C STABLE STRICT PARALLEL RESTRICTED AS 'MODULE_PATHNAME', 'paxos_sequence_mode';
COMMENT ON FUNCTION @extschema@.paxos_sequence_mode(regclass) IS 'ordered or interleaved; null if the sequence is not replicated';
CREATE FUNCTION @extschema@.paxos_set_sequence_mode(sequence regclass, mode text) RETURNS boolean
    LANGUAGE C VOLATILE STRICT PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_set_sequence_mode';
COMMENT ON FUNCTION @extschema@.paxos_set_sequence_mode(regclass, text) IS 'makes a replicated sequence ordered or interleaved on all nodes; false if it was already';
