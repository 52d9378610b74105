-- 92-conversion.sql
--    Converting a database that has data (src/admin/convert.c), and the way back (src/admin/leave.c).

CREATE FUNCTION @extschema@.paxos_conversion_obstacles(
    OUT object text, OUT message text, OUT detail text, OUT hint text) RETURNS SETOF record
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_conversion_obstacles';
REVOKE ALL ON FUNCTION @extschema@.paxos_conversion_obstacles() FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_conversion_obstacles() IS 'a dry run: lists what keeps paxos_replicate_database() from converting the local objects of this node';

CREATE FUNCTION @extschema@.paxos_replicate_new_objects() RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_replicate_new_objects';
REVOKE ALL ON FUNCTION @extschema@.paxos_replicate_new_objects() FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_replicate_new_objects() IS 'like paxos_replicate_database(), but existing local objects stay local';

CREATE FUNCTION @extschema@.paxos_detach_database(force boolean DEFAULT false) RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_detach_database';
REVOKE ALL ON FUNCTION @extschema@.paxos_detach_database(boolean) FROM PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_detach_database(boolean) IS 'takes this node out of its cluster, and keeps its consensus tables and replicated objects as local ones';

CREATE FUNCTION paxos.check_conversion(cluster uuid, version int, sender int, objects text[]) RETURNS text
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_check_conversion';
REVOKE ALL ON FUNCTION paxos.check_conversion FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.check_conversion TO paxos_peer;
COMMENT ON FUNCTION paxos.check_conversion IS 'the local objects of this node that conflict with those which the sender is about to convert; null if there are none';

CREATE FUNCTION paxos.conversion_status(
    OUT pid int, OUT dry_run boolean, OUT started timestamptz, OUT phase text, OUT objects int, OUT objects_checked int,
    OUT tables int, OUT tables_sent int, OUT rows_sent bigint, OUT bytes_sent bigint) RETURNS SETOF record
LANGUAGE C VOLATILE PARALLEL RESTRICTED ROWS 1 AS 'MODULE_PATHNAME', 'paxos_conversion_status';
COMMENT ON FUNCTION paxos.conversion_status() IS 'the row of paxos.conversion_progress';

CREATE VIEW paxos.conversion_progress AS SELECT * FROM paxos.conversion_status();
GRANT SELECT ON paxos.conversion_progress TO PUBLIC;
COMMENT ON VIEW paxos.conversion_progress IS 'has one row while this node converts its database, or looks for obstacles to that';
COMMENT ON COLUMN paxos.conversion_progress.pid IS 'process of the session';
COMMENT ON COLUMN paxos.conversion_progress.dry_run IS 'true for paxos_conversion_obstacles()';
COMMENT ON COLUMN paxos.conversion_progress.started IS 'when the call began';
COMMENT ON COLUMN paxos.conversion_progress.phase IS 'waiting for locks, checking, sending rows or committing';
COMMENT ON COLUMN paxos.conversion_progress.objects IS 'number of tables, sequences and other objects';
COMMENT ON COLUMN paxos.conversion_progress.objects_checked IS 'of those, checked';
COMMENT ON COLUMN paxos.conversion_progress.tables IS 'number of tables';
COMMENT ON COLUMN paxos.conversion_progress.tables_sent IS 'of those, sent to the other members';
COMMENT ON COLUMN paxos.conversion_progress.rows_sent IS 'rows sent';
COMMENT ON COLUMN paxos.conversion_progress.bytes_sent IS 'their size';
