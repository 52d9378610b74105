/*
 * drop.c
 *	  DROP of consensus tables, their triggers, and replicated objects.
 *
 * PostgreSQL executes the statement in a trial.  It checks the privileges, follows CASCADE, and raises the errors and
 * notices.  The command lists what went, and fails if any of that has been altered since the trial had it locked.  Names
 * that are looked up before the trial only decide what is locked first.
 *
 * A command that drops objects changes no table or object that remains, so the parts of those go first
 * (ddl/origin/cascade.c).  Local objects that use replicated ones must be dropped before.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_class.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_trigger.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/trial.h"
#include "command/command.h"
#include "ddl/apply/temporary.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/catalog.h"
#include "ddl/origin/cascade.h"
#include "ddl/origin/drop.h"
#include "ddl/origin/object.h"
#include "ddl/origin/partition.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "extensions/record.h"
#include "indexes/pending_apply.h"
#include "session/command_lock.h"
#include "table_locks/trial_locks.h"
#include "tables/cascade.h"
#include "tables/inheritance.h"
#include "tables/library.h"
#include "tables/object.h"
#include "tables/pending_index.h"
#include "tables/table.h"

/* ---- the trial ---- */

/* As in PostgreSQL, the parent of a partition comes first. */
List *
paxos_drop_tables_to_lock(const DropStmt *stmt)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		List *name = stmt->removeType == OBJECT_TRIGGER ? list_delete_last(list_copy(lfirst(lc)))
														: lfirst(lc);
		Oid relid = RangeVarGetRelid(makeRangeVarFromNameList(name), NoLock, true);
		Oid table = paxos_consensus_owner(relid);

		if (!OidIsValid(table) ||
			(stmt->removeType != OBJECT_TRIGGER &&
			 stmt->removeType != get_relkind_objtype(get_rel_relkind(relid))) ||
			!(PaxosOwnsRelation(table, GetUserId()) ||
			  (stmt->removeType != OBJECT_TRIGGER &&
			   PaxosOwnsSchema(get_rel_namespace(table), GetUserId()))))
			continue;
		paxos_ddl_refuse_own(table, CreateCommandName((Node *) stmt));
		paxos_refuse_pending_index(relid);
		if (stmt->removeType == OBJECT_TABLE && OidIsValid(paxos_tree_parent(table)))
			tables = lappend_oid(tables, paxos_tree_parent(table));
		tables = list_concat(tables, paxos_with_partitions(table));
	}
	return tables;
}

/* They do not keep a table from being dropped (ddl/apply/temporary.c). */
static void
drop_temporary_functions(Oid table)
{
	ListCell *lc;

	foreach (lc, paxos_cascade_all(paxos_append_address(NIL, RelationRelationId, table)))
	{
		const ObjectAddress *user = lfirst(lc);

		if (paxos_is_temporary_function(user->classId, user->objectId))
			performDeletion(user, DROP_CASCADE,
							PERFORM_DELETION_QUIETLY | PERFORM_DELETION_INTERNAL);
	}
}

PaxosEffect *
paxos_drop_try(PaxosUtility *u, const List *tables)
{
	Node *stmt = u->pstmt->utilityStmt;
	PaxosEffect *volatile effect = NULL;
	ListCell *lc;

	foreach (lc, tables)
	{
		if (!paxos_ddl_lock_tables_before_trial(lfirst_oid(lc), AccessExclusiveLock, false))
			return NULL;
	}
	PAXOS_TRIAL();
	{
		paxos_trial_share_locks();
		if (tables == NIL)
			paxos_pending_leave_objects(!IsA(stmt, DropStmt) ||
										((DropStmt *) stmt)->removeType == OBJECT_EXTENSION ||
										((DropStmt *) stmt)->removeType == OBJECT_SCHEMA);

		/* DROP TRIGGER would begin with a weaker lock, and two of them would deadlock. */
		foreach (lc, tables)
		{
			LockRelationOid(lfirst_oid(lc), AccessExclusiveLock);
			if (((DropStmt *) stmt)->removeType == OBJECT_TABLE ||
				((DropStmt *) stmt)->removeType == OBJECT_MATVIEW)
				drop_temporary_functions(lfirst_oid(lc));
		}
		effect = paxos_effect_of(u);
	}
	PAXOS_END_TRIAL();
	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);

		if (dropped->place == PAXOS_PLACE_TABLE && PaxosTableIsOwn(dropped->id))
			paxos_ddl_refuse_own(dropped->holder.objectId, CreateCommandName(stmt));
	}
	return effect;
}

/* A relation that only has the same name, and has gone too, does no harm in the command. */
List *
paxos_drop_named(const PaxosEffect *effect, const DropStmt *stmt)
{
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		for (int i = list_length(effect->dropped) - 1; i >= 0; i--)
		{
			const PaxosDropped *dropped = list_nth(effect->dropped, i);
			Oid relid = dropped->object.objectId;

			if (dropped->object.classId != RelationRelationId || dropped->object.objectSubId != 0 ||
				strcmp(dropped->name, strVal(llast(lfirst(lc)))) != 0)
				continue;
			if (get_rel_relkind(relid) == '\0')
				paxos_object_is_gone();
			if (get_relkind_objtype(get_rel_relkind(relid)) == stmt->removeType)
				relids = list_append_unique_oid(relids, relid);
		}
	}
	return relids;
}

/* ---- tables and triggers ---- */

static bool
send_tables(const PaxosEffect *effect, const List *tables, DropBehavior behavior)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_DROP_TABLE};
	StringInfoData sql;
	ListCell *lc;

	initStringInfo(&sql);
	foreach (lc, tables)
	{
		Oid table = lfirst_oid(lc);

		appendStringInfo(&sql, "%s%s", sql.len == 0 ? "DROP TABLE " : ", ",
						 paxos_qualified_name(table));
		if (paxos_in_tree(table))
			paxos_partition_drop(&op, table);
		else
			paxos_object_need_table(&op, paxos_known_table_id(table));
	}
	appendStringInfoString(&sql, behavior == DROP_CASCADE ? " CASCADE" : "");
	paxos_tree_add_dropped(&op, effect);
	op.schema = paxos_schema_of(linitial_oid(tables));
	op.owner = GetUserNameFromId(GetUserId(), false);
	op.sql = sql.data;
	return paxos_effect_is_current(effect) && paxos_ddl_submit(&op);
}

/* A column that has the row type of a dropped table is dropped by a statement of its own (ddl/origin/cascade.c). */
static bool
drops_column(const PaxosEffect *effect)
{
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);

		if (dropped->place == PAXOS_PLACE_TABLE && dropped->object.objectSubId != 0)
			return true;
	}
	return false;
}

static bool
drop_tables(PaxosUtility *u, void *arg)
{
	const DropStmt *stmt = castNode(DropStmt, u->pstmt->utilityStmt);
	const PaxosEffect *effect;
	List *tables;

	paxos_ddl_begin_statement(u, "DROP TABLE of a consensus table");
	effect = paxos_drop_try(u, paxos_drop_tables_to_lock(stmt));
	if (effect == NULL)
		return false;
	if (stmt->behavior == DROP_CASCADE && drops_column(effect))
		return paxos_drop_replicated(u, effect, NIL);
	tables = paxos_drop_named(effect, stmt);
	return tables == NIL || send_tables(effect, tables, stmt->behavior);
}

void
paxos_drop_tables(PaxosUtility *u)
{
	paxos_ddl_until_done(u, drop_tables, NULL);
}

static bool
drop_trigger(PaxosUtility *u, void *arg)
{
	const DropStmt *stmt = castNode(DropStmt, u->pstmt->utilityStmt);
	PaxosDdlOp op = {.kind = PAXOS_DDL_DROP_TRIGGER};
	const PaxosEffect *effect;
	const PaxosDropped *trigger = NULL;
	Oid table;
	ListCell *lc;

	paxos_ddl_begin_statement(u, "DROP TRIGGER on a consensus table");
	effect = paxos_drop_try(u, paxos_drop_tables_to_lock(stmt));
	if (effect == NULL)
		return false;
	foreach (lc, effect->dropped)
	{
		if (((PaxosDropped *) lfirst(lc))->object.classId == TriggerRelationId)
			trigger = lfirst(lc); /* the last, because its clones go before it */
	}
	if (trigger == NULL)
		return true;
	if (trigger->place != PAXOS_PLACE_TABLE)
		paxos_effect_report_missed("the table");
	table = trigger->holder.objectId;
	paxos_object_need_table(&op, paxos_known_table_id(table));
	if (get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE)
		paxos_tree_add(&op, table, true);
	op.schema = paxos_schema_of(table);
	op.owner = GetUserNameFromId(GetUserId(), false);
	op.sql = psprintf("DROP TRIGGER %s%s ON %s", stmt->missing_ok ? "IF EXISTS " : "",
					  quote_identifier(strVal(llast(linitial_node(List, stmt->objects)))),
					  paxos_qualified_name(table));
	return paxos_effect_is_current(effect) && paxos_ddl_submit(&op);
}

void
paxos_drop_trigger(PaxosUtility *u)
{
	paxos_ddl_until_done(u, drop_trigger, NULL);
}

/* ---- objects ---- */

/* The trial would drop our own extension, and lock the log. */
static void
check_no_extension(Oid nsp)
{
	ObjectAddress extension = {ExtensionRelationId, get_extension_oid(PAXOS_EXTENSION, false), 0};
	bool is_in = false;
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(&extension))
		is_in |= ((Form_pg_depend) lfirst(lc))->refclassid == NamespaceRelationId &&
				 ((Form_pg_depend) lfirst(lc))->refobjid == nsp;
	if (is_in && PaxosOwnsSchema(nsp, GetUserId()))
		ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
						errmsg("cannot drop schema %s because extension paxos_ext is in it",
							   get_namespace_name(nsp)),
						errhint("Drop the other objects in it instead.  CREATE EXTENSION "
								"paxos_ext SCHEMA ... installs the extension in another "
								"schema.")));
}

static void
check_no_local_users(List *parts)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(parts))
	{
		const PaxosUse *use = lfirst(lc);
		int64 id;

		if (paxos_object_place(&use->user, &id) == PAXOS_PLACE_LOCAL &&
			!(paxos_temporary_gives_way(&use->user) && use->used.classId == RelationRelationId &&
			  (paxos_object_is_sequence(&use->used) ||
			   paxos_is_consensus_table(use->used.objectId))))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot drop %s with CASCADE: %s uses %s",
							getObjectDescription(linitial(parts), false),
							getObjectDescription(&use->user, false),
							getObjectDescription(&use->used, false)),
					 errdetail("That is local to this node, but the statement runs on all nodes."),
					 errhint("Drop it first, in a separate statement.")));
	}
}

/* What the trial has dropped, each before its dependents. */
typedef struct Going
{
	List *objects; /* ObjectAddress * */
	List *tables;  /* OIDs */
	List *parts;   /* PaxosDropped *, of objects and tables that remain */
} Going;

static Going
sort_dropped(const PaxosEffect *effect, const List *except)
{
	Going going = {NIL};
	ListCell *lc;

	for (int i = list_length(effect->dropped) - 1; i >= 0; i--)
	{
		PaxosDropped *dropped = list_nth(effect->dropped, i);
		const ObjectAddress *holder = &dropped->holder;

		if (dropped->place == PAXOS_PLACE_LOCAL || paxos_is_member(dropped->object.classId) ||
			paxos_has_address(except, holder->classId, holder->objectId))
			continue;
		if (memcmp(holder, &dropped->object, sizeof(ObjectAddress)) != 0)
			going.parts = lappend(going.parts, dropped);
		else if (dropped->place == PAXOS_PLACE_TABLE)
			going.tables = lappend_oid(going.tables, holder->objectId);
		else
			going.objects = lappend(going.objects, &dropped->object);
	}
	foreach (lc, going.parts)
	{
		const PaxosDropped *part = lfirst(lc);

		if (part->place == PAXOS_PLACE_TABLE
				? list_member_oid(going.tables, part->holder.objectId)
				: paxos_has_address(going.objects, part->holder.classId, part->holder.objectId))
			going.parts = foreach_delete_current (going.parts, lc);
	}
	return going;
}

static void
write_objects(PaxosDdlOp *op, const Going *going)
{
	StringInfoData sql;
	ListCell *lc;

	initStringInfo(&sql);
	foreach (lc, going->objects)
	{
		const ObjectAddress *object = lfirst(lc);

		paxos_object_need(op, paxos_object_id(object->classId, object->objectId));
		if (object->classId == DefaultAclRelationId)
			paxos_deparse_difference(&sql, paxos_deparse_properties(object), NIL);
		else
			appendStringInfo(&sql, "%sDROP %s %s", sql.len > 0 ? "; " : "",
							 paxos_object_kind(object), paxos_object_name(object));

		/* The remaining users of a cast that goes along are found only when it is gone (ddl/bindings/loadable.c). */
		if (object->classId == CastRelationId &&
			list_length(going->objects) + list_length(going->tables) > 1)
			paxos_ddl_continue_as_transaction();
	}
	foreach (lc, going->tables)
	{
		paxos_object_need_table(op, paxos_known_table_id(lfirst_oid(lc)));
		appendStringInfo(&sql, "; DROP TABLE %s", paxos_qualified_name(lfirst_oid(lc)));
	}
	op->owner = GetUserNameFromId(GetUserId(), false);
	op->sql = sql.data;
}

bool
paxos_drop_replicated(PaxosUtility *u, const PaxosEffect *effect, const List *except)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_DROP_OBJECT, .schema = ""};
	Going going = sort_dropped(effect, except);
	List *all = list_copy(except);
	ListCell *lc;

	foreach (lc, going.objects)
		all = list_concat(all, paxos_object_parts(lfirst(lc)));
	check_no_local_users(all);
	if (going.parts != NIL)
	{
		if (!paxos_cascade_drop_parts(effect, going.parts, going.tables != NIL))
			return false;

		/* The parts can have taken views along. */
		foreach (lc, going.objects)
		{
			if (getObjectIdentity(lfirst(lc), true) == NULL)
				going.objects = foreach_delete_current (going.objects, lc);
		}
		foreach (lc, going.tables)
		{
			if (paxos_table_id(lfirst_oid(lc)) == 0)
				going.tables = foreach_delete_current (going.tables, lc);
		}
		effect = palloc0(sizeof(PaxosEffect)); /* the rest is locked, and needs no comparison */
	}
	if (going.objects == NIL)
		return going.tables == NIL || send_tables(effect, going.tables, DROP_CASCADE);
	write_objects(&op, &going);
	return paxos_effect_is_current(effect) && paxos_object_send(u, &op);
}

/* Through a member, or its schema, CASCADE reaches an extension and all its users. */
static void
refuse_extensions(const PaxosEffect *effect, bool local_too)
{
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		const ObjectAddress *object = &((PaxosDropped *) lfirst(lc))->object;

		if (object->classId == ExtensionRelationId &&
			(local_too || paxos_extension_id(object->objectId) != 0))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot drop extension \"%s\" with CASCADE from another object",
								   get_extension_name(object->objectId)),
							errhint("Drop it first, in a separate statement.")));
	}
}

/* PostgreSQL records no dependency on a cast, so its users are found by dropping it in a trial of its own. */
static void
check_cast_unused(const ObjectAddress *cast)
{
	PAXOS_TRIAL();
	{
		PaxosChange *change =
			paxos_loadable_change(&(PaxosDdlOp){.kind = PAXOS_DDL_DROP_OBJECT}, cast);

		performDeletion(cast, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
		CommandCounterIncrement();
		paxos_loadable_check(change);
	}
	PAXOS_END_TRIAL();
}

/*
 * Waits for DDL of other nodes on the tables and views that the trial will lock.  The trial would wait while it holds locks
 * on objects.  The learner needs those to apply that DDL, and would abort the transaction.
 */
static void
await_ddl(const List *named)
{
	ListCell *lc;

	foreach (lc, paxos_cascade_all(named))
	{
		int64 id;
		PaxosPlace place = paxos_object_place(lfirst(lc), &id);
		Oid relid = place != PAXOS_PLACE_LOCAL ? paxos_lockable_relid(id) : InvalidOid;

		if (!OidIsValid(relid))
			continue;
		LockRelationOid(relid, AccessShareLock);
		UnlockRelationOid(relid, AccessShareLock);
	}
}

bool
paxos_drop_objects(PaxosUtility *u, const List *named)
{
	Node *stmt = u->pstmt->utilityStmt;
	ObjectType type = IsA(stmt, DropStmt) ? ((DropStmt *) stmt)->removeType : OBJECT_USER_MAPPING;
	const PaxosEffect *effect;
	List *relations = NIL;
	ListCell *lc;

	paxos_ddl_begin_statement(u, psprintf("replicated %s", CreateCommandName(stmt)));
	await_ddl(named);
	foreach (lc, named)
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId == NamespaceRelationId)
			check_no_extension(object->objectId);
		if (!paxos_ddl_lock_before_trial(object))
			return false;
	}
	effect = paxos_drop_try(u, NIL);
	foreach (lc, named)
	{
		const ObjectAddress *object = lfirst(lc);

		if (!paxos_effect_has_dropped(effect, object))
			return false; /* the name has passed to another object */
		if (object->classId == CastRelationId)
			check_cast_unused(object);

		/* These get a new owner with their relation, which the command would not notice.  So that is checked under its lock. */
		if ((type == OBJECT_POLICY || type == OBJECT_RULE || type == OBJECT_TRIGGER) &&
			!superuser())
			relations = lappend_oid(relations, paxos_object_relation(object));
	}
	refuse_extensions(effect, true);
	if (relations != NIL)
		paxos_ddl_continue_as_transaction();
	if (!paxos_drop_replicated(u, effect, NIL))
		return false;
	foreach (lc, relations)
		paxos_ddl_check_owner(lfirst_oid(lc));
	return true;
}

/* ---- local schemas ---- */

/*
 * The schema of that name, if the user owns it.  Waits for the transactions that are changing it or putting objects into it.
 * The lock that remains preserves its name and owner, and is not in the learner's way.
 */
static Oid
lock_own_schema(const char *name)
{
	for (;;)
	{
		Oid nsp = get_namespace_oid(name, true);

		if (!OidIsValid(nsp) || !PaxosOwnsSchema(nsp, GetUserId()))
			return InvalidOid;
		LockDatabaseObject(NamespaceRelationId, nsp, 0, AccessExclusiveLock);
		paxos_schema_keep_name(nsp);
		UnlockDatabaseObject(NamespaceRelationId, nsp, 0, AccessExclusiveLock);
		if (get_namespace_oid(name, true) == nsp && PaxosOwnsSchema(nsp, GetUserId()))
			return nsp;
	}
}

bool
paxos_drop_local_schemas(PaxosUtility *u, bool *ours)
{
	const DropStmt *stmt = castNode(DropStmt, u->pstmt->utilityStmt);
	const PaxosEffect *effect;
	int nest_level;
	ListCell *lc;
	ListCell *lu;

	*ours = false;
	foreach (lc, stmt->objects)
	{
		Oid nsp = lock_own_schema(strVal(lfirst(lc)));
		int64 id;

		if (!OidIsValid(nsp))
			continue;
		if (stmt->behavior == DROP_CASCADE)
			check_no_extension(nsp);
		foreach (lu, paxos_object_uses(paxos_append_address(NIL, NamespaceRelationId, nsp)))
			*ours |= paxos_object_place(&((PaxosUse *) lfirst(lu))->user, &id) != PAXOS_PLACE_LOCAL;
	}
	if (!*ours)
		return true;
	paxos_ddl_begin_statement(u, "DROP SCHEMA with replicated objects");
	effect = paxos_drop_try(u, NIL);
	refuse_extensions(effect, false);
	if (!paxos_drop_replicated(u, effect, NIL))
		return false;

	/* The rest is local.  The trial has raised the notices. */
	CommandCounterIncrement();
	nest_level = NewGUCNestLevel();
	(void) set_config_option("client_min_messages", "warning", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	ProcessUtility(u->pstmt, u->query_string, true, PROCESS_UTILITY_QUERY, u->params, u->query_env,
				   u->dest, NULL);
	AtEOXact_GUC(true, nest_level);
	return true;
}
