-- 61-statistics.sql
--    ANALYZE would copy users' values from these columns into pg_stats, where pg_read_all_data sees them
--    (src/hooks/own_reads.c).  No plan depends on their statistics.

ALTER TABLE paxos.change ALTER COLUMN old SET STATISTICS 0, ALTER COLUMN new SET STATISTICS 0;
ALTER TABLE paxos.log_entry ALTER COLUMN value SET STATISTICS 0;
ALTER TABLE paxos.node ALTER COLUMN cluster_id SET STATISTICS 0;
ALTER TABLE paxos.notification ALTER COLUMN channel SET STATISTICS 0, ALTER COLUMN payload SET STATISTICS 0;
ALTER TABLE paxos.replicated ALTER COLUMN digest SET STATISTICS 0;
ALTER TABLE paxos.request ALTER COLUMN request_id SET STATISTICS 0, ALTER COLUMN result SET STATISTICS 0;
ALTER TABLE paxos.set_part ALTER COLUMN command SET STATISTICS 0;
ALTER TABLE paxos.verification ALTER COLUMN digest SET STATISTICS 0, ALTER COLUMN error SET STATISTICS 0;
ALTER TABLE paxos.window ALTER COLUMN keys SET STATISTICS 0;

-- Every role may plan a query on the view paxos.subscriptions, and the estimates would show these.
ALTER TABLE paxos.subscription ALTER COLUMN name SET STATISTICS 0, ALTER COLUMN position SET STATISTICS 0;

DELETE FROM pg_catalog.pg_statistic s
USING pg_catalog.pg_attribute a JOIN pg_catalog.pg_class c ON c.oid = a.attrelid
WHERE s.starelid = a.attrelid AND s.staattnum = a.attnum AND a.attstattarget = 0
    AND c.relnamespace = 'paxos'::pg_catalog.regnamespace;

COMMENT ON COLUMN paxos.change.rows IS 'with op S: the changes made here stand under this position; with a row: bits for the columns that were dropped at that time';
