-- 60-subscriptions.sql
--    Subscriptions of logical replication that belong to the cluster (logical/subscription_rows.c).

CREATE TABLE paxos.replicated_subscription (
    id      bigint PRIMARY KEY,
    name    text NOT NULL,
    owner   bigint NOT NULL,
    options text[] NOT NULL,
    holder  int NOT NULL,
    term    bigint NOT NULL
) USING heap;
COMMENT ON TABLE paxos.replicated_subscription IS 'the subscriptions of logical replication that all nodes have';
COMMENT ON COLUMN paxos.replicated_subscription.id IS 'the same on all nodes, unlike its OID';
COMMENT ON COLUMN paxos.replicated_subscription.name IS 'as in pg_subscription';
COMMENT ON COLUMN paxos.replicated_subscription.owner IS 'an id of paxos.replicated_role; 0 for the bootstrap superuser';
COMMENT ON COLUMN paxos.replicated_subscription.options IS 'the other columns of pg_subscription, with the connection string, and the comment';
COMMENT ON COLUMN paxos.replicated_subscription.holder IS 'the node that applies its changes; 0 if none';
COMMENT ON COLUMN paxos.replicated_subscription.term IS 'rises with each change of the holder';

CREATE TABLE paxos.replicated_subscription_state (
    subscription bigint NOT NULL,
    table_id     bigint NOT NULL,
    state        "char" NOT NULL,
    state_lsn    pg_lsn NOT NULL,
    lsn          pg_lsn NOT NULL,
    slot_name    text NOT NULL,
    PRIMARY KEY (subscription, table_id)
) USING heap;
COMMENT ON TABLE paxos.replicated_subscription_state IS 'how far those subscriptions and their tables have come';
COMMENT ON COLUMN paxos.replicated_subscription_state.subscription IS 'an id of paxos.replicated_subscription';
COMMENT ON COLUMN paxos.replicated_subscription_state.table_id IS 'the table''s number in paxos.tables; 0 for the subscription itself';
COMMENT ON COLUMN paxos.replicated_subscription_state.state IS 'as srsubstate in pg_subscription_rel';
COMMENT ON COLUMN paxos.replicated_subscription_state.state_lsn IS 'as srsublsn there';
COMMENT ON COLUMN paxos.replicated_subscription_state.lsn IS 'the position on the publisher up to which changes are committed';
COMMENT ON COLUMN paxos.replicated_subscription_state.slot_name IS 'during an initial copy, its replication slot on the publisher';

-- Connection strings contain passwords, so neither pg_stats nor default privileges may show them.
ALTER TABLE paxos.replicated_subscription ALTER COLUMN options SET STATISTICS 0;
REVOKE ALL ON paxos.replicated_subscription, paxos.replicated_subscription_state FROM PUBLIC;
DO $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT c.oid, a.grantee FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE c.oid = ANY (ARRAY['paxos.replicated_subscription', 'paxos.replicated_subscription_state']::regclass[]::oid[])
          AND a.grantee <> c.relowner GROUP BY 1, 2
    LOOP
        EXECUTE 'REVOKE ALL ON '::text || entry.oid::regclass::text || ' FROM '::text || entry.grantee::regrole::text;
    END LOOP;
END
$$;
