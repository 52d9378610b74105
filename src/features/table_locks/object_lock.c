/*
 * object_lock.c
 *	  Cluster-wide locks on objects that are no tables, and on new names.
 *
 * On one server, DDL waits for a transaction that has changed the same catalog row, or has inserted the same
 * name.  Each node has catalogs of its own, so such transactions would first meet in certification, where the
 * later one fails with 40001.  With paxos.row_locks = cluster they meet at the arbiter instead
 * (table_locks/table_lock.c).  A statement locks
 *
 *	- the objects that it changes, and the names that it introduces, in EXCLUSIVE mode;
 *	- the objects that it refers to in SHARE mode, unless its user lacks all privileges on them.
 *
 * Roles are locked by name, in PostgreSQL's modes (roles/origin.c).
 *
 * A lock is known by 48 bits of the SHA-256 of the object's number or of the name, so the arbiter need not have the
 * object.  A collision costs only a wait, and is expensive to construct.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/inval.h"

#include "base/command_text.h"
#include "base/require.h"
#include "base/text_digest.h"
#include "ddl/catalog/name_parts.h"
#include "ddl/catalog/object_name.h"
#include "roles/replicated.h"
#include "session/wait.h"
#include "table_locks/object_lock.h"
#include "table_locks/table_lock.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/privileges.h"

/* This and the next functions return a list of PaxosObjectLock. */
static List *
lock_of_text(const char *text, LOCKMODE mode, const char *what)
{
	PaxosObjectLock *lock = palloc(sizeof(PaxosObjectLock));

	*lock = (PaxosObjectLock){(int64) paxos_text_digest(text), mode, what};
	return list_make1(lock);
}

/* An object that this transaction has created is not known to anybody else. */
static List *
lock_of_object(int64 id, LOCKMODE mode)
{
	ObjectAddress object;
	int64 altered;
	char *what;

	if (paxos_number_is_open(id) || !paxos_object_of_id(id, &object, &altered) ||
		(mode == ShareLock && !paxos_has_any_privilege_on(&object)))
		return NIL;
	what = getObjectDescription(&object, true);
	return what != NULL ? lock_of_text(psprintf(INT64_FORMAT, id), mode, what) : NIL;
}

static List *
lock_of_qualified_name(const char *qualified)
{
	char *what = psprintf("name %s", qualified);

	return lock_of_text(what, ExclusiveLock, what);
}

/* All kinds of objects in a schema share the lock of a name, and so do the overloads of a function. */
static List *
lock_of_name(const char *schema, const char *name)
{
	return name != NULL ? lock_of_qualified_name(quote_qualified_identifier(schema, name)) : NIL;
}

/* The name of an object, as statements have it.  A part that is not given is NULL. */
static RangeVar
split_name(Node *name)
{
	RangeVar parts = {0};

	if (name != NULL && IsA(name, ObjectWithArgs))
		name = (Node *) ((ObjectWithArgs *) name)->objname;
	if (name != NULL && IsA(name, List))
	{
		int length = list_length((List *) name);

		/* The name of an operator class or family begins with its access method. */
		if (length >= 2 && IsA(list_nth((List *) name, length - 2), String))
			parts.schemaname = strVal(list_nth((List *) name, length - 2));
		name = llast((List *) name);
	}
	if (name != NULL && IsA(name, String))
		parts.relname = strVal(name);
	return parts;
}

/* The indexes of the constraints among the elements of CREATE TABLE, or the clauses of ALTER TABLE. */
static List *
locks_of_index_names(const char *schema, List *elements)
{
	List *locks = NIL;
	ListCell *lc;

	foreach (lc, elements)
	{
		Node *node =
			IsA(lfirst(lc), AlterTableCmd) ? lfirst_node(AlterTableCmd, lc)->def : lfirst(lc);
		const Constraint *c = node != NULL && IsA(node, Constraint) ? (Constraint *) node : NULL;

		if (c != NULL && (c->contype == CONSTR_PRIMARY || c->contype == CONSTR_UNIQUE ||
						  c->contype == CONSTR_EXCLUSION))
			locks = list_concat(locks, lock_of_name(schema, c->conname));
	}
	return locks;
}

/* The name of a rule, trigger or policy is unique only within its relation. */
static List *
lock_of_created(Node *stmt)
{
	const RangeVar *on = paxos_object_created_on(stmt);
	ObjectType type;
	Node *name;

	if (!paxos_object_made_by(stmt, &type, &name))
		return NIL;
	if (type != OBJECT_RULE && type != OBJECT_TRIGGER && type != OBJECT_POLICY)
		return lock_of_name(split_name(name).schemaname, split_name(name).relname);
	return lock_of_qualified_name(psprintf("%s.%s",
										   quote_qualified_identifier(on->schemaname, on->relname),
										   quote_identifier(split_name(name).relname)));
}

/* The text of a command qualifies all names, except that of a column that stands for its sequence. */
static List *
locks_of_new_names(const PaxosDdlOp *op, Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_CreateStmt:
		{
			const CreateStmt *s = (CreateStmt *) stmt;

			return list_concat(lock_of_name(s->relation->schemaname, s->relation->relname),
							   locks_of_index_names(s->relation->schemaname, s->tableElts));
		}
		case T_AlterTableStmt:
			return locks_of_index_names(((AlterTableStmt *) stmt)->relation->schemaname,
										((AlterTableStmt *) stmt)->cmds);
		case T_IndexStmt:
			return lock_of_name(((IndexStmt *) stmt)->relation->schemaname,
								((IndexStmt *) stmt)->idxname);
		case T_RenameStmt:
		{
			const RenameStmt *s = (RenameStmt *) stmt;

			/* What has a name within its table only is covered by the table's lock. */
			if (s->subname != NULL && s->renameType != OBJECT_SCHEMA &&
				s->renameType != OBJECT_TABCONSTRAINT)
				return NIL;
			if (s->relation == NULL)
				return lock_of_name(split_name(s->object).schemaname, s->newname);
			return lock_of_name(
				s->relation->schemaname != NULL ? s->relation->schemaname : op->schema, s->newname);
		}
		case T_AlterObjectSchemaStmt:
		{
			const AlterObjectSchemaStmt *s = (AlterObjectSchemaStmt *) stmt;

			return lock_of_name(s->newschema, s->relation != NULL ? s->relation->relname
																  : split_name(s->object).relname);
		}
		default:
			return lock_of_created(stmt);
	}
}

static bool
may_have_new_names(const PaxosDdlOp *op)
{
	return op->kind == PAXOS_DDL_CREATE_TABLE || op->kind == PAXOS_DDL_CREATE_INDEX ||
		   op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS ||
		   op->kind == PAXOS_DDL_CREATE_OBJECT || op->kind == PAXOS_DDL_ALTER_OBJECT;
}

static List *
lock_of_role(const char *name, PaxosRolePart part, LOCKMODE mode)
{
	static const char *const parts[] = {[PAXOS_LOCK_OF_MEMBERSHIPS] = "",
										[PAXOS_LOCK_OF_ATTRIBUTES] = "attributes of ",
										[PAXOS_LOCK_OF_SETTINGS] = "settings of "};
	char *what =
		name != NULL ? psprintf("%srole %s", parts[part], quote_identifier(name)) : "this database";

	return lock_of_text(what, mode, what);
}

static bool
changes_object(const PaxosDdlOp *op, int position)
{
	if (op->kind == PAXOS_DDL_EXTENSION)
		return op->object_ids[position] == paxos_extension_id(get_extension_oid(op->schema, true));
	if (op->kind == PAXOS_DDL_ALTER_OBJECT)
		return position == 0;
	return op->kind == PAXOS_DDL_NOTE_OBJECT || op->kind == PAXOS_DDL_DROP_OBJECT;
}

/* Autocommit DDL need not wait: the slot finds out whether it was tried on outdated definitions. */
static bool
take(const List *locks, bool in_transaction)
{
	bool acquired = paxos_lock_at_arbiter(locks);

	if (acquired && in_transaction)
	{
		(void) paxos_wait_read_index();
		AcceptInvalidationMessages();
	}
	return acquired;
}

bool
paxos_lock_objects_of_ddl(const PaxosDdlOp *op, bool in_transaction)
{
	List *locks = NIL;
	ListCell *lc;

	/* setval() takes effect at once, whether or not its transaction commits. */
	if (!paxos_locks_tables_everywhere() || op->kind == PAXOS_DDL_RAISE)
		return false;
	for (int i = 0; i < op->n_objects; i++)
		locks =
			list_concat(locks, lock_of_object(op->object_ids[i],
											  changes_object(op, i) ? ExclusiveLock : ShareLock));
	if (in_transaction)
	{
		const PaxosDdlOp *parts = paxos_name_parts(op);

		for (int i = 0; i < parts->n_objects; i++)
			locks = list_concat(locks, lock_of_object(parts->object_ids[i], ShareLock));
	}
	foreach (lc, paxos_roles_mentioned(op))
		locks = list_concat(locks, lock_of_role(NameStr(((PaxosReplicatedRole *) lfirst(lc))->name),
												0, AccessShareLock));
	foreach (lc, may_have_new_names(op) ? paxos_parse_command_text(op->sql) : NIL)
		locks = list_concat(locks, locks_of_new_names(op, lfirst_node(RawStmt, lc)->stmt));
	return take(locks, in_transaction);
}

/*
 * A view or sequence is left to its table lock, which has to come first: a transaction that has read it would
 * otherwise deadlock with a waiting statement as soon as it refers to it.
 */
bool
paxos_lock_own_object(const ObjectAddress *object, bool in_transaction)
{
	if (!paxos_locks_tables_everywhere() || object->classId == RelationRelationId ||
		!has_privs_of_role(GetUserId(), paxos_object_owner(object)))
		return false;
	return take(lock_of_object(paxos_object_id(object->classId, object->objectId), ExclusiveLock),
				in_transaction);
}

void
paxos_lock_extension_name(const char *name)
{
	if (paxos_locks_tables_everywhere())
		(void) take(lock_of_qualified_name(psprintf("of extension %s", quote_identifier(name))),
					true);
}

void
paxos_lock_role_name(const char *name, PaxosRolePart part, LOCKMODE mode)
{
	if (paxos_locks_tables_everywhere())
		(void) take(lock_of_role(name, part, mode), true);
}
