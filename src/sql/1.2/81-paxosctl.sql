-- 81-paxosctl.sql
--    Second names for the functions that paxosctl calls, or prints calls of.
--
-- The target schema can belong to an ordinary role, which could rename it and put its own functions in their place.
-- Schema paxos always belongs to a superuser.

CREATE FUNCTION paxos.add_member(conninfo text, name text DEFAULT NULL, voter boolean DEFAULT true) RETURNS int
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_add_member';
REVOKE ALL ON FUNCTION paxos.add_member FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.add_member TO paxos_peer;
COMMENT ON FUNCTION paxos.add_member IS 'paxos_add_member(), for paxosctl';

CREATE FUNCTION paxos.barrier() RETURNS bigint
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_barrier';
REVOKE ALL ON FUNCTION paxos.barrier FROM PUBLIC;
COMMENT ON FUNCTION paxos.barrier IS 'paxos_barrier(), for paxosctl';

CREATE FUNCTION paxos.create_cluster(conninfos text[], names text[]) RETURNS uuid
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_create_cluster';
REVOKE ALL ON FUNCTION paxos.create_cluster FROM PUBLIC;
COMMENT ON FUNCTION paxos.create_cluster IS 'paxos_create_cluster(), for paxosctl';

CREATE FUNCTION paxos.fail_command(slot bigint) RETURNS void
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_fail_command';
REVOKE ALL ON FUNCTION paxos.fail_command FROM PUBLIC;
COMMENT ON FUNCTION paxos.fail_command IS 'paxos_fail_command(), for paxosctl';

CREATE FUNCTION paxos.leave_cluster(force boolean) RETURNS void
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_leave_cluster';
REVOKE ALL ON FUNCTION paxos.leave_cluster FROM PUBLIC;
COMMENT ON FUNCTION paxos.leave_cluster IS 'paxos_leave_cluster(), for paxosctl';

CREATE PROCEDURE paxos.rebuild_text()
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_rebuild_text';
REVOKE ALL ON PROCEDURE paxos.rebuild_text FROM PUBLIC;
COMMENT ON PROCEDURE paxos.rebuild_text IS 'paxos_rebuild_text(), for paxosctl';

CREATE FUNCTION paxos.recover_from_majority_loss(accept_loss boolean DEFAULT false, OUT cluster uuid, OUT applied bigint, OUT kept bigint)
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_recover_from_majority_loss';
REVOKE ALL ON FUNCTION paxos.recover_from_majority_loss FROM PUBLIC;
COMMENT ON FUNCTION paxos.recover_from_majority_loss IS 'paxos_recover_from_majority_loss(), for paxosctl';

CREATE PROCEDURE paxos.rejoin(conninfo text DEFAULT NULL)
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_rejoin';
REVOKE ALL ON PROCEDURE paxos.rejoin FROM PUBLIC;
COMMENT ON PROCEDURE paxos.rejoin IS 'paxos_rejoin(), for paxosctl';

CREATE FUNCTION paxos.remove_member(member text, force boolean) RETURNS bigint
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_remove_member';
REVOKE ALL ON FUNCTION paxos.remove_member FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.remove_member TO paxos_peer;
COMMENT ON FUNCTION paxos.remove_member IS 'paxos_remove_member(), for paxosctl';

CREATE FUNCTION paxos.replicate_database() RETURNS void
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_replicate_database';
REVOKE ALL ON FUNCTION paxos.replicate_database FROM PUBLIC;
COMMENT ON FUNCTION paxos.replicate_database IS 'paxos_replicate_database(), for paxosctl';

CREATE FUNCTION paxos.resync() RETURNS void
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_resync';
REVOKE ALL ON FUNCTION paxos.resync FROM PUBLIC;
COMMENT ON FUNCTION paxos.resync IS 'paxos_resync(), for paxosctl';

CREATE FUNCTION paxos.transfer_leadership(member text) RETURNS int
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_transfer_leadership';
REVOKE ALL ON FUNCTION paxos.transfer_leadership FROM PUBLIC;
COMMENT ON FUNCTION paxos.transfer_leadership IS 'paxos_transfer_leadership(), for paxosctl';
