-- 88-roles.sql
--    The roles of a replicated database (src/ddl/role.c).

-- It is not dumped: paxos_replicate_database() fills it.
CREATE TABLE paxos.replicated_role (
    rolname      name PRIMARY KEY,
    role_id      bigint NOT NULL,
    by_superuser boolean NOT NULL
) USING heap WITH (vacuum_truncate = off);
GRANT SELECT ON paxos.replicated_role TO PUBLIC;
COMMENT ON TABLE paxos.replicated_role IS 'the roles that are the same on all nodes of a replicated database';
COMMENT ON COLUMN paxos.replicated_role.rolname IS 'the name of the role';
COMMENT ON COLUMN paxos.replicated_role.role_id IS 'a random number that is the same on all nodes, and stays when the role is renamed';
COMMENT ON COLUMN paxos.replicated_role.by_superuser IS 'whether a superuser replicated an existing role of this name, so that it takes over a local role of the same name';

CREATE FUNCTION paxos.describe_roles(cluster uuid, version int, sender int, applied bigint) RETURNS text
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_describe_roles';
REVOKE ALL ON FUNCTION paxos.describe_roles FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.describe_roles TO paxos_peer;
COMMENT ON FUNCTION paxos.describe_roles IS 'for a witness: the replicated roles and settings, with password verifiers; null if this node has not applied that slot';
