/*
 * snapshot_grant.c
 *	  Privileges in a snapshot: the statements of deparse/grant.c, executed by the receiver.
 *
 * A privilege is granted again by the role that granted it on the source.  Otherwise a later
 * REVOKE by that role, or of its grant option, would take it away on the other nodes only.  So a
 * privilege that its grantor cannot grant here is left out.
 *
 * No state; all is part of the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/resowner.h"

#include "apply/sequence.h"
#include "apply/statement.h"
#include "base/trial.h"
#include "deparse/query.h"
#include "learner/snapshot_grant.h"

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

	return hash_bytes_extended((const unsigned char *) text, (int) strlen(text), 0);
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
List *
paxos_snapshot_order_grants(List *statements)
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

/* The quoted names of the schemas that the statement may need, and that the role cannot use. */
static List *
closed_schemas(const char *sql, Oid table, Oid role)
{
	Oid types[] = {TEXTOID, OIDOID, OIDOID};
	Datum args[] = {CStringGetTextDatum(sql), ObjectIdGetDatum(get_rel_namespace(table)),
					ObjectIdGetDatum(role)};

	return paxos_ddl_texts("SELECT quote_ident(nspname) FROM pg_namespace"
						   " WHERE (oid = $2 OR strpos($1, quote_ident(nspname) || '.') > 0)"
						   " AND NOT has_schema_privilege($3, oid, 'USAGE')",
						   lengthof(args), types, args, NULL);
}

static void
set_usage(const List *schemas, Oid role, bool granted)
{
	ListCell *lc;

	foreach (lc, schemas)
	{
		char *sql = psprintf("%s USAGE ON SCHEMA %s %s %s", granted ? "GRANT" : "REVOKE",
							 (char *) lfirst(lc), granted ? "TO" : "FROM",
							 quote_identifier(GetUserNameFromId(role, false)));

		paxos_ddl_run_statement((Node *) parse_grant(sql, InvalidOid), sql);
	}
}

/* False if the role may not grant that here. */
static bool
grant_as(GrantStmt *stmt, const char *sql, Oid role)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	volatile bool granted = true;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	BeginInternalSubTransaction(NULL);
	PG_TRY();
	{
		SetUserIdAndSecContext(role, security | SECURITY_LOCAL_USERID_CHANGE |
										 SECURITY_RESTRICTED_OPERATION);
		paxos_ddl_run_statement((Node *) stmt, sql);
		SetUserIdAndSecContext(user, security);
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		ErrorData *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
		MemoryContextSwitchTo(context);
		CurrentResourceOwner = owner;
		if (error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE)
			ReThrowError(error);
		granted = false;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	return granted;
}

/* A grant outlasts its grantor's USAGE on the schema.  And local schemas have privileges of their own. */
static bool
grant_with_usage(GrantStmt *stmt, const char *sql, Oid table, Oid role)
{
	List *schemas = closed_schemas(sql, table, role);
	bool granted;

	set_usage(schemas, role, true);
	granted = grant_as(stmt, sql, role);
	set_usage(schemas, role, false);
	return granted;
}

void
paxos_snapshot_grant(List *statements, Oid table)
{
	ListCell *lc;

	foreach (lc, paxos_snapshot_order_grants(statements))
	{
		const char *sql = lfirst(lc);
		GrantStmt *stmt = parse_grant(sql, table);
		RoleSpec *grantee = linitial_node(RoleSpec, stmt->grantees);
		bool by_owner = stmt->grantor == NULL;
		Oid grantor = !by_owner ? get_rolespec_oid(stmt->grantor, true) : InvalidOid;

		stmt->grantor = NULL;
		if (grantee->roletype == ROLESPEC_CSTRING && !OidIsValid(get_rolespec_oid(grantee, true)))
			ereport(LOG, (errmsg("paxos learner: role \"%s\" does not exist on this node and gets "
								 "no privileges: %s",
								 grantee->rolename, sql)));
		else if (by_owner)
			paxos_ddl_run_statement((Node *) stmt, sql);
		else if (!OidIsValid(grantor) || !grant_with_usage(stmt, sql, table, grantor))
			ereport(LOG, (errmsg("paxos learner: a privilege is left out, because its grantor does "
								 "not exist on this node or cannot grant it: %s",
								 sql)));
	}
}

void
paxos_snapshot_revoke(List *statements, Oid table)
{
	/* Backwards, so that the owner gets its privileges last. */
	for (int i = list_length(statements) - 1; i >= 0; i--)
	{
		const char *sql = list_nth(statements, i);
		GrantStmt *stmt = parse_grant(sql, table);

		if (!stmt->is_grant && linitial_node(RoleSpec, stmt->grantees)->roletype == ROLESPEC_PUBLIC)
			continue;
		stmt->is_grant = !stmt->is_grant;
		stmt->grant_option = false;
		stmt->grantor = NULL;
		stmt->behavior = DROP_CASCADE;
		paxos_ddl_run_statement((Node *) stmt, sql);
	}
}
