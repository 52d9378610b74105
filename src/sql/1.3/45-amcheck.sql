-- 45-amcheck.sql
--    Checking the heaps and indexes of consensus tables on all nodes (src/admin/amcheck.c).

CREATE FUNCTION paxos.check_storage(
    cluster uuid, version int, sender int, applied bigint, table_id bigint, heapallindexed boolean) RETURNS text[]
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_check_storage';
REVOKE ALL ON FUNCTION paxos.check_storage FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.check_storage TO paxos_peer;
COMMENT ON FUNCTION paxos.check_storage IS 'checks one table on this node, for paxos_amcheck()';

CREATE FUNCTION @extschema@.paxos_amcheck(
    tbl regclass DEFAULT NULL, heapallindexed boolean DEFAULT false,
    OUT node_id int, OUT name text, OUT relation regclass, OUT ok boolean, OUT problems text[])
RETURNS SETOF record
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_amcheck';
REVOKE ALL ON FUNCTION @extschema@.paxos_amcheck FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_amcheck IS 'checks the heaps and B-tree indexes of consensus tables on all nodes, with the extension amcheck';
