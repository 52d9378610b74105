-- 09-setting-statistics.sql
--    A shared setting can be a secret, and its error can quote it.  As in 1.2/61-statistics.sql, ANALYZE must not copy them.

ALTER TABLE paxos.setting ALTER COLUMN value SET STATISTICS 0, ALTER COLUMN error SET STATISTICS 0;

DELETE FROM pg_catalog.pg_statistic WHERE starelid = 'paxos.setting'::pg_catalog.regclass::pg_catalog.oid;
