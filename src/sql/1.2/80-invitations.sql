-- 80-invitations.sql
--    What paxosctl needs to add a server to a cluster (src/bin/paxosctl/join.c has the protocol).
--
-- An invitation is a login role on one server, and a member of paxos_invited.  VALID UNTIL is its
-- expiry, and its comment is a JSON object with its terms, which are not secret.  The key of the
-- certificate authority is a file.  It is never in a table or in the text of a statement, so it
-- reaches neither the log, nor a change feed, nor a dump, nor the server log.

CREATE FUNCTION paxos.member_conninfos(OUT node_id int, OUT conninfo text) RETURNS SETOF record
LANGUAGE C VOLATILE AS 'MODULE_PATHNAME', 'paxos_member_conninfos';
REVOKE ALL ON FUNCTION paxos.member_conninfos FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.member_conninfos TO paxos_peer;
COMMENT ON FUNCTION paxos.member_conninfos IS 'the connection strings of the members';

-- A joining server adds itself, and removes the member that it replaces.  This is no new
-- privilege: a peer can propose any configuration through paxos.configure().
GRANT EXECUTE ON FUNCTION @extschema@.paxos_add_member(text, text, boolean),
    @extschema@.paxos_remove_member(text, boolean) TO paxos_peer;

-- Whoever has the ADMIN option on one of the two roles could have made up the invitation.
--
-- 'own' requires the session of the invitation's role.  Peers are recognized by EXECUTE instead: the
-- privileges of the session user prove nothing, since autovacuum runs any role's code in a superuser's session.
CREATE FUNCTION paxos.lock_invitation(invitation text, own boolean) RETURNS jsonb
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    terms pg_catalog.text;
BEGIN
    SELECT d.description INTO terms
    FROM pg_authid r
    JOIN pg_auth_members m ON m.member = r.oid AND m.roleid = to_regrole('paxos_invited')
    JOIN pg_shdescription d ON (d.classoid, d.objoid) = (r.tableoid, r.oid)
    WHERE r.rolname = invitation
      AND (NOT own OR r.rolname = session_user AND r.rolvaliduntil > clock_timestamp())
      AND NOT EXISTS (SELECT FROM pg_auth_members a JOIN pg_authid admin ON admin.oid = a.member
                      WHERE a.roleid IN (r.oid, m.roleid) AND a.admin_option AND NOT admin.rolsuper)
    FOR UPDATE OF d;
    IF NOT FOUND THEN
        RAISE insufficient_privilege USING MESSAGE = 'invitation does not exist or has expired',
            HINT = 'Run "paxosctl invite" on a member.';
    END IF;
    RETURN terms::jsonb;
END
$$;
REVOKE ALL ON FUNCTION paxos.lock_invitation FROM PUBLIC;
COMMENT ON FUNCTION paxos.lock_invitation IS 'locks an invitation, and returns its terms';

CREATE FUNCTION paxos.claim_any_invitation(invitation text, secret_digest bytea) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    terms pg_catalog.jsonb := paxos.lock_invitation(invitation, own => false);
BEGIN
    IF terms->>'claim' IS NULL THEN
        EXECUTE format('COMMENT ON ROLE %I IS %L', invitation, terms || jsonb_build_object(
            'claim', encode(secret_digest, 'hex'), 'claimed_in', pg_current_xact_id()::text));
    ELSIF terms->>'claim' <> encode(secret_digest, 'hex') THEN
        RAISE insufficient_privilege USING MESSAGE = 'invitation has been used by another server',
            HINT = 'Run "paxosctl invite" on a member.';
    END IF;
END
$$;
REVOKE ALL ON FUNCTION paxos.claim_any_invitation FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.claim_any_invitation TO paxos_peer;
COMMENT ON FUNCTION paxos.claim_any_invitation IS 'like claim_invitation(), for a server that can already connect as a node';

CREATE FUNCTION paxos.claim_invitation(invitation text, secret_digest bytea) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM paxos.lock_invitation(invitation, own => true);
    PERFORM paxos.claim_any_invitation(invitation, secret_digest);
END
$$;
GRANT EXECUTE ON FUNCTION paxos.claim_invitation TO PUBLIC;
COMMENT ON FUNCTION paxos.claim_invitation IS 'reserves an invitation for the server that knows the secret with this SHA-256 digest';

-- The claim must have committed.  Otherwise the caller could read the key and roll back, and the
-- invitation would work a second time.
CREATE FUNCTION paxos.redeem_invitation(invitation text, secret bytea) RETURNS text
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    terms pg_catalog.jsonb := paxos.lock_invitation(invitation, own => true);
BEGIN
    IF terms->>'claim' IS DISTINCT FROM encode(sha256(secret), 'hex')
       OR terms->>'claimed_in' = pg_current_xact_id()::text THEN
        RAISE insufficient_privilege USING MESSAGE = 'invitation has not been claimed with this secret',
            HINT = 'Call paxos.claim_invitation() in an earlier transaction.';
    END IF;
    RETURN pg_read_file('paxosctl/ca.key');
END
$$;
GRANT EXECUTE ON FUNCTION paxos.redeem_invitation TO PUBLIC;
COMMENT ON FUNCTION paxos.redeem_invitation IS 'returns the key of the certificate authority to the server that has claimed the invitation';

-- The role is disabled first, because it cannot be dropped if its user has left an object behind, or any role
-- is granting it a privilege.
CREATE FUNCTION paxos.close_invitation(invitation text) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = 0
AS $$
BEGIN
    PERFORM paxos.lock_invitation(invitation, own => false);
    EXECUTE format('ALTER ROLE %I NOLOGIN PASSWORD NULL VALID UNTIL ''-infinity''', invitation);
    BEGIN
        SET LOCAL lock_timeout = '1s';
        EXECUTE format('DROP ROLE %I', invitation);
    EXCEPTION WHEN dependent_objects_still_exist OR lock_not_available THEN
        RAISE WARNING 'role "%" was disabled, but not dropped, because objects depend on it', invitation;
    END;
END
$$;
REVOKE ALL ON FUNCTION paxos.close_invitation FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.close_invitation TO paxos_peer;
COMMENT ON FUNCTION paxos.close_invitation IS 'drops the role of an invitation';

-- Any role can choose its password hash, which CREATE ROLE compares with that of an empty password.
-- Memberships have the options INHERIT and SET from PostgreSQL 16 on.
CREATE FUNCTION paxos.role_definitions(OUT name text, OUT definition text, OUT memberships text)
RETURNS SETOF record
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET DateStyle = ISO SET TimeZone = UTC
AS $$
DECLARE
    role record;
    left_out oid[] := '{}';
    without_password oid[] := '{}';
BEGIN
    FOR role IN SELECT oid, rolname, CASE WHEN octet_length(rolpassword) > 512 THEN false
                                          ELSE rolpassword ~ '^(md5|SCRAM-SHA-256[$][0-9]{1,7}:)' END AS has_usual_password
                FROM pg_authid
    LOOP
        BEGIN
            PERFORM convert_to(role.rolname, 'SQL_ASCII');
            IF NOT role.has_usual_password THEN
                without_password := without_password || role.oid;
                RAISE WARNING 'the password of role "%" is not copied', role.rolname
                    USING DETAIL = 'Its hash is too long, or has too many iterations.';
            END IF;
        EXCEPTION WHEN character_not_in_repertoire THEN
            left_out := left_out || role.oid;
            RAISE WARNING 'the role with OID % is not copied', role.oid
                USING DETAIL = 'Its name is not valid in the encoding of this database.';
        END;
    END LOOP;

    RETURN QUERY
    SELECT r.rolname::text,
           format('CREATE ROLE %I %sSUPERUSER %sINHERIT %sCREATEROLE %sCREATEDB %sLOGIN %sREPLICATION '
                  '%sBYPASSRLS CONNECTION LIMIT %s PASSWORD %L', r.rolname,
                  CASE WHEN NOT r.rolsuper THEN 'NO' END, CASE WHEN NOT r.rolinherit THEN 'NO' END,
                  CASE WHEN NOT r.rolcreaterole THEN 'NO' END, CASE WHEN NOT r.rolcreatedb THEN 'NO' END,
                  CASE WHEN NOT r.rolcanlogin THEN 'NO' END, CASE WHEN NOT r.rolreplication THEN 'NO' END,
                  CASE WHEN NOT r.rolbypassrls THEN 'NO' END, r.rolconnlimit,
                  CASE WHEN r.oid <> ALL (without_password) THEN r.rolpassword END)
               || coalesce(' VALID UNTIL ' || quote_literal(r.rolvaliduntil), ''),
           (SELECT string_agg(format('GRANT %s TO %I', m.roleid::regrole, r.rolname) || coalesce(' WITH ' || nullif(concat_ws(', ',
                       CASE WHEN m.admin_option THEN 'ADMIN OPTION' END,
                       CASE WHEN (j->>'inherit_option')::boolean <> r.rolinherit THEN 'INHERIT ' || (j->>'inherit_option') END,
                       CASE WHEN NOT (j->>'set_option')::boolean THEN 'SET false' END), ''), ''), '; ')
            FROM pg_auth_members m, to_jsonb(m) j WHERE m.member = r.oid AND m.roleid <> ALL (left_out))
    FROM pg_authid r
    WHERE r.rolname !~ '^(pg_|paxos_(peer$|node$|invited$|invitation_))' AND r.oid <> ALL (left_out);
END
$$;
REVOKE ALL ON FUNCTION paxos.role_definitions FROM PUBLIC;
GRANT EXECUTE ON FUNCTION paxos.role_definitions TO paxos_peer;
COMMENT ON FUNCTION paxos.role_definitions IS 'the statements that create the roles of this server on a joining one, with their password hashes';

