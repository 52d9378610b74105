-- 05-unused.sql
--    What nothing calls any more.

DROP FUNCTION paxos.refresh_sequence(regclass);
