-- 10-captured-views.sql
--    The libraries of 1.0 and 1.1 ran the scripts with the target schema in the path, so a view may use an operator or
--    function that another role had created there.  That can happen wherever an argument needs a cast: in
--    paxos.sessions, paxos.changes_kept and paxos.subscriptions (60-subscriptions.sql).  They are defined again from
--    their source.  The stored definitions are of no use, because they follow an object that is moved or renamed.

DO $$
DECLARE
    captured name;
BEGIN
    FOR captured IN
        SELECT DISTINCT c.relname
        FROM pg_extension e
        JOIN pg_class c ON c.relnamespace = 'paxos'::regnamespace AND c.relkind = 'v'
        JOIN pg_rewrite r ON r.ev_class = c.oid
        JOIN pg_depend d ON (d.classid, d.objid) = (r.tableoid, r.oid)
                        AND d.refclassid IN ('pg_operator'::regclass, 'pg_proc'::regclass)
        WHERE e.extname = 'paxos_ext'
          AND EXISTS (SELECT FROM pg_depend m WHERE (m.classid, m.objid, m.refobjid, m.deptype) = (c.tableoid, c.oid, e.oid, 'e'))
          AND NOT EXISTS (SELECT FROM pg_depend m WHERE (m.classid, m.objid, m.refobjid, m.deptype) = (d.refclassid, d.refobjid, e.oid, 'e'))
    LOOP
        RAISE WARNING 'view paxos.% used an operator or function that is not part of PostgreSQL', captured
            USING DETAIL = 'It ran with the privileges of whoever read the view.  The view has been repaired.';
    END LOOP;
END
$$;

CREATE OR REPLACE VIEW paxos.sessions WITH (security_invoker) AS
    SELECT id AS session, role, label, node, connection, ttl_ms * interval '1 ms' AS ttl, ended,
        paxos.session_vouched(id) AS vouched
    FROM paxos.session;

CREATE OR REPLACE VIEW paxos.changes_kept AS
    SELECT t.relid AS tbl, paxos.own_position(r.since) AS since, r.keep_us * interval '1 us' AS keep
    FROM paxos.recorded r JOIN paxos.tables t USING (table_id);
