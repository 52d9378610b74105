-- 72-cluster.sql
--    The whole cluster, from any node (src/admin/cluster_view.c).

CREATE FUNCTION paxos.member_reports(
    OUT node_id int, OUT address text, OUT error text, OUT state text, OUT role text,
    OUT chosen bigint, OUT applied bigint, OUT server_version text, OUT extension_version text,
    OUT protocol_speaks int, OUT alarms text[], OUT alarm_details text[]) RETURNS SETOF record
    LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 5 AS 'MODULE_PATHNAME', 'paxos_member_reports';
COMMENT ON FUNCTION paxos.member_reports() IS 'what each member reports about itself, for paxos.cluster';

-- MATERIALIZED: the members are asked once, whatever the plan.
CREATE VIEW paxos.cluster AS
    WITH r AS MATERIALIZED (SELECT *, max(chosen) OVER () - applied AS lag_slots FROM paxos.member_reports())
    SELECT m.node_id, m.name, r.address, m.self, m.voter, m.witness, r.state IS NOT NULL AS reachable, r.state,
           CASE WHEN r.role = 'follower' AND m.role IN ('joining', 'learner') THEN m.role
                WHEN r.role = 'follower' AND NOT m.voter THEN 'learner'
                ELSE r.role END AS role,
           r.applied, CASE WHEN r.lag_slots < 0 THEN 0 ELSE r.lag_slots END AS lag_slots,
           r.server_version, r.extension_version, r.protocol_speaks, r.alarms, r.alarm_details, r.error
    FROM paxos.members m JOIN r USING (node_id)
    ORDER BY m.node_id;
GRANT SELECT ON paxos.cluster TO PUBLIC;
COMMENT ON VIEW paxos.cluster IS 'all members, as each reports itself now; what a member would report is null if it does not answer';
COMMENT ON COLUMN paxos.cluster.node_id IS 'the member''s number';
COMMENT ON COLUMN paxos.cluster.name IS 'its name';
COMMENT ON COLUMN paxos.cluster.address IS 'host and port at which the other members reach it; for members of pg_read_all_stats';
COMMENT ON COLUMN paxos.cluster.self IS 'is it this node';
COMMENT ON COLUMN paxos.cluster.voter IS 'does it count for majorities';
COMMENT ON COLUMN paxos.cluster.witness IS 'is it a witness, as last heard';
COMMENT ON COLUMN paxos.cluster.reachable IS 'did it answer this query';
COMMENT ON COLUMN paxos.cluster.state IS 'as in its paxos.status';
COMMENT ON COLUMN paxos.cluster.role IS 'as in its paxos.status, but joining or learner for a follower that does not vote';
COMMENT ON COLUMN paxos.cluster.applied IS 'last slot that it has applied';
COMMENT ON COLUMN paxos.cluster.lag_slots IS 'slots that some member knows to be chosen, and that this one has not applied';
COMMENT ON COLUMN paxos.cluster.server_version IS 'its version of PostgreSQL';
COMMENT ON COLUMN paxos.cluster.extension_version IS 'its version of the extension, as in pg_extension';
COMMENT ON COLUMN paxos.cluster.protocol_speaks IS 'highest protocol version that its library speaks';
COMMENT ON COLUMN paxos.cluster.alarms IS 'names of its alarms; empty if it has none, null if unknown';
COMMENT ON COLUMN paxos.cluster.alarm_details IS 'the detail of each alarm, in the same order; for members of pg_read_all_stats';
COMMENT ON COLUMN paxos.cluster.error IS 'why it did not answer; for members of pg_read_all_stats';
