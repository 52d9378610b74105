-- 41-row-locks.sql
--    Consensus tables get an access method handler of their own, which locks rows across nodes and leaves the
--    rest to the heap (src/locks/access_method.c).  PostgreSQL has no ALTER ACCESS METHOD.

CREATE FUNCTION paxos.table_handler(internal) RETURNS table_am_handler
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_table_handler';
REVOKE ALL ON FUNCTION paxos.table_handler FROM PUBLIC;
COMMENT ON FUNCTION paxos.table_handler IS 'the handler of access method paxos';

CREATE FUNCTION paxos.row_lock_manager() RETURNS int
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_row_lock_manager';
COMMENT ON FUNCTION paxos.row_lock_manager IS 'the node that grants cluster-wide row locks, as far as this one knows';

COMMENT ON COLUMN paxos.activity.waits_for IS 'leader, queue, majority, learner, turn, read index, lock, row lock, change, held table or members';

WITH changed AS (
    UPDATE pg_catalog.pg_am SET amhandler = 'paxos.table_handler'::pg_catalog.regproc
    WHERE amname = 'paxos' RETURNING tableoid, oid, amhandler
)
INSERT INTO pg_catalog.pg_depend
SELECT tableoid, oid, 0, 'pg_catalog.pg_proc'::pg_catalog.regclass, amhandler, 0, 'n' FROM changed;

-- Open connections look the handler up again when a table's row has changed.
UPDATE pg_catalog.pg_class SET relam = relam
WHERE relam = (SELECT oid FROM pg_catalog.pg_am WHERE amname = 'paxos');

