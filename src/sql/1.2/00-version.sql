-- 00-version.sql
--    The update from 1.1 to 1.2.  Nodes run it one at a time, each when its library is of 1.2.

COMMENT ON COLUMN paxos.session.kept IS 'increases whenever it moves to another node';
