/*
 * snapshot.c
 *	  Privileges in a snapshot: the statements of privileges/deparse.c, executed by the receiver.
 *
 * A privilege keeps the grantor that it has on the source.  Otherwise a later REVOKE by that role, or of its grant
 * option, would take it away on the other nodes only.  GRANT cannot do that in all cases, so those of other grantors than
 * the owner are written into the ACL (tables/acl.c).  One that rests on a role that this node lacks is left out.
 *
 * No state; all is part of the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "nodes/makefuncs.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"

#include "base/text_digest.h"
#include "ddl/apply/statement.h"
#include "privileges/snapshot.h"
#include "sequences/apply.h"
#include "tables/acl.h"
#include "tables/object.h"

/* The sequence of a table is named by its column. */
static GrantStmt *
parse_grant(const char *sql, Oid table)
{
	GrantStmt *stmt = (GrantStmt *) paxos_ddl_parse_one(sql, T_GrantStmt);

	if (OidIsValid(table))
		paxos_sequence_bind_grant(stmt, table);
	return stmt;
}

/* A list of statements is about one object, or about a table and its sequences. */
static char *
target_of(const GrantStmt *stmt)
{
	Node *object = linitial(stmt->objects);

	if (IsA(object, RangeVar))
		return quote_qualified_identifier(((RangeVar *) object)->schemaname,
										  ((RangeVar *) object)->relname);
	return "";
}

/* Of the right of 'role' to grant what the statement grants: on its column, or on the whole object. */
static uint64
key_of_option(const GrantStmt *stmt, const RoleSpec *role, bool on_column)
{
	const AccessPriv *privilege = linitial_node(AccessPriv, stmt->privileges);
	char *text = psprintf("%d %s %s %s %s", stmt->objtype, privilege->priv_name,
						  quote_identifier(role->rolename),
						  nodeToString(on_column ? privilege->cols : NIL), target_of(stmt));

	return paxos_text_digest(text);
}

static bool
has_option(HTAB *options, const GrantStmt *stmt, bool on_column)
{
	uint64 key = key_of_option(stmt, stmt->grantor, on_column);

	return hash_search(options, &key, HASH_FIND, NULL) != NULL;
}

/* Returns false if the statement has to wait for its grantor's option.  Otherwise, notes the option that it gives. */
static bool
can_run(HTAB *options, const char *sql)
{
	const GrantStmt *stmt;
	uint64 key;

	if (strncmp(sql, "GRANT ", strlen("GRANT ")) != 0)
		return true;
	stmt = parse_grant(sql, InvalidOid);
	if (stmt->grantor != NULL && !has_option(options, stmt, false) &&
		!has_option(options, stmt, true))
		return false;
	if (!stmt->grant_option)
		return true;
	key = key_of_option(stmt, linitial_node(RoleSpec, stmt->grantees), true);
	(void) hash_search(options, &key, HASH_ENTER, NULL);
	return true;
}

/* In an ACL, a grant can precede the option that it rests on, if its grantor had another one at the time. */
static List *
order_grants(List *statements)
{
	HASHCTL ctl = {
		.keysize = sizeof(uint64), .entrysize = sizeof(uint64), .hcxt = CurrentMemoryContext};
	HTAB *options =
		hash_create("paxos grant options", 16, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	List *ordered = NIL;
	int before;

	do
	{
		List *waiting = NIL;
		ListCell *lc;

		before = list_length(statements);
		foreach (lc, statements)
		{
			if (can_run(options, lfirst(lc)))
				ordered = lappend(ordered, lfirst(lc));
			else
				waiting = lappend(waiting, lfirst(lc));
		}
		statements = waiting;
	} while (list_length(statements) < before);
	hash_destroy(options);
	return list_concat(ordered, statements);
}

/* The object or column that the statement is about. */
static ObjectAddress
address_of(const GrantStmt *stmt)
{
	const AccessPriv *privilege = linitial_node(AccessPriv, stmt->privileges);
	Node *name = linitial(stmt->objects);
	ObjectAddress object;
	Relation none;

	if (!IsA(name, RangeVar))
	{
		if (stmt->objtype == OBJECT_TYPE || stmt->objtype == OBJECT_DOMAIN)
			name = (Node *) makeTypeNameFromNameList(castNode(List, name));
		return get_object_address(stmt->objtype, name, &none, AccessShareLock, false);
	}
	ObjectAddressSet(object, RelationRelationId,
					 RangeVarGetRelid((RangeVar *) name, NoLock, false));
	if (privilege->cols == NIL)
		return object;
	object.objectSubId = get_attnum(object.objectId, strVal(linitial(privilege->cols)));
	if (object.objectSubId == InvalidAttrNumber)
		elog(ERROR, "column \"%s\" of the snapshot is missing", strVal(linitial(privilege->cols)));
	return object;
}

static bool
grantor_has_option(const ObjectAddress *object, const AclItem *item)
{
	ObjectAddress whole = {object->classId, object->objectId, 0};

	return aclmask(aclconcat(paxos_acl_of(&whole), paxos_acl_of(object)), item->ai_grantor,
				   paxos_object_owner(object), ACL_GRANT_OPTION_FOR(ACLITEM_GET_PRIVS(*item)),
				   ACLMASK_ANY) != 0;
}

/* Returns false if the privilege is left out. */
static bool
add_with_grantor(const GrantStmt *stmt, bool needs_option)
{
	RoleSpec *grantee = linitial_node(RoleSpec, stmt->grantees);
	Oid grantor = get_rolespec_oid(stmt->grantor, true);
	ObjectAddress object = address_of(stmt);
	AclItem *item;

	if (!OidIsValid(grantor))
		return false;
	item = DatumGetAclItemP(DirectFunctionCall4(
		makeaclitem,
		ObjectIdGetDatum(grantee->roletype == ROLESPEC_PUBLIC ? ACL_ID_PUBLIC
															  : get_rolespec_oid(grantee, false)),
		ObjectIdGetDatum(grantor),
		CStringGetTextDatum(linitial_node(AccessPriv, stmt->privileges)->priv_name),
		BoolGetDatum(stmt->grant_option)));
	if (needs_option && !grantor_has_option(&object, item))
		return false;
	paxos_acl_add(&object, item);
	return true;
}

static bool
lacks_grantor(List *statements)
{
	ListCell *lc;

	foreach (lc, statements)
	{
		RoleSpec *grantor = parse_grant(lfirst(lc), InvalidOid)->grantor;

		if (grantor != NULL && !OidIsValid(get_rolespec_oid(grantor, true)))
			return true;
	}
	return false;
}

void
paxos_snapshot_grant(List *statements, Oid table)
{
	bool incomplete = lacks_grantor(statements);
	ListCell *lc;

	foreach (lc, incomplete ? order_grants(statements) : statements)
	{
		const char *sql = lfirst(lc);
		GrantStmt *stmt = parse_grant(sql, table);
		RoleSpec *grantee = linitial_node(RoleSpec, stmt->grantees);

		if (grantee->roletype == ROLESPEC_CSTRING && !OidIsValid(get_rolespec_oid(grantee, true)))
			ereport(LOG, (errmsg("paxos learner: role \"%s\" does not exist on this node and gets "
								 "no privileges: %s",
								 grantee->rolename, sql)));
		else if (stmt->grantor == NULL)
			paxos_ddl_run_statement((Node *) stmt, sql);
		else if (!add_with_grantor(stmt, incomplete))
			ereport(LOG, (errmsg("paxos learner: a privilege is left out, because its grantor does "
								 "not exist on this node or cannot grant it: %s",
								 sql)));
	}
}

void
paxos_snapshot_revoke(Oid table)
{
	ListCell *lc;

	foreach (lc, lcons_oid(table, getOwnedSequences(table)))
		paxos_acl_reset(&(ObjectAddress){RelationRelationId, lfirst_oid(lc), 0});
}
