-- 84-parallel-apply.sql
--    Heavy transactions that this node applies before they commit (src/admin/parallel_apply.c).

CREATE FUNCTION paxos.parallel_apply_status(
    OUT origin int, OUT pid int, OUT state text, OUT part bigint, OUT parts bigint,
    OUT started timestamptz) RETURNS SETOF record
    LANGUAGE C VOLATILE PARALLEL RESTRICTED ROWS 1 AS 'MODULE_PATHNAME', 'paxos_parallel_apply_status';
COMMENT ON FUNCTION paxos.parallel_apply_status() IS 'the rows of paxos.parallel_apply';

CREATE VIEW paxos.parallel_apply AS SELECT * FROM paxos.parallel_apply_status();
GRANT SELECT ON paxos.parallel_apply TO PUBLIC;
COMMENT ON VIEW paxos.parallel_apply IS 'large transactions and DDL of other nodes that this node applies before they commit';
COMMENT ON COLUMN paxos.parallel_apply.origin IS 'node where the transaction runs';
COMMENT ON COLUMN paxos.parallel_apply.pid IS 'process of the parallel apply worker; null if there is none';
COMMENT ON COLUMN paxos.parallel_apply.state IS 'waiting, applying, ready, committing or ended';
COMMENT ON COLUMN paxos.parallel_apply.part IS 'the part of the changes that is being applied';
COMMENT ON COLUMN paxos.parallel_apply.parts IS 'number of parts';
COMMENT ON COLUMN paxos.parallel_apply.started IS 'when this node was asked to apply the transaction';
