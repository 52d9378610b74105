-- 70-former-members.sql
--    The members that a recovery has given up (src/proposer/split_brain.c).

CREATE TABLE paxos.former_member (
    name     text NOT NULL,
    conninfo text NOT NULL,
    given_up timestamptz NOT NULL
) USING heap;
REVOKE ALL ON paxos.former_member FROM PUBLIC;
COMMENT ON TABLE paxos.former_member IS 'members that paxos_recover_from_majority_loss() on this node has given up';
COMMENT ON COLUMN paxos.former_member.name IS 'its name in the former cluster';
COMMENT ON COLUMN paxos.former_member.conninfo IS 'its connection string';
COMMENT ON COLUMN paxos.former_member.given_up IS 'time of the recovery';
