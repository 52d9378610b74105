-- 40-large-objects.sql
--    Which large objects are replicated (src/large_objects/catalog.c).

-- vacuumlo keeps every large object that is named in a column of type oid.
CREATE DOMAIN paxos.large_object_id AS oid;
COMMENT ON DOMAIN paxos.large_object_id IS 'the OID of a large object, which vacuumlo does not take for a reference';

-- It is not dumped: restoring a large object into a replicated database enters it.
CREATE TABLE paxos.large_object (
    loid paxos.large_object_id PRIMARY KEY
) USING heap WITH (vacuum_truncate = off);
REVOKE ALL ON paxos.large_object FROM PUBLIC;
COMMENT ON TABLE paxos.large_object IS 'the large objects that are the same on all nodes';
COMMENT ON COLUMN paxos.large_object.loid IS 'the OID of the large object';
GRANT SELECT ON paxos.large_object TO PUBLIC;
