-- 73-peer-privileges.sql
--    Nodes and paxosctl ask for a member's status, also where that has been revoked from PUBLIC.

GRANT SELECT ON paxos.status, paxos.members, paxos.alarms, paxos.cluster TO paxos_peer;
GRANT EXECUTE ON FUNCTION paxos.node_status, paxos.node_alarms, paxos.member_status, paxos.member_kind,
    paxos.member_reports TO paxos_peer;
