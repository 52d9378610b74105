-- 50-prepared.sql
--    Prepared transactions that all nodes have (prepared/table.c).

CREATE TABLE paxos.prepared (
    gid      text COLLATE pg_catalog."C" PRIMARY KEY,
    slot     bigint NOT NULL,
    origin   int NOT NULL,
    prepared timestamptz NOT NULL,
    owner    text NOT NULL,
    owner_id bigint NOT NULL,
    has_ddl  boolean NOT NULL,
    command  bytea NOT NULL
) USING heap WITH (vacuum_truncate = off, toast.vacuum_truncate = off);
ALTER TABLE paxos.prepared ALTER COLUMN command SET STORAGE EXTERNAL, ALTER COLUMN command SET STATISTICS 0;
COMMENT ON TABLE paxos.prepared IS 'the write sets of prepared transactions; read pg_prepared_xacts instead';
COMMENT ON COLUMN paxos.prepared.gid IS 'as in PREPARE TRANSACTION';
COMMENT ON COLUMN paxos.prepared.slot IS 'the log entry that has prepared it';
COMMENT ON COLUMN paxos.prepared.origin IS 'the node on which it ran';
COMMENT ON COLUMN paxos.prepared.prepared IS 'when, by the clock of that node';
COMMENT ON COLUMN paxos.prepared.owner IS 'the name that its role had then; empty for the bootstrap superuser';
COMMENT ON COLUMN paxos.prepared.owner_id IS 'an id of paxos.replicated_role; 0 if the role was not replicated';
COMMENT ON COLUMN paxos.prepared.has_ddl IS 'whether it changes definitions';
COMMENT ON COLUMN paxos.prepared.command IS 'the command that brought it; its parts are in paxos.set_part, under origin 0';

REVOKE ALL ON paxos.prepared FROM PUBLIC;
DO $$
DECLARE
    grantee oid;
BEGIN
    FOR grantee IN
        SELECT DISTINCT a.grantee FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE c.oid = 'paxos.prepared'::regclass::oid AND a.grantee <> c.relowner
    LOOP
        EXECUTE 'REVOKE ALL ON paxos.prepared FROM '::text || grantee::regrole::text;
    END LOOP;
END
$$;

CREATE FUNCTION paxos.prepared_xact(OUT transaction xid, OUT gid text, OUT prepared timestamptz, OUT ownerid oid, OUT dbid oid) RETURNS SETOF record
    LANGUAGE C VOLATILE PARALLEL UNSAFE AS 'MODULE_PATHNAME', 'paxos_prepared_xact';
COMMENT ON FUNCTION paxos.prepared_xact() IS 'called in the place of pg_prepared_xact(), to add the prepared transactions of the cluster';
GRANT EXECUTE ON FUNCTION paxos.prepared_xact() TO PUBLIC;
