-- 71-member-numbers.sql
--    A member's number without quotes.
--
-- Untyped literals and parameters still choose the functions that take text.  These call them with the privileges of
-- the caller, so there is nothing more to grant or revoke (src/hooks/overloads.c).  The "#" keeps a number from
-- being taken for the name of another member.

CREATE FUNCTION @extschema@.paxos_remove_member(member int, force boolean DEFAULT false) RETURNS bigint
RETURN @extschema@.paxos_remove_member('#'::text || member::text, force);
GRANT EXECUTE ON FUNCTION @extschema@.paxos_remove_member(int, boolean) TO PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_remove_member(int, boolean) IS 'paxos_remove_member(text, boolean) for a member''s number; needs EXECUTE on that function';

CREATE FUNCTION @extschema@.paxos_promote_member(member int, force boolean DEFAULT false) RETURNS bigint
RETURN @extschema@.paxos_promote_member('#'::text || member::text, force);
GRANT EXECUTE ON FUNCTION @extschema@.paxos_promote_member(int, boolean) TO PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_promote_member(int, boolean) IS 'paxos_promote_member(text, boolean) for a member''s number; needs EXECUTE on that function';

CREATE FUNCTION @extschema@.paxos_demote_member(member int, force boolean DEFAULT false) RETURNS bigint
RETURN @extschema@.paxos_demote_member('#'::text || member::text, force);
GRANT EXECUTE ON FUNCTION @extschema@.paxos_demote_member(int, boolean) TO PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_demote_member(int, boolean) IS 'paxos_demote_member(text, boolean) for a member''s number; needs EXECUTE on that function';

CREATE FUNCTION @extschema@.paxos_alter_member(member int, conninfo text DEFAULT NULL, name text DEFAULT NULL) RETURNS bigint
RETURN @extschema@.paxos_alter_member('#'::text || member::text, conninfo, name);
GRANT EXECUTE ON FUNCTION @extschema@.paxos_alter_member(int, text, text) TO PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_alter_member(int, text, text) IS 'paxos_alter_member(text, text, text) for a member''s number; needs EXECUTE on that function';

CREATE FUNCTION @extschema@.paxos_transfer_leadership(member int) RETURNS int
RETURN @extschema@.paxos_transfer_leadership('#'::text || member::text);
GRANT EXECUTE ON FUNCTION @extschema@.paxos_transfer_leadership(int) TO PUBLIC;
COMMENT ON FUNCTION @extschema@.paxos_transfer_leadership(int) IS 'paxos_transfer_leadership(text) for a member''s number; needs EXECUTE on that function';
