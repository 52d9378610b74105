-- 72-drain.sql
--    Preparing a node to be stopped (src/drain).  paxosctl uses the second names, as in 1.2/81-paxosctl.sql.

CREATE FUNCTION @extschema@.paxos_drain(timeout interval DEFAULT '30 s', OUT open_transactions int, OUT handed_over boolean)
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_drain';
REVOKE ALL ON FUNCTION @extschema@.paxos_drain FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_drain IS 'turns clients away, waits for open transactions, and hands this node''s roles to the others';

CREATE FUNCTION @extschema@.paxos_undrain() RETURNS boolean
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_undrain';
REVOKE ALL ON FUNCTION @extschema@.paxos_undrain FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_undrain IS 'undoes paxos_drain(); returns whether this node was draining';

CREATE FUNCTION paxos.drain(timeout interval, OUT open_transactions int, OUT handed_over boolean)
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_drain';
REVOKE ALL ON FUNCTION paxos.drain FROM PUBLIC;
COMMENT ON FUNCTION paxos.drain IS 'paxos_drain(), for paxosctl';

CREATE FUNCTION paxos.undrain() RETURNS boolean
LANGUAGE C AS 'MODULE_PATHNAME', 'paxos_undrain';
REVOKE ALL ON FUNCTION paxos.undrain FROM PUBLIC;
COMMENT ON FUNCTION paxos.undrain IS 'paxos_undrain(), for paxosctl';
