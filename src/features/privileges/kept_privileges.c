/*
 * kept_privileges.c
 *	  The privileges of an object that is created again from its definition.
 *
 * That happens when a local object becomes replicated, and when a partitioned table becomes local.  The new object
 * gets its owner's default privileges, which may have been revoked from the old one.  So these are revoked first.
 *
 * The owner then grants everything.  A privilege that another role has granted would survive the revocation of that
 * role's grant option, so such a table or sequence is rejected.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "ddl/deparse/query.h"
#include "ddl/origin/members.h"
#include "privileges/deparse.h"
#include "privileges/kept_privileges.h"
#include "tables/acl.h"
#include "tables/object.h"
#include "tables/table.h"

/* The entries in the ACLs of table $1, its sequences and its columns. */
#define ENTRIES                                                                               \
	"(SELECT x.* FROM pg_class c, aclexplode(c.relacl) x WHERE c.oid = $1 UNION ALL"          \
	" SELECT x.* FROM pg_depend d JOIN pg_class c ON c.oid = d.objid, aclexplode(c.relacl) x" \
	" WHERE d.classid = 'pg_class'::regclass AND d.refclassid = 'pg_class'::regclass"         \
	" AND d.refobjid = $1 AND c.relkind = 'S' UNION ALL"                                      \
	" SELECT x.* FROM pg_attribute b, aclexplode(b.attacl) x"                                 \
	" WHERE b.attrelid = $1 AND NOT b.attisdropped) a"

static void
check_grantors(Oid table)
{
	List *grantors = paxos_ddl_texts_of("SELECT pg_get_userbyid(a.grantor) FROM " ENTRIES
										", pg_class t WHERE t.oid = $1 AND a.grantor <> t.relowner",
										table);

	if (grantors != NIL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot convert \"%s\" because role \"%s\" has granted "
							   "privileges on it",
							   get_rel_name(table), (char *) linitial(grantors)),
						errdetail("They would count as granted by the owner."),
						errhint("Revoke them first, and grant them again afterwards.")));
}

/* NULL if there are only the built-in ones. */
static Acl *
default_privileges(Oid relid)
{
	return get_user_default_acl(get_relkind_objtype(get_rel_relkind(relid)),
								paxos_ddl_owner_of(relid), get_rel_namespace(relid));
}

static bool
has_default_acl(Oid relid)
{
	ObjectType type = get_relkind_objtype(get_rel_relkind(relid));
	Oid owner = paxos_ddl_owner_of(relid);
	Acl *acl = paxos_acl_of(&(ObjectAddress){RelationRelationId, relid, 0});
	Acl *of_new = default_privileges(relid);

	aclitemsort(acl);
	return aclequal(acl, of_new != NULL ? of_new : acldefault(type, owner));
}

static List *
default_grantees(Oid relid)
{
	List *names = NIL;
	Oid *roles;
	int n_roles = aclmembers(default_privileges(relid), &roles);

	for (int i = 0; i < n_roles; i++)
		names = lappend(names, GetUserNameFromId(roles[i], false));
	return names;
}

/* The roles that have privileges on it, or would have some on a new one. */
static List *
all_grantees(Oid table)
{
	List *roles = paxos_ddl_texts_of(
		"SELECT DISTINCT pg_get_userbyid(a.grantee) FROM " ENTRIES " WHERE a.grantee <> 0", table);
	ListCell *lc;

	foreach (lc, lcons_oid(table, getOwnedSequences(table)))
		roles = list_concat(roles, default_grantees(lfirst_oid(lc)));
	return roles;
}

/* 'target' is the relation as GRANT names it. */
static char *
revoke_all(const char *target, const List *roles)
{
	StringInfoData revoke;
	ListCell *lc;

	initStringInfo(&revoke);
	appendStringInfo(&revoke, "REVOKE ALL ON %s FROM PUBLIC", target);
	foreach (lc, roles)
		appendStringInfo(&revoke, ", %s", quote_identifier(lfirst(lc)));
	return revoke.data;
}

static List *
revoke_defaults(Oid relid, const char *target)
{
	const char *owner = quote_identifier(GetUserNameFromId(paxos_ddl_owner_of(relid), false));

	if (default_privileges(relid) == NULL)
		return NIL;
	return list_make2(revoke_all(target, default_grantees(relid)),
					  psprintf("GRANT ALL ON %s TO %s", target, owner));
}

static List *
by_own_name(Oid relid)
{
	return list_concat(revoke_defaults(relid, psprintf("TABLE %s", paxos_qualified_name(relid))),
					   paxos_ddl_texts_of(paxos_grants_query, relid));
}

List *
paxos_kept_privileges(Oid table, bool as_command)
{
	List *statements = by_own_name(table);
	ListCell *lc;

	check_grantors(table);
	foreach (lc, getOwnedSequences(table))
	{
		Oid sequence = lfirst_oid(lc);
		const char *column = paxos_ddl_sequence_name(sequence);

		statements = list_concat(
			statements, as_command ? revoke_defaults(sequence, psprintf("SEQUENCE %s", column))
								   : by_own_name(sequence));
	}
	return statements;
}

List *
paxos_kept_sequence_privileges(Oid sequence, const char *column)
{
	char *target = psprintf("SEQUENCE %s", quote_identifier(column));
	Oid types[] = {OIDOID, TEXTOID};
	Datum args[] = {ObjectIdGetDatum(sequence), CStringGetTextDatum(target)};
	List *roles;

	if (has_default_acl(sequence))
		return NIL;
	check_grantors(sequence);
	paxos_kept_privileges_ask(sequence);

	/* The origin keeps its sequence, and executes these, too.  So all nodes begin with an empty ACL. */
	roles = lappend(all_grantees(sequence), GetUserNameFromId(paxos_ddl_owner_of(sequence), false));
	return lcons(
		revoke_all(target, roles),
		paxos_ddl_texts(
			"SELECT format('GRANT %s ON %s TO %s%s', a.privilege_type, $2,"
			" CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END,"
			" CASE WHEN a.is_grantable THEN ' WITH GRANT OPTION' END)"
			" FROM pg_class c, aclexplode(coalesce(c.relacl, acldefault('s', c.relowner))) a WHERE c.oid = $1",
			lengthof(args), types, args, NULL));
}

/* The privileges and grant options that the ACL lists for this grantee itself. */
static AclMode
granted_to(const Acl *acl, Oid grantee)
{
	AclMode granted = ACL_NO_RIGHTS;

	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		if (ACL_DAT(acl)[i].ai_grantee == grantee)
			granted |= ACL_DAT(acl)[i].ai_privs;
	}
	return granted;
}

char *
paxos_revoked_defaults(const ObjectAddress *object)
{
	ObjectType type = paxos_acl_type(object);
	Oid owner = paxos_object_owner(object);
	Acl *of_new = get_user_default_acl(type, owner, paxos_object_schema(object));
	Acl *acl = paxos_acl_of(object);
	StringInfoData roles;

	/* Another node may lack the default privileges that take the built-in ones away. */
	of_new = aclmerge(of_new, acldefault(type, owner), owner);
	initStringInfo(&roles);

	for (int i = 0; i < ACL_NUM(of_new); i++)
	{
		const AclItem *item = &ACL_DAT(of_new)[i];
		AclMode granted = granted_to(acl, item->ai_grantee);
		const char *name = item->ai_grantee == ACL_ID_PUBLIC
							   ? "PUBLIC"
							   : quote_identifier(GetUserNameFromId(item->ai_grantee, false));

		if (item->ai_grantee == owner || (item->ai_privs & ~granted) == ACL_NO_RIGHTS)
			continue;
		if (granted != ACL_NO_RIGHTS)
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot replicate %s because %s has only some of its default privileges",
						getObjectDescription(object, false), name),
				 errdetail("Other nodes would grant all of them."),
				 errhint("Revoke the others first, and grant them again afterwards.")));
		appendStringInfo(&roles, ", %s", name);
	}
	return roles.len == 0 ? NULL
						  : psprintf("REVOKE ALL ON %s %s FROM %s",
									 type == OBJECT_FUNCTION ? "ROUTINE"
									 : type == OBJECT_SCHEMA ? "SCHEMA"
															 : "TABLE",
									 paxos_object_name(object), roles.data + strlen(", "));
}

void
paxos_kept_privileges_ask(Oid table)
{
	List *roles = all_grantees(table);

	if (roles != NIL)
		paxos_ddl_ask_roles(roles);
}

bool
paxos_privileges_are_default(Oid table)
{
	ListCell *lc;

	foreach (lc, lcons_oid(table, getOwnedSequences(table)))
	{
		if (!has_default_acl(lfirst_oid(lc)))
			return false;
	}
	return paxos_ddl_texts_of("SELECT attname FROM pg_attribute"
							  " WHERE attrelid = $1 AND NOT attisdropped AND attacl IS NOT NULL",
							  table) == NIL;
}
