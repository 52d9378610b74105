/*
 * rebuilt_calls.c
 *	  A change of a column's type must not bring a further role's code into a definition.
 *
 * PostgreSQL parses the constraints, indexes and statistics that use the column or attribute again.  Replicated DDL does that
 * on every node, where a call can get another role's overload or implicit cast.  So each definition is compared with its former
 * self, which has the same name.  For calls that the search path moves to another schema, see ddl/origin/rebound.c.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/command_text.h"
#include "base/compat.h"
#include "command/ddl_option.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/rebuilt_calls.h"
#include "ddl/bindings/resolution.h"
#include "ddl/deparse/printable.h"
#include "gate/function_objects.h"
#include "tables/cascade.h"
#include "tables/object.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

typedef struct Definition
{
	ObjectAddress address;
	char *identity;
	List *callees;        /* of ObjectAddress * */
	const PaxosDdlOp *op; /* that rebuilds it */
} Definition;

static List *
clauses_of(const PaxosDdlOp *op)
{
	List *clauses = NIL;
	ListCell *lc;

	if (op->kind != PAXOS_DDL_ALTER && op->kind != PAXOS_DDL_ALTER_KEYS &&
		op->kind != PAXOS_DDL_ALTER_OBJECT)
		return NIL;
	foreach (lc, paxos_parse_command_text(op->sql))
	{
		const Node *stmt = lfirst_node(RawStmt, lc)->stmt;

		if (IsA(stmt, AlterTableStmt))
			clauses = list_concat(clauses, ((const AlterTableStmt *) stmt)->cmds);
	}
	return clauses;
}

/* The command's tables and composite types. */
static List *
relations_of(const PaxosDdlOp *op)
{
	List *relids = NIL;

	for (int i = 0; i < op->n_tables; i++)
		relids = lappend_oid(relids, paxos_table_relid(op->table_ids[i]));
	for (int i = 0; op->kind == PAXOS_DDL_ALTER_OBJECT && i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(op->object_ids[i], &object, &altered) &&
			object.classId == TypeRelationId)
			relids = lappend_oid(relids, get_typ_typrelid(object.objectId));
	}
	return relids;
}

/* A domain counts, because a call can become a cast to it. */
static List *
callees_of(const ObjectAddress *part)
{
	List *callees = NIL;
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(part))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refobjid >= FirstNormalObjectId && d->deptype == DEPENDENCY_NORMAL &&
			(d->refclassid == ProcedureRelationId || d->refclassid == OperatorRelationId ||
			 (d->refclassid == TypeRelationId && get_typtype(d->refobjid) == TYPTYPE_DOMAIN)))
			callees = paxos_append_address(callees, d->refclassid, d->refobjid);
	}
	return callees;
}

static List *
add_users(List *definitions, Oid relid, const char *name, const PaxosDdlOp *op)
{
	ObjectAddress column = {RelationRelationId, relid, get_attnum(relid, name)};
	ListCell *lc;

	foreach (lc, column.objectSubId > 0 ? paxos_dependencies_on(&column) : NIL)
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress part = {d->classid, d->objid, 0};
		Definition *definition;

		/* A default is converted, and not parsed. */
		if (part.classId == AttrDefaultRelationId || !paxos_has_stored_trees(&part))
			continue;
		definition = palloc(sizeof(Definition));
		*definition = (Definition){part, getObjectIdentity(&part, true), callees_of(&part), op};
		if (definition->identity != NULL)
			definitions = lappend(definitions, definition);
	}
	return definitions;
}

static List *
definitions_of(const PaxosDdlOp *op)
{
	List *clauses = clauses_of(op);
	List *definitions = NIL;
	ListCell *lc;
	ListCell *lr;

	foreach (lc, clauses)
	{
		const AlterTableCmd *cmd = lfirst(lc);

		foreach (lr, PaxosRebuildsColumn(cmd) ? relations_of(op) : NIL)
			definitions = add_users(definitions, lfirst_oid(lr), cmd->name, op);
	}

	/* The statement can give such a name to a new constraint. */
	foreach (lc, op->n_tables > 0 ? definitions : NIL)
	{
		if (paxos_clauses_drop(clauses, paxos_table_relid(op->table_ids[0]),
							   &((Definition *) lfirst(lc))->address))
			definitions = foreach_delete_current (definitions, lc);
	}
	return definitions;
}

/* Without a user's cast, the name of a built-in function leads to no user's code. */
List *
paxos_rebuilt_definitions(const PaxosDdlOp *op)
{
	List *definitions = definitions_of(op);
	ListCell *lc;

	if (definitions == NIL || paxos_replicated_casts() != NIL || paxos_users_local_casts() != NIL)
		return definitions;
	foreach (lc, definitions)
	{
		if (((Definition *) lfirst(lc))->callees == NIL)
			definitions = foreach_delete_current (definitions, lc);
	}
	return definitions;
}

char *
paxos_rebuilt_calls(const List *definitions)
{
	StringInfoData names;
	ListCell *ld;
	ListCell *lc;

	initStringInfo(&names);
	foreach (ld, definitions)
	{
		foreach (lc, ((Definition *) lfirst(ld))->callees)
			appendStringInfo(&names, "%s; ", getObjectIdentity(lfirst(lc), false));
	}
	return names.data;
}

/*
 * A call may come to mean an overload of the issuer or the owner.  If the command lists local casts, it could do so on some
 * nodes only, because they compare these by the names of their types, which other DDL can change.
 */
static bool
is_accepted(const Definition *definition, const ObjectAddress *overload)
{
	return (paxos_binding_objection(overload, GetUserNameFromId(GetUserId(), false)) == NULL ||
			paxos_binding_objection(overload, definition->op->owner) == NULL) &&
		   paxos_ddl_option(definition->op, PAXOS_OPTION_CASTS) == NULL;
}

static bool
has_foreign_overload(const Definition *definition, const ObjectAddress *callee)
{
	ListCell *lc;

	foreach (lc, paxos_overloads_of(callee))
	{
		if (paxos_binding_objection(lfirst(lc),
									GetUserNameFromId(paxos_object_owner(callee), false)) != NULL &&
			!is_accepted(definition, lfirst(lc)))
			return true;
	}
	return false;
}

bool
paxos_rebuilt_beside_overloads(const List *definitions)
{
	ListCell *ld;
	ListCell *lc;

	foreach (ld, definitions)
	{
		foreach (lc, ((Definition *) lfirst(ld))->callees)
		{
			if (has_foreign_overload(lfirst(ld), lfirst(lc)))
				return true;
		}
	}
	return false;
}

static bool
has_code_of(const Definition *definition, Oid role)
{
	ListCell *lc;

	foreach (lc, definition->callees)
	{
		if (paxos_object_owner(lfirst(lc)) == role)
			return true;
	}
	return false;
}

static void
compare(const PaxosDdlOp *op, const Definition *before, const Definition *after)
{
	ListCell *lc;

	foreach (lc, after->callees)
	{
		const ObjectAddress *callee = lfirst(lc);
		Oid role;

		/* The command need not list it, so nothing else would notice that it is dropped or renamed before the commit. */
		LockDatabaseObject(callee->classId, callee->objectId, 0, AccessShareLock);
		role = paxos_object_owner(callee);
		if (role != GetUserId() && paxos_binding_objection(callee, op->owner) != NULL &&
			!has_code_of(before, role))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("%s would capture a call in %s", getObjectDescription(callee, false),
							getObjectDescription(&after->address, false)),
					 errdetail("Every node parses that definition again, without the search path."),
					 errhint("Drop the definition first, and create it again afterwards.")));
	}
}

void
paxos_rebuilt_check(const PaxosDdlOp *op, const List *before)
{
	ListCell *la;
	ListCell *lb;

	foreach (la, before != NIL ? definitions_of(op) : NIL)
	{
		const Definition *now = lfirst(la);

		paxos_refuse_length_checks(&now->address);
		foreach (lb, before)
		{
			const Definition *former = lfirst(lb);

			if (former->address.classId == now->address.classId &&
				strcmp(former->identity, now->identity) == 0)
				compare(op, former, now);
		}
	}
}
