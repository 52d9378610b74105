
-- 71-members.sql
--    What paxos.members and paxos.log show depends on who asks, and their functions need no privileges of their own.

ALTER FUNCTION paxos.member_status() SECURITY INVOKER RESET search_path;
ALTER FUNCTION paxos.log_entries(bigint, bigint) SECURITY INVOKER RESET search_path;
