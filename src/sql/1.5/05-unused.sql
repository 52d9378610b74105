-- 05-unused.sql
--    What nothing calls any more.

DROP FUNCTION paxos.refresh_sequence(regclass);
DROP FUNCTION paxos.compare_extension_tables(uuid, int, int, text);
DROP FUNCTION paxos.compare_not_null(uuid, int, int, text);
DROP FUNCTION paxos.create_extension;
