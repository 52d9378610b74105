/*
 * defaults.c
 *	  The privileges of a table or other object that a command creates.
 *
 * Default privileges can be local, so the command carries the ACL that the object gets on the origin.  That is a list of
 * identifiers, three for each entry: the grantee, and the bits of its privileges and grant options.  The owner grants
 * them all.  An empty list stands for the built-in privileges.
 *
 * Before version 1.5 there is no such list, and each node applies the owner's default privileges.  The learner creates
 * objects other than tables as the bootstrap superuser, whose default privileges must not remain.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

#include "base/stand_aside.h"
#include "base/version.h"
#include "command/ddl_option.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "privileges/defaults.h"
#include "tables/acl.h"
#include "tables/object.h"

#define FIELDS 3

/* No role can have these names. */
#define EVERYBODY "public"
#define OWNER "none"

/* In place of the owner's bits, because a later PostgreSQL can have more privileges. */
#define ALL "all"

static AclMode
all_privileges(ObjectType type, Oid owner)
{
	const Acl *acl = acldefault(type, owner);

	return ACLITEM_GET_PRIVS(ACL_DAT(acl)[ACL_NUM(acl) - 1]);
}

static void
send_acl(PaxosDdlOp *op, const char *option, const Acl *acl, ObjectType type, Oid owner)
{
	bool is_built_in = acl == NULL || aclequal(acl, acldefault(type, owner));
	StringInfoData list;

	if (!paxos_version_reached(PAXOS_VERSION_1_5))
		return;
	initStringInfo(&list);
	for (int i = 0; !is_built_in && i < ACL_NUM(acl); i++)
	{
		AclItem item = ACL_DAT(acl)[i];
		const char *grantee = item.ai_grantee == owner ? OWNER
							  : item.ai_grantee == ACL_ID_PUBLIC
								  ? EVERYBODY
								  : GetUserNameFromId(item.ai_grantee, false);
		bool has_all =
			item.ai_grantee == owner && ACLITEM_GET_PRIVS(item) == all_privileges(type, owner);

		if (item.ai_grantor == owner)
			appendStringInfo(&list, "%s%s,%s,%u", list.len > 0 ? "," : "",
							 quote_identifier(grantee),
							 has_all ? ALL : psprintf("%u", (unsigned) ACLITEM_GET_PRIVS(item)),
							 (unsigned) ACLITEM_GET_GOPTIONS(item));
	}
	paxos_ddl_add_option(op, option, is_built_in || list.len > 0 ? list.data : OWNER ",0,0");
}

void
paxos_privileges_send(PaxosDdlOp *op, const ObjectAddress *object)
{
	if (get_object_attnum_acl(object->classId) != InvalidAttrNumber)
		send_acl(op, PAXOS_OPTION_PRIVILEGES, paxos_acl_of(object), paxos_acl_type(object),
				 paxos_object_owner(object));
}

void
paxos_default_privileges_send(PaxosDdlOp *op, ObjectType type, Oid owner, Oid nsp)
{
	send_acl(op, type == OBJECT_TABLE ? PAXOS_OPTION_PRIVILEGES : PAXOS_OPTION_SEQUENCE_PRIVILEGES,
			 get_user_default_acl(type, owner, nsp), type, owner);
}

static List *
fields_of(const PaxosDdlOp *op, const char *option)
{
	const char *list = paxos_ddl_option(op, option);
	List *fields = NIL;

	if (list != NULL &&
		(!SplitIdentifierString(pstrdup(list), ',', &fields) || list_length(fields) % FIELDS != 0))
		elog(ERROR, "malformed privileges in a command: %s", list);
	return fields;
}

List *
paxos_privileges_grantees(const PaxosDdlOp *op)
{
	List *fields = list_concat(fields_of(op, PAXOS_OPTION_PRIVILEGES),
							   fields_of(op, PAXOS_OPTION_SEQUENCE_PRIVILEGES));
	List *names = NIL;

	for (int i = 0; i < list_length(fields); i += FIELDS)
	{
		if (strcmp(list_nth(fields, i), EVERYBODY) != 0 && strcmp(list_nth(fields, i), OWNER) != 0)
			names = lappend(names, list_nth(fields, i));
	}
	return names;
}

static Oid
grantee_here(const char *name, Oid owner)
{
	if (strcmp(name, OWNER) == 0)
		return owner;
	if (strcmp(name, EVERYBODY) == 0)
		return ACL_ID_PUBLIC;
	if (paxos_applying)
		paxos_placeholder_role(name);
	return paxos_ddl_role_here(name);
}

bool
paxos_privileges_apply(const PaxosDdlOp *op, const char *option, const ObjectAddress *object)
{
	List *fields = fields_of(op, option);
	Acl *acl = fields != NIL ? make_empty_acl() : NULL;

	if (paxos_ddl_option(op, option) == NULL)
		return false;
	for (int i = 0; i < list_length(fields); i += FIELDS)
	{
		Oid owner = paxos_object_owner(object);
		AclItem item = {grantee_here(list_nth(fields, i), owner), owner};
		const char *privileges = list_nth(fields, i + 1);

		ACLITEM_SET_PRIVS_GOPTIONS(item,
								   strcmp(privileges, ALL) == 0
									   ? all_privileges(paxos_acl_type(object), owner)
									   : pg_strtoint32(privileges),
								   pg_strtoint32(list_nth(fields, i + 2)));
		acl = aclupdate(acl, &item, ACL_MODECHG_ADD, owner, DROP_RESTRICT);
	}
	paxos_acl_replace(object, acl);
	return true;
}

void
paxos_default_privileges_of_owner(const ObjectAddress *object)
{
	if (get_object_attnum_acl(object->classId) != InvalidAttrNumber)
		paxos_acl_replace(object,
						  get_user_default_acl(paxos_acl_type(object), paxos_object_owner(object),
											   get_object_namespace(object)));
}
