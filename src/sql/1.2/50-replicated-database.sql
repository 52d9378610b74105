-- 50-replicated-database.sql
--    Replicating a whole database (src/admin/replicate_database.c).

-- It is not dumped: like membership, it is a property of the cluster.
CREATE TABLE paxos.replicated_database (
    since bigint NOT NULL
) USING heap WITH (vacuum_truncate = off);
REVOKE ALL ON paxos.replicated_database FROM PUBLIC;
COMMENT ON TABLE paxos.replicated_database IS 'has one row while the database is replicated, and none otherwise';
COMMENT ON COLUMN paxos.replicated_database.since IS 'the slot at which paxos_replicate_database() took effect';

CREATE FUNCTION @extschema@.paxos_replicate_database() RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_replicate_database';
REVOKE ALL ON FUNCTION @extschema@.paxos_replicate_database() FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_replicate_database() IS 'changes the defaults of this database on all nodes, so that new tables are replicated and the cluster behaves like one server';

CREATE FUNCTION @extschema@.paxos_unreplicate_database() RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_unreplicate_database';
REVOKE ALL ON FUNCTION @extschema@.paxos_unreplicate_database() FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_unreplicate_database() IS 'restores the defaults that paxos_replicate_database() changed; consensus tables stay replicated';

CREATE FUNCTION @extschema@.paxos_database_is_replicated() RETURNS boolean
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_database_is_replicated';
GRANT EXECUTE ON FUNCTION @extschema@.paxos_database_is_replicated() TO PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_database_is_replicated() IS 'whether paxos_replicate_database() is in effect on this node';

CREATE FUNCTION paxos.await_transactions(cluster uuid, version int, sender int) RETURNS boolean
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_await_transactions';
REVOKE ALL ON FUNCTION paxos.await_transactions FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.await_transactions TO paxos_peer;
COMMENT ON FUNCTION paxos.await_transactions IS 'waits for the transactions that are open on this node; false if one outlasts paxos.connect_timeout';
