-- 60-settings.sql
--    Settings that have one value on all members (src/config).  The functions are for paxosctl and for other nodes.

CREATE TABLE paxos.setting (
    name    text NOT NULL,
    value   text,
    version bigint NOT NULL,
    error   text
) USING heap;
REVOKE ALL ON paxos.setting FROM PUBLIC;
COMMENT ON TABLE paxos.setting IS 'this node''s copy of the settings that "paxosctl config" has changed';
COMMENT ON COLUMN paxos.setting.name IS 'the name of the setting';
COMMENT ON COLUMN paxos.setting.value IS 'its value as in postgresql.conf; null if it has been reset';
COMMENT ON COLUMN paxos.setting.version IS 'the highest version of a setting wins';
COMMENT ON COLUMN paxos.setting.error IS 'why this server has not adopted it';

CREATE FUNCTION paxos.shared_settings(OUT name text, OUT value text, OUT version bigint, OUT error text) RETURNS SETOF record
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_shared_settings';
COMMENT ON FUNCTION paxos.shared_settings IS 'the rows of paxos.setting';

CREATE FUNCTION paxos.check_setting(name text, value text) RETURNS text
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_check_setting';
COMMENT ON FUNCTION paxos.check_setting IS 'raises an error unless this server would adopt the value; returns the name as PostgreSQL spells it';

CREATE FUNCTION paxos.share_setting(name text, value text) RETURNS bigint
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_share_setting';
COMMENT ON FUNCTION paxos.share_setting IS 'adopts the value on this server, from which the others fetch it; returns its version';

CREATE FUNCTION paxos.fetch_settings(source int) RETURNS void
LANGUAGE C VOLATILE STRICT AS 'MODULE_PATHNAME', 'paxos_sql_fetch_settings';
COMMENT ON FUNCTION paxos.fetch_settings IS 'adopts the settings of that member, or with 0 of all';

-- Default privileges must not open them.
DO $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT DISTINCT a.grantee FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(p.proacl) a
        WHERE p.oid = 'paxos.shared_settings()'::regprocedure::oid AND a.grantee <> ALL (ARRAY[p.proowner, 0::oid])
        UNION SELECT a.grantee FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
        WHERE c.oid = 'paxos.setting'::regclass::oid AND a.grantee <> ALL (ARRAY[c.relowner, 0::oid])
    LOOP
        EXECUTE 'REVOKE ALL ON paxos.setting FROM '::text || entry.grantee::regrole::text;
        EXECUTE 'REVOKE ALL ON FUNCTION paxos.shared_settings, paxos.check_setting, paxos.share_setting, paxos.fetch_settings FROM '::text
                || entry.grantee::regrole::text;
    END LOOP;
END
$$;
REVOKE ALL ON FUNCTION paxos.shared_settings, paxos.check_setting, paxos.share_setting, paxos.fetch_settings FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.shared_settings, paxos.check_setting, paxos.fetch_settings TO paxos_peer;
