/*
 * change_built_in.c
 *	  GRANT, REVOKE, COMMENT and OWNER TO for what every node has by itself, where they are issued.
 *
 * The statement is tried as it was typed, so PostgreSQL checks the privileges.  The command has the resulting states
 * (privileges/built_in.c).  A state replaces what other statements have granted, so they take turns by the lock on the
 * database's privileges.
 *
 * No state.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/require.h"
#include "base/trial.h"
#include "base/version.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/object.h"
#include "ddl/origin/referred.h"
#include "ddl/origin/retry.h"
#include "privileges/built_in.h"
#include "privileges/change_built_in.h"
#include "replicated/one_node.h"
#include "table_locks/object_lock.h"

typedef struct Change
{
	List *parameters; /* of String */
	List *objects;
	List *columns; /* of those objects, whose privileges can change as well */
} Change;

/* ---- what a statement names ---- */

static List *
append(List *list, ObjectAddress object)
{
	return lappend(list, memcpy(palloc(sizeof(object)), &object, sizeof(object)));
}

static void
note_columns(Change *change, ObjectAddress relation)
{
	for (int i = FirstLowInvalidHeapAttributeNumber + 1;; i++)
	{
		HeapTuple row = SearchSysCacheCopyAttNum(relation.objectId, (int16) i);

		relation.objectSubId = i;
		if (row != NULL)
			change->columns = append(change->columns, relation);
		else if (i > 0 && get_attname(relation.objectId, (AttrNumber) i, true) == NULL)
			return;
	}
}

static bool
note(Change *change, ObjectType type, Node *name)
{
	ObjectAddress object;

	if (name == NULL || !paxos_built_in_find(type, name, &object))
		return false;
	change->objects = append(change->objects, object);
	if (IsA(name, RangeVar))
		note_columns(change, object);
	return true;
}

/* Our objects keep their owner, which is each node's own. */
static bool
note_new_owner(Change *change, ObjectType type, Node *name)
{
	return note(change, type, name) &&
		   ((ObjectAddress *) linitial(change->objects))->objectId < FirstNormalObjectId;
}

/* A GRANT has been split, so that it names only such objects or none (ddl/origin/object_split.c). */
static bool
note_grant(Change *change, const GrantStmt *stmt)
{
	ListCell *lc;

	if (stmt->objtype == OBJECT_PARAMETER_ACL)
		change->parameters = stmt->objects;
	foreach (lc, change->parameters == NIL ? stmt->objects : NIL)
	{
		if (stmt->targtype != ACL_TARGET_OBJECT || !note(change, stmt->objtype, lfirst(lc)))
			return false;
	}
	return true;
}

static bool
find_change(Node *stmt, Change *change)
{
	const CommentStmt *comment = (CommentStmt *) stmt;
	const AlterTableStmt *alter = (AlterTableStmt *) stmt;

	switch (nodeTag(stmt))
	{
		case T_GrantStmt:
			return note_grant(change, (GrantStmt *) stmt);
		case T_CommentStmt:
			if (comment->objtype != OBJECT_DATABASE)
				return note(change, comment->objtype, comment->object);
			change->objects = append(NIL, (ObjectAddress){DatabaseRelationId, MyDatabaseId, 0});
			return get_database_oid(strVal(comment->object), true) == MyDatabaseId;
		case T_AlterOwnerStmt:
			return note_new_owner(change, ((AlterOwnerStmt *) stmt)->objectType,
								  ((AlterOwnerStmt *) stmt)->object);
		case T_AlterTableStmt:
			return list_length(alter->cmds) == 1 &&
				   linitial_node(AlterTableCmd, alter->cmds)->subtype == AT_ChangeOwner &&
				   note_new_owner(change, OBJECT_TABLE, (Node *) alter->relation);
		default:
			return false;
	}
}

/* ---- sending ---- */

static List *
states_of(const Change *change)
{
	int nest_level = paxos_deparse_begin();
	List *states = NIL;
	ListCell *lc;

	foreach (lc, change->parameters)
		states = lappend(states, paxos_parameter_state(strVal(lfirst(lc))));
	foreach (lc, list_concat_copy(change->objects, change->columns))
		states = lappend(states, paxos_built_in_state(lfirst(lc)));
	AtEOXact_GUC(true, nest_level);
	return states;
}

static PaxosDdlOp
command_with(char *states)
{
	return (PaxosDdlOp){.kind = PAXOS_DDL_EXTENSION,
						.schema = "pg_catalog",
						.owner = PAXOS_DDL_SUPERUSER,
						.sql = states};
}

/* A superuser's statement is sent even if it changes nothing here, because this node alone may have had the change. */
static bool
attempt(PaxosUtility *u, void *arg)
{
	const Change *change = arg;
	int repeated = superuser() ? list_length(change->parameters) + list_length(change->objects) : 0;
	px_slot defined = paxos_define_last_visible();
	StringInfo states = makeStringInfo();
	PaxosDdlOp op;

	paxos_ddl_begin_statement(u, CreateCommandName(u->pstmt->utilityStmt));
	paxos_ddl_continue_as_transaction();
	paxos_lock_role_name(NULL, 0, ShareUpdateExclusiveLock);
	PAXOS_TRIAL();
	{
		List *before = states_of(change);
		PaxosUtility trial_u = *u;
		ListCell *lc;

		(void) paxos_utility_copy(&trial_u);
		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		foreach (lc, states_of(change))
		{
			if (foreach_current_index(lc) < repeated ||
				strcmp(lfirst(lc), list_nth(before, foreach_current_index(lc))) != 0)
				appendStringInfoString(states, lfirst(lc));
		}
	}
	PAXOS_END_TRIAL();
	if (states->len == 0)
		return true;
	op = command_with(states->data);
	if (!paxos_object_send(u, &op))
		return false;
	if (!paxos_locks_tables_everywhere())
		paxos_define_depends_on_all(defined);
	return true;
}

bool
paxos_built_in_change(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	Change change = {NIL};

	if (!paxos_utility_is_ddl(stmt) || !paxos_expects_all_nodes() || !find_change(stmt, &change) ||
		!paxos_version_reached(PAXOS_VERSION_1_5))
		return false;
	paxos_ddl_until_done(u, attempt, &change);
	return true;
}

bool
paxos_built_ins_command(PaxosDdlOp *op)
{
	if (!paxos_version_reached(PAXOS_VERSION_1_5))
		return false;
	*op = command_with(paxos_built_ins_changed());
	return true;
}
