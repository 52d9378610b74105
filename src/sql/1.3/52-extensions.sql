-- 52-extensions.sql
--    The local tables of other extensions (src/extensions/compare.c).

CREATE FUNCTION paxos.compare_extension_tables(cluster uuid, version int, sender int, digests text) RETURNS text
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_compare_extension_tables';
REVOKE ALL ON FUNCTION paxos.compare_extension_tables FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.compare_extension_tables TO paxos_peer;
COMMENT ON FUNCTION paxos.compare_extension_tables IS 'the local tables of extensions whose rows differ from those of the sender; null if there are none';
