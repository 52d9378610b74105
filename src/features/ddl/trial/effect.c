/*
 * effect.c
 *	  What a statement has created, altered and dropped.
 *
 * The object access hook reports that while a trial runs, so nothing has to be inferred from the statement.  It is
 * not called for comments, for privileges, and for some flags of tables.
 *
 * State: the effect of the statement that is being tried.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "nodes/nodeFuncs.h"
#include "storage/ipc.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "base/utility.h"
#include "ddl/apply/derived_key.h"
#include "ddl/catalog/object_use.h"
#include "ddl/trial/effect.h"
#include "tables/cascade.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

static PaxosEffect *recording = NULL;

static void
find_holder(PaxosDropped *dropped)
{
	ObjectAddress whole = paxos_cascade_whole(&dropped->object);

	if (memcmp(&whole, &dropped->object, sizeof(whole)) != 0)
		return;
	dropped->place = paxos_object_place(&whole, &dropped->id);
	if (dropped->place == PAXOS_PLACE_TABLE)
	{
		ObjectAddressSet(dropped->holder, RelationRelationId, paxos_table_relid(dropped->id));
		dropped->altered = paxos_table_altered(dropped->id);
	}
	else if (dropped->place == PAXOS_PLACE_OBJECT)
		(void) paxos_object_of_id(dropped->id, &dropped->holder, &dropped->altered);
}

/*
 * PostgreSQL locks the table of a trigger that it drops, and all leases would wait for paxos.session.  So a trigger of a
 * foreign key to it is first moved to the referencing table.
 */
static void
spare_session_table(Oid trigger)
{
	Relation catalog = table_open(TriggerRelationId, RowExclusiveLock);
	HeapTuple row = get_catalog_object_by_oid(catalog, Anum_pg_trigger_oid, trigger);
	Form_pg_trigger form = row != NULL ? (Form_pg_trigger) GETSTRUCT(row) : NULL;

	if (form != NULL && OidIsValid(form->tgconstrrelid) &&
		paxos_table_id(form->tgrelid) == PAXOS_SESSION_TABLE_ID)
	{
		form->tgrelid = form->tgconstrrelid;
		CatalogTupleUpdate(catalog, &row->t_self, row);
		CommandCounterIncrement();
	}
	table_close(catalog, RowExclusiveLock);
}

static void
add_operator(List **schemas, Oid opno)
{
	*schemas =
		lappend_oid(*schemas, paxos_object_schema(&(ObjectAddress){OperatorRelationId, opno, 0}));
}

static bool
add_calls(Node *node, void *context)
{
	List **schemas = context;
	ListCell *lc;

	if (node == NULL)
		return false;
	if (IsA(node, FuncExpr) && paxos_cast_operand(node) == NULL)
		*schemas = lappend_oid(*schemas, get_func_namespace(((FuncExpr *) node)->funcid));
	else if (IsA(node, OpExpr) || IsA(node, DistinctExpr) || IsA(node, NullIfExpr))
		add_operator(schemas, ((OpExpr *) node)->opno);
	else if (IsA(node, ScalarArrayOpExpr))
		add_operator(schemas, ((ScalarArrayOpExpr *) node)->opno);
	foreach (lc, IsA(node, RowCompareExpr) ? ((RowCompareExpr *) node)->opnos : NIL)
		add_operator(schemas, lfirst_oid(lc));
	return expression_tree_walker(node, add_calls, context);
}

static void
add_exclusion_operators(List **schemas, Oid index)
{
	HeapTuple row = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(get_index_constraint(index)));
	bool isnull = true;
	Datum stored =
		row != NULL ? SysCacheGetAttr(CONSTROID, row, Anum_pg_constraint_conexclop, &isnull) : 0;
	ArrayType *operators = isnull ? NULL : DatumGetArrayTypeP(stored);

	for (int i = 0; operators != NULL && i < ARR_DIMS(operators)[0]; i++)
		add_operator(schemas, ((Oid *) ARR_DATA_PTR(operators))[i]);
}

/* The schema of each function and operator that its text names, in order.  Built-in ones at the end are left out. */
static List *
schemas_of_calls(const ObjectAddress *part)
{
	List *schemas = NIL;

	(void) add_calls((Node *) paxos_stored_trees(part), &schemas);
	if (part->classId == RelationRelationId)
		add_exclusion_operators(&schemas, part->objectId);
	while (schemas != NIL && llast_oid(schemas) == PG_CATALOG_NAMESPACE)
		schemas = list_delete_last(schemas);
	return schemas;
}

static bool
can_be_rebuilt(const ObjectAddress *object)
{
	return object->classId == ConstraintRelationId || object->classId == StatisticExtRelationId ||
		   (object->classId == RelationRelationId &&
			OidIsValid(IndexGetRelation(object->objectId, true)));
}

/* The hook is called before the catalog rows are deleted. */
static PaxosDropped *
describe_dropped(const ObjectAddress *object, const ObjectAccessDrop *drop)
{
	PaxosDropped *dropped = palloc(sizeof(PaxosDropped));
	HeapTuple constraint = object->classId == ConstraintRelationId
							   ? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(object->objectId))
							   : NULL;

	*dropped = (PaxosDropped){*object, (drop->dropflags & PERFORM_DELETION_INTERNAL) != 0};
	if (constraint != NULL)
	{
		dropped->table = ((Form_pg_constraint) GETSTRUCT(constraint))->conrelid;
		dropped->name = NameStr(((Form_pg_constraint) GETSTRUCT(constraint))->conname);
	}
	else if (object->classId == RelationRelationId)
	{
		dropped->table = IndexGetRelation(object->objectId, true);
		dropped->name = get_rel_name(object->objectId);
	}
	if (dropped->is_internal && can_be_rebuilt(object))
	{
		dropped->identity = getObjectIdentity(object, true);
		dropped->schemas = schemas_of_calls(object);
	}
	find_holder(dropped);
	if (object->classId == TriggerRelationId)
		spare_session_table(object->objectId);
	return dropped;
}

void
paxos_effect_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	MemoryContext caller;
	ObjectAddress *object;

	if (recording == NULL || proc_exit_inprogress)
		return;
	caller = MemoryContextSwitchTo(recording->context);
	object = palloc(sizeof(ObjectAddress));
	ObjectAddressSubSet(*object, class_id, object_id, sub_id);
	if (access == OAT_DROP)
		recording->dropped = lappend(recording->dropped, describe_dropped(object, arg));
	else if (access == OAT_POST_CREATE)
		recording->created = lappend(recording->created, object);
	else
		recording->altered = lappend(recording->altered, object);
	MemoryContextSwitchTo(caller);
}

static void
execute(void *u)
{
	paxos_utility_next(u);
}

PaxosEffect *
paxos_effect_of(PaxosUtility *u)
{
	PaxosEffect *outer = recording;
	PaxosEffect *effect = palloc0(sizeof(PaxosEffect));

	effect->context = CurrentMemoryContext;
	recording = effect;
	PG_TRY();
	{
		paxos_run_past_derived_keys(u->pstmt->utilityStmt, execute, u);
	}
	PG_FINALLY();
	{
		recording = outer;
	}
	PG_END_TRY();
	CommandCounterIncrement();
	return effect;
}

bool
paxos_effect_created(const PaxosEffect *effect, Oid class_id, Oid object_id, int column)
{
	ListCell *lc;

	foreach (lc, effect->created)
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->objectId == object_id && object->classId == class_id &&
			object->objectSubId == column)
			return true;
	}
	return false;
}

bool
paxos_effect_has_dropped(const PaxosEffect *effect, const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		if (memcmp(&((PaxosDropped *) lfirst(lc))->object, object, sizeof(ObjectAddress)) == 0)
			return true;
	}
	return false;
}

bool
paxos_effect_is_current(const PaxosEffect *effect)
{
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);
		ObjectAddress object;
		int64 altered;

		if (dropped->place == PAXOS_PLACE_TABLE &&
			(paxos_table_relid(dropped->id) != dropped->holder.objectId ||
			 paxos_table_altered(dropped->id) != dropped->altered))
			return false;
		if (dropped->place == PAXOS_PLACE_OBJECT &&
			(!paxos_object_of_id(dropped->id, &object, &altered) || altered != dropped->altered))
			return false;
	}
	return true;
}

const PaxosDropped *
paxos_effect_dropped(const PaxosEffect *effect, Oid table, const char *name)
{
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);

		if (dropped->table == table && strcmp(dropped->name, name) == 0)
			return dropped;
	}
	return NULL;
}

bool
paxos_effect_rebuilt(const PaxosEffect *effect, Oid table, const char *name)
{
	const PaxosDropped *dropped = paxos_effect_dropped(effect, table, name);

	return dropped != NULL && dropped->is_internal;
}

List *
paxos_effect_rebound(const PaxosEffect *effect)
{
	List *rebound = NIL;
	ListCell *lc;
	ListCell *ld;

	foreach (lc, effect->dropped != NIL ? effect->created : NIL)
	{
		ObjectAddress *part = lfirst(lc);
		char *identity = can_be_rebuilt(part) ? getObjectIdentity(part, true) : NULL;

		foreach (ld, identity != NULL ? effect->dropped : NIL)
		{
			const PaxosDropped *former = lfirst(ld);

			if (former->object.classId == part->classId && former->identity != NULL &&
				strcmp(former->identity, identity) == 0 &&
				!equal(former->schemas, schemas_of_calls(part)))
				rebound = list_append_unique_ptr(rebound, part);
		}
	}
	return rebound;
}

void
paxos_effect_report_missed(const char *name)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("the name of %s has passed to another object concurrently", name),
					errhint("The statement might succeed if retried.")));
}
