-- 82-lock-waits.sql
--    Who blocks whom, on all nodes (src/admin/lock_waits.c).

CREATE FUNCTION paxos.lock_wait_status(
    OUT node int, OUT pid int, OUT blocker_node int, OUT blocker_pid int, OUT blocker_session bigint,
    OUT locktype text, OUT lock_node int, OUT relation text, OUT object text, OUT mode text,
    OUT waitstart timestamptz) RETURNS SETOF record
    LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 10 AS 'MODULE_PATHNAME', 'paxos_lock_waits';
COMMENT ON FUNCTION paxos.lock_wait_status() IS 'the rows of paxos.lock_waits';

CREATE VIEW paxos.lock_waits AS SELECT * FROM paxos.lock_wait_status();
GRANT SELECT ON paxos.lock_waits TO PUBLIC;
COMMENT ON VIEW paxos.lock_waits IS 'sessions on all nodes that wait for a lock, with a row for each blocker';
COMMENT ON COLUMN paxos.lock_waits.node IS 'node of the waiting session';
COMMENT ON COLUMN paxos.lock_waits.pid IS 'its process on that node';
COMMENT ON COLUMN paxos.lock_waits.blocker_node IS 'node of the session that holds the lock or, if no holder conflicts, is ahead in the queue';
COMMENT ON COLUMN paxos.lock_waits.blocker_pid IS 'its process on that node; 0 for a prepared transaction';
COMMENT ON COLUMN paxos.lock_waits.blocker_session IS 'the blocking lease, if no process is known to own it; for roles that may read paxos.locks';
COMMENT ON COLUMN paxos.lock_waits.locktype IS 'as in pg_locks, or row, or paxos_lock';
COMMENT ON COLUMN paxos.lock_waits.lock_node IS 'node whose pg_locks has the wait; null for a cluster-wide lock';
COMMENT ON COLUMN paxos.lock_waits.relation IS 'qualified name of the relation, if the lock belongs to one';
COMMENT ON COLUMN paxos.lock_waits.object IS 'otherwise what is locked; names chosen by users are shown to roles that may read paxos.locks';
COMMENT ON COLUMN paxos.lock_waits.mode IS 'the requested mode';
COMMENT ON COLUMN paxos.lock_waits.waitstart IS 'when the wait began';

CREATE FUNCTION @extschema@.paxos_is_blocked(pid int, node int DEFAULT NULL) RETURNS boolean
    LANGUAGE C VOLATILE PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_is_blocked';
COMMENT ON FUNCTION @extschema@.paxos_is_blocked(int, int) IS
    'does this process, of this node by default, wait for a lock of a session on any node; null if its node does not answer';

-- A pending upgrade of an advisory lock blocks later requests (src/replicated/lock_queue.c).
CREATE OR REPLACE VIEW paxos.locks WITH (security_invoker) AS
    SELECT l.name, l.token,
           (s.ended = '' AND count(*) OVER before - 1 < min(l.places) OVER before
            AND (NOT starts_with(l.name, 'pg_advisory_lock(') OR l.name NOT LIKE '% upgrade' AND NOT EXISTS (
                SELECT FROM paxos.lock u JOIN paxos.session us ON us.id = u.session AND us.ended = ''
                WHERE u.name = l.name || ' upgrade' AND u.token < l.token))) AS held,
           count(*) OVER before - 1 AS ahead, l.session, s.role, s.label, l.value, l.since
    FROM paxos.lock l JOIN paxos.session s ON s.id = l.session AND (s.ended = '' OR l.delay_ms > 0 AND s.ended <> 'closed')
    WINDOW before AS (PARTITION BY l.name ORDER BY l.token);
