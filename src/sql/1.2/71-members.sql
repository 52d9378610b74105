
-- 71-members.sql
--    What paxos.members and paxos.log show depends on who asks, and their functions need no privileges of their own.
--    They take a new snapshot, which a query with parallel workers cannot do.

ALTER FUNCTION paxos.member_status() SECURITY INVOKER PARALLEL UNSAFE RESET search_path;
ALTER FUNCTION paxos.log_entries(bigint, bigint) SECURITY INVOKER PARALLEL UNSAFE RESET search_path;
