-- 45-publications.sql
--    The extension's own tables are in no publication (logical/unpublished.c).

CREATE FUNCTION paxos.publication_tables_15(pubname text, OUT relid oid, OUT attrs int2vector, OUT qual pg_node_tree) RETURNS SETOF record
    LANGUAGE C STABLE STRICT PARALLEL SAFE AS 'MODULE_PATHNAME', 'paxos_publication_tables';
COMMENT ON FUNCTION paxos.publication_tables_15(text) IS 'called in the place of pg_get_publication_tables() on PostgreSQL 15, to leave out internal tables';
CREATE FUNCTION paxos.publication_tables(pubnames text[], OUT pubid oid, OUT relid oid, OUT attrs int2vector, OUT qual pg_node_tree) RETURNS SETOF record
    LANGUAGE C STABLE STRICT PARALLEL SAFE AS 'MODULE_PATHNAME', 'paxos_publication_tables';
COMMENT ON FUNCTION paxos.publication_tables(text[]) IS 'called in the place of pg_get_publication_tables() from PostgreSQL 16 on, to leave out internal tables';
GRANT EXECUTE ON FUNCTION paxos.publication_tables_15(text), paxos.publication_tables(text[]) TO PUBLIC;
