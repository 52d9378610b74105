
-- 70-search-path.sql
--    No function in SQL depends on its caller's search path.  All scripts run with the path
--    "pg_catalog, pg_temp" (see the Makefile), so they qualify what they create.

ALTER FUNCTION @extschema@.paxos_table_definition(regclass) SET search_path = pg_catalog, pg_temp;
