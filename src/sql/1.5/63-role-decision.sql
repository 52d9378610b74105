-- 63-role-decision.sql
--    Transactions of further databases that change roles and other things (src/features/roles/mixed.c).

CREATE TABLE paxos.role_decision (
    id        bigint PRIMARY KEY,
    database  bigint NOT NULL,
    committed boolean NOT NULL,
    rest      text NOT NULL
) USING heap;
ALTER TABLE paxos.role_decision ALTER COLUMN rest SET STATISTICS 0;
COMMENT ON TABLE paxos.role_decision IS 'in the root, the outcomes of transactions that change roles and a further database';
COMMENT ON COLUMN paxos.role_decision.id IS 'a random number of the transaction';
COMMENT ON COLUMN paxos.role_decision.database IS 'as in paxos.server_database';
COMMENT ON COLUMN paxos.role_decision.committed IS 'if true, the row goes when the transaction has taken full effect';
COMMENT ON COLUMN paxos.role_decision.rest IS 'the changes of roles that follow those of the database';

-- Default privileges must not open it.
DO $$
DECLARE
    holder text;
BEGIN
    FOR holder IN
        SELECT DISTINCT CASE a.grantee WHEN 0::oid THEN 'PUBLIC' ELSE a.grantee::regrole::text END
        FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE c.oid = 'paxos.role_decision'::regclass::oid AND a.grantee <> c.relowner
    LOOP
        EXECUTE 'REVOKE ALL ON paxos.role_decision FROM '::text || holder;
    END LOOP;
END
$$;
