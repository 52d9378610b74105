-- 07-removed-settings.sql
--    A shared setting that has been removed (src/init.c) counts as reset.  One that a failed start has taken back
--    (config/fallback.c) counts as rejected, and only a new version is tried.  The rest is as in 1.4/60-settings.sql.

-- The previous function has rejected those that this node has fetched since it has the new library.
UPDATE paxos.setting SET value = NULL, error = NULL
WHERE error IS NOT NULL AND name IN ('paxos.advisory_lock_upgrade', 'paxos.notify_always', 'paxos.refuse_superusers', 'paxos.table_locks', 'paxos.transparent_reads');

CREATE OR REPLACE FUNCTION paxos.fetch_settings(source int) RETURNS boolean
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET allow_system_table_mods = on AS $$
DECLARE
    removed constant text[] := '{paxos.advisory_lock_upgrade, paxos.notify_always, paxos.refuse_superusers, paxos.table_locks, paxos.transparent_reads}';
    of_majority boolean;
    lists json[];
    wanted record;
    progress boolean;
    failure text;
    detail text;
BEGIN
    SELECT count(settings) FILTER (WHERE voter) > count(*) FILTER (WHERE voter) / 2, array_agg(settings)
    INTO of_majority, lists FROM paxos.member_settings(source);
    INSERT INTO paxos.setting AS own
    SELECT DISTINCT ON (s.name) s.name, s.value, s.version, 'not tried yet'
    FROM unnest(lists) list, json_to_recordset(list) s(name text, value text, version bigint) ORDER BY s.name, s.version DESC
    ON CONFLICT (name) DO UPDATE SET value = excluded.value, version = excluded.version, error = excluded.error
    WHERE excluded.version > own.version;
    UPDATE paxos.setting SET value = NULL, error = 'not tried yet' WHERE name = ANY (removed) AND value IS NOT NULL;
    UPDATE paxos.setting SET error = 'the server did not start, and has taken this change back'
    WHERE error IS NULL AND name IN (SELECT paxos.failed_settings());

    -- One value can depend on another, so each success is a reason to try the rest again.
    LOOP
        progress := false;
        FOR wanted IN SELECT * FROM paxos.setting
            WHERE error = 'not tried yet' OR (error IS NOT NULL AND name NOT IN (SELECT paxos.failed_settings())) ORDER BY version
        LOOP
            BEGIN
                PERFORM paxos.check_setting(wanted.name, wanted.value);
                PERFORM paxos.alter_system(wanted.name, wanted.value, only_check => false)
                WHERE wanted.name = ANY (removed) OR wanted.name = 'pg_hba' OR wanted.name IN (SELECT name FROM pg_settings);
                failure := NULL;
                progress := true;
                RAISE LOG 'paxos: adopted the shared setting "%"', wanted.name;
            EXCEPTION WHEN OTHERS THEN
                GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
                failure := concat_ws(': ', SQLERRM, nullif(detail, ''));
                CONTINUE WHEN failure = wanted.error;
                RAISE LOG 'paxos: could not adopt the shared setting "%": %', wanted.name, failure;
            END;
            UPDATE paxos.setting SET error = failure WHERE name = wanted.name;
        END LOOP;
        EXIT WHEN NOT progress;
        PERFORM pg_reload_conf();
    END LOOP;
    RETURN of_majority;
END
$$;
