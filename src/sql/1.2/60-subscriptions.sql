-- 60-subscriptions.sql
--    Show the owners of subscriptions (src/tables/subscription.c).

CREATE FUNCTION paxos.subscription_owner(name text) RETURNS text
    LANGUAGE C STABLE STRICT PARALLEL RESTRICTED AS 'MODULE_PATHNAME', 'paxos_subscription_owner';
GRANT EXECUTE ON FUNCTION paxos.subscription_owner(text) TO PUBLIC;
COMMENT ON FUNCTION paxos.subscription_owner(text) IS 'behind the view paxos.subscriptions';

-- The barrier keeps the caller's operators away from the rows.
CREATE OR REPLACE VIEW paxos.subscriptions WITH (security_barrier) AS
    SELECT s.name, s.position, CASE WHEN paxos.own_position(s.position) IS NOT NULL THEN greatest(clock_timestamp() - (
               SELECT min(unread.log_time) FROM paxos.recorded r, LATERAL (
                   SELECT to_timestamp(c.log_time_us / 1000000.0) AS log_time FROM paxos.change c
                   WHERE c.table_id = r.table_id AND c.position > greatest(s.position, 0) ORDER BY c.position LIMIT 1) unread),
               '0') END AS behind,
        paxos.subscription_owner(s.name) AS owner
    FROM paxos.subscription s
    WHERE has_table_privilege('paxos.subscription', 'SELECT');
COMMENT ON COLUMN paxos.subscriptions.owner IS 'the role that inserted it; null: it was inserted while a member ran version 1.1, and has no owner';
