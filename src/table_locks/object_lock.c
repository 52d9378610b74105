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

/* An object that this transaction has created is not known to anybody else. */
static bool
lock_object(int64 id, LOCKMODE mode)
{
	ObjectAddress object;
	int64 altered;
	char *what;

	if (paxos_number_is_open(id) || !paxos_object_of_id(id, &object, &altered) ||
		(mode == ShareLock && !paxos_has_any_privilege_on(&object)))
		return false;
	what = getObjectDescription(&object, true);
	return what != NULL &&
		   paxos_lock_at_arbiter((int64) paxos_text_digest(psprintf(INT64_FORMAT, id)), mode, what);
}

static bool
lock_qualified_name(const char *qualified)
{
	char *what = psprintf("name %s", qualified);

	return paxos_lock_at_arbiter((int64) paxos_text_digest(what), ExclusiveLock, what);
}

/* All kinds of objects in a schema share the lock of a name, and so do the overloads of a function. */
static bool
lock_name(const char *schema, const char *name)
{
	return name != NULL && lock_qualified_name(quote_qualified_identifier(schema, name));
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
static bool
lock_index_names(const char *schema, List *elements)
{
	bool acquired = false;
	ListCell *lc;

	foreach (lc, elements)
	{
		Node *node =
			IsA(lfirst(lc), AlterTableCmd) ? lfirst_node(AlterTableCmd, lc)->def : lfirst(lc);
		const Constraint *c = node != NULL && IsA(node, Constraint) ? (Constraint *) node : NULL;

		if (c != NULL && (c->contype == CONSTR_PRIMARY || c->contype == CONSTR_UNIQUE ||
						  c->contype == CONSTR_EXCLUSION))
			acquired |= lock_name(schema, c->conname);
	}
	return acquired;
}

/* The name of a rule, trigger or policy is unique only within its relation. */
static bool
lock_name_of_created(Node *stmt)
{
	const RangeVar *on = paxos_object_created_on(stmt);
	ObjectType type;
	Node *name;

	if (!paxos_object_made_by(stmt, &type, &name))
		return false;
	if (type != OBJECT_RULE && type != OBJECT_TRIGGER && type != OBJECT_POLICY)
		return lock_name(split_name(name).schemaname, split_name(name).relname);
	return lock_qualified_name(psprintf("%s.%s",
										quote_qualified_identifier(on->schemaname, on->relname),
										quote_identifier(split_name(name).relname)));
}

/* The text of a command qualifies all names, except that of a column that stands for its sequence. */
static bool
lock_new_names(const PaxosDdlOp *op, Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_CreateStmt:
		{
			const CreateStmt *s = (CreateStmt *) stmt;
			bool acquired = lock_name(s->relation->schemaname, s->relation->relname);

			return lock_index_names(s->relation->schemaname, s->tableElts) || acquired;
		}
		case T_AlterTableStmt:
			return lock_index_names(((AlterTableStmt *) stmt)->relation->schemaname,
									((AlterTableStmt *) stmt)->cmds);
		case T_IndexStmt:
			return lock_name(((IndexStmt *) stmt)->relation->schemaname,
							 ((IndexStmt *) stmt)->idxname);
		case T_RenameStmt:
		{
			const RenameStmt *s = (RenameStmt *) stmt;

			/* What has a name within its table only is covered by the table's lock. */
			if (s->subname != NULL && s->renameType != OBJECT_SCHEMA &&
				s->renameType != OBJECT_TABCONSTRAINT)
				return false;
			if (s->relation == NULL)
				return lock_name(split_name(s->object).schemaname, s->newname);
			return lock_name(s->relation->schemaname != NULL ? s->relation->schemaname : op->schema,
							 s->newname);
		}
		case T_AlterObjectSchemaStmt:
		{
			const AlterObjectSchemaStmt *s = (AlterObjectSchemaStmt *) stmt;

			return lock_name(s->newschema, s->relation != NULL ? s->relation->relname
															   : split_name(s->object).relname);
		}
		default:
			return lock_name_of_created(stmt);
	}
}

static bool
may_have_new_names(const PaxosDdlOp *op)
{
	return op->kind == PAXOS_DDL_CREATE_TABLE || op->kind == PAXOS_DDL_CREATE_INDEX ||
		   op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS ||
		   op->kind == PAXOS_DDL_CREATE_OBJECT || op->kind == PAXOS_DDL_ALTER_OBJECT;
}

static bool
lock_role(const char *name, PaxosRolePart part, LOCKMODE mode)
{
	static const char *const parts[] = {[PAXOS_LOCK_OF_MEMBERSHIPS] = "",
										[PAXOS_LOCK_OF_ATTRIBUTES] = "attributes of ",
										[PAXOS_LOCK_OF_SETTINGS] = "settings of "};
	char *what =
		name != NULL ? psprintf("%srole %s", parts[part], quote_identifier(name)) : "this database";

	return paxos_lock_at_arbiter((int64) paxos_text_digest(what), mode, what);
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
finish(bool acquired, bool in_transaction)
{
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
	bool acquired = false;
	ListCell *lc;

	/* setval() takes effect at once, whether or not its transaction commits. */
	if (!paxos_locks_tables_everywhere() || op->kind == PAXOS_DDL_RAISE)
		return false;
	for (int i = 0; i < op->n_objects; i++)
		acquired |=
			lock_object(op->object_ids[i], changes_object(op, i) ? ExclusiveLock : ShareLock);
	if (in_transaction)
	{
		const PaxosDdlOp *parts = paxos_name_parts(op);

		for (int i = 0; i < parts->n_objects; i++)
			acquired |= lock_object(parts->object_ids[i], ShareLock);
	}
	foreach (lc, paxos_roles_mentioned(op))
		acquired |=
			lock_role(NameStr(((PaxosReplicatedRole *) lfirst(lc))->name), 0, AccessShareLock);
	foreach (lc, may_have_new_names(op) ? paxos_parse_command_text(op->sql) : NIL)
		acquired |= lock_new_names(op, lfirst_node(RawStmt, lc)->stmt);
	return finish(acquired, in_transaction);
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
	return finish(lock_object(paxos_object_id(object->classId, object->objectId), ExclusiveLock),
				  in_transaction);
}

void
paxos_lock_extension_name(const char *name)
{
	if (paxos_locks_tables_everywhere())
		(void) finish(lock_qualified_name(psprintf("of extension %s", quote_identifier(name))),
					  true);
}

void
paxos_lock_role_name(const char *name, PaxosRolePart part, LOCKMODE mode)
{
	if (paxos_locks_tables_everywhere())
		(void) finish(lock_role(name, part, mode), true);
}
