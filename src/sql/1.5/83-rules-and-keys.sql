-- 83-rules-and-keys.sql
--    What paxosctl needs to set and compare the rules of pg_hba.conf, and to replace the certificate authority (src/features/config).

CREATE FUNCTION paxos.failed_settings() RETURNS SETOF text
LANGUAGE C VOLATILE ROWS 1 AS 'MODULE_PATHNAME', 'paxos_sql_failed_settings';
COMMENT ON FUNCTION paxos.failed_settings IS 'the shared settings that a failed start has taken back';

-- As in 1.4/60-settings.sql, but for pg_hba.
CREATE OR REPLACE FUNCTION paxos.share_setting(name text, value text) RETURNS bigint
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp SET allow_system_table_mods = on AS $$
DECLARE
    new_version bigint;
BEGIN
    IF NOT paxos.fetch_settings(0) THEN
        RAISE cannot_connect_now USING MESSAGE = 'could not read the settings of a majority of the voters';
    END IF;
    name := paxos.check_setting(name, value);

    -- Milliseconds, and 16 bits for the node.
    SELECT (greatest((extract(epoch FROM clock_timestamp()) * 1000)::bigint, (max(version) >> 16) + 1) << 16) | (SELECT node_id FROM paxos.node)
    INTO new_version FROM paxos.setting;
    DELETE FROM paxos.setting s WHERE s.name = share_setting.name;
    INSERT INTO paxos.setting VALUES (name, value, new_version, NULL);
    PERFORM paxos.alter_system(name, value, only_check => false) WHERE name = 'pg_hba' OR name IN (SELECT s.name FROM pg_settings s);
    RAISE LOG 'paxos: adopted the shared setting "%"', name;
    PERFORM pg_reload_conf();
    RETURN new_version;
END
$$;

-- Rules for nodes and for standbys can differ between servers.  So can those that no login reaches: a repeated one, and those
-- after a rule that matches everything.  Options can have passwords, so only their digest is returned.
CREATE FUNCTION paxos.client_rules(OUT rule text, OUT options text, OUT error text, OUT is_loaded boolean)
RETURNS SETOF record
LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    WITH rules AS (
        SELECT r.*, concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','), address, netmask) AS matches
        FROM pg_hba_file_rules() WITH ORDINALITY r)
    SELECT matches || ' ' || auth_method, encode(sha256(convert_to(coalesce(options::text, ''), getdatabaseencoding())), 'hex'),
        CASE WHEN type IS NULL THEN concat_ws(': ', 'line ' || line_number, error) END,
        (pg_stat_file(current_setting('hba_file'))).modification <= pg_conf_load_time()
    FROM rules r
    WHERE type IS NULL OR (database <> '{replication}'
        AND EXISTS (SELECT FROM unnest(user_name) u WHERE ltrim(u, '+') NOT IN (
            SELECT rolname FROM pg_roles WHERE rolname = 'paxos_invited' OR (NOT rolsuper AND pg_has_role(oid, 'paxos_peer', 'MEMBER'))))
        AND NOT EXISTS (SELECT FROM rules earlier WHERE earlier.ordinality < r.ordinality
            AND earlier.matches IN (r.matches, CASE r.type WHEN 'local' THEN 'local all all' ELSE 'host all all all' END)))
    ORDER BY ordinality
$$;
COMMENT ON FUNCTION paxos.client_rules IS 'the rules for clients in pg_hba.conf, its errors, and whether it is unchanged since the last reload';

CREATE FUNCTION paxos.certificates(OUT trusted text, OUT node text, OUT due text, OUT admit_clients boolean)
LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT pg_read_file('paxosctl/ca.crt', 0, 1000000, true),
        substring(pg_read_file('paxosctl/node.pem', 0, 1000000, true) FROM '-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\s'),
        nullif(pg_read_file('paxosctl/due', 0, 1000000, true), ''),
        EXISTS (SELECT FROM pg_hba_file_rules WHERE (auth_method = 'cert' OR options::text ~ 'clientcert=')
            AND (user_name <> '{paxos_node}' OR 'replication' = ANY (database)))
$$;
COMMENT ON FUNCTION paxos.certificates IS 'the authorities that this server trusts, its own certificate, why a new authority is due, and whether clients or standbys log in with certificates';

CREATE FUNCTION paxos.store_keys(file text, contents text) RETURNS void
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_sql_store_keys';
COMMENT ON FUNCTION paxos.store_keys IS 'replaces a file of paxosctl; without one, keeps other sessions from replacing the authority';

-- Default privileges must not open them.
DO $$
DECLARE
    g record;
BEGIN
    FOR g IN
        SELECT DISTINCT p.oid::regproc::text AS function, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS grantee
        FROM pg_proc p, aclexplode(coalesce(proacl, acldefault('f', proowner))) a
        WHERE p.oid IN ('paxos.failed_settings'::regproc, 'paxos.client_rules'::regproc, 'paxos.certificates'::regproc, 'paxos.store_keys'::regproc)
          AND a.grantee <> proowner
    LOOP
        EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s', g.function, g.grantee);
    END LOOP;
END
$$;
GRANT EXECUTE ON FUNCTION paxos.client_rules, paxos.certificates, paxos.store_keys TO paxos_peer;
