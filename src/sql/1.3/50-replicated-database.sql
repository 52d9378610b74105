-- 50-replicated-database.sql
--    Replicating a whole database (src/replicated/database.c).

COMMENT ON TABLE paxos.replicated_database IS 'has a row while the database is replicated, and a second one if version 1.3 or later has replicated it';
