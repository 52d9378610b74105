/*
 * altered_built_in.c
 *	  No replicated definition relies on a change of a built-in object.
 *
 * Such a change stays on its node (base/built_in.c).  On the others, and on any that joins, the text of the definition would
 * fail or mean something else.  So whichever comes second is rejected: the definition, or the change.  It does not help that
 * the other members have made the same change.  Their own changes are asked for where they would silently store other values.
 *
 * Volatility counts only where it decides what PostgreSQL accepts, or which nodes evaluate an expression.
 *
 * PostgreSQL records no dependencies on most built-in objects, so the stored trees are searched.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_config_map.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "base/built_in.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "ddl/bindings/altered_built_in.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/object_use.h"
#include "tables/cascade.h"
#include "tables/object.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

void (*paxos_ask_for_built_ins)(const List *objects) = NULL;

/* ---- what a part uses ---- */

static void
note(List **used, Oid class_id, Oid object_id)
{
	if (OidIsValid(object_id) && object_id < FirstNormalObjectId &&
		!paxos_has_address(*used, class_id, object_id))
		*used = paxos_append_address(*used, class_id, object_id);
}

/* An array is written with the name of its element. */
static void
note_type(List **used, Oid type)
{
	Oid element = get_element_type(type);

	note(used, TypeRelationId, OidIsValid(element) ? element : type);
}

static void
note_dictionaries(List **used, Oid configuration)
{
	ListCell *lc;

	foreach (lc, paxos_scan_oid(TSConfigMapRelationId, TSConfigMapIndexId,
								Anum_pg_ts_config_map_mapcfg, configuration))
		note(used, TSDictionaryRelationId, ((Form_pg_ts_config_map) lfirst_form(lc))->mapdict);
}

static void
note_constant(List **used, const Const *constant)
{
	note_type(used, constant->consttype);
	if (constant->constisnull)
		return;
	if (constant->consttype == REGDICTIONARYOID)
		note(used, TSDictionaryRelationId, DatumGetObjectId(constant->constvalue));
	if (constant->consttype == REGCONFIGOID)
	{
		note(used, TSConfigRelationId, DatumGetObjectId(constant->constvalue));
		note_dictionaries(used, DatumGetObjectId(constant->constvalue));
	}
}

static bool
note_function(Oid function, void *used)
{
	note(used, ProcedureRelationId, function);
	return false;
}

static bool
note_tree(Node *node, void *used)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, note_tree, used, 0);
	(void) check_functions_in_node(node, note_function, used);
	if (IsA(node, Const))
		note_constant(used, (Const *) node);
	else if (IsA(node, OpExpr))
		note(used, OperatorRelationId, ((OpExpr *) node)->opno);
	else if (IsA(node, ScalarArrayOpExpr))
		note(used, OperatorRelationId, ((ScalarArrayOpExpr *) node)->opno);
	else if (IsA(node, CollateExpr))
		note(used, CollationRelationId, ((CollateExpr *) node)->collOid);
	else if (paxos_cast_operand(node) != NULL || IsA(node, ArrayCoerceExpr))
		note_type(used, exprType(node));
	return expression_tree_walker(node, note_tree, used);
}

static void
note_columns(List **used, Oid relid)
{
	HeapTuple row;

	for (AttrNumber i = 1;
		 (row = SearchSysCacheCopy2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(i))) != NULL;
		 i++)
	{
		const FormData_pg_attribute *column = (Form_pg_attribute) GETSTRUCT(row);

		note_type(used, column->atttypid);
		note(used, CollationRelationId, column->attcollation);
		note(used, OperatorClassRelationId, get_index_column_opclass(relid, i));
	}
}

static void
note_signature(List **used, Oid function)
{
	Oid *types;
	int n;

	note_type(used, get_func_signature(function, &types, &n));
	for (int i = 0; i < n; i++)
		note_type(used, types[i]);
}

static void
note_trigger_function(List **used, Oid trigger)
{
	ListCell *lc;

	foreach (lc, paxos_scan_oid(TriggerRelationId, TriggerOidIndexId, Anum_pg_trigger_oid, trigger))
	{
		const FormData_pg_trigger *form = lfirst_form(lc);

		if (!form->tgisinternal)
			note(used, ProcedureRelationId, form->tgfoid);
	}
}

static List *
built_ins_of(const ObjectAddress *part)
{
	List *used = NIL;

	(void) note_tree((Node *) paxos_stored_trees(part), &used);
	if (part->classId == RelationRelationId)
		note_columns(&used, part->objectId);
	else if (part->classId == ProcedureRelationId)
		note_signature(&used, part->objectId);
	else if (part->classId == TypeRelationId && get_typtype(part->objectId) == TYPTYPE_DOMAIN)
		note_type(&used, getBaseType(part->objectId));
	else if (part->classId == TriggerRelationId)
		note_trigger_function(&used, part->objectId);
	else if (part->classId == TSConfigRelationId)
		note_dictionaries(&used, part->objectId);
	return used;
}

/* ---- what it relies on ---- */

static bool
minds_volatility(const ObjectAddress *part)
{
	return part->classId == RelationRelationId || part->classId == ConstraintRelationId ||
		   part->classId == AttrDefaultRelationId || part->classId == TypeRelationId ||
		   part->classId == StatisticExtRelationId;
}

static bool
is_altered(const ObjectAddress *built_in, bool with_volatility)
{
	return paxos_built_in_is_redefined(built_in->classId, built_in->objectId) ||
		   (with_volatility && built_in->classId == ProcedureRelationId &&
			func_volatile(built_in->objectId) != paxos_original_volatility(built_in->objectId));
}

static bool
relies_on_change(const ObjectAddress *part, const ObjectAddress *built_in)
{
	return is_altered(built_in, minds_volatility(part));
}

static int
errhint_remedy(const ObjectAddress *built_in)
{
	if (built_in->classId == TSConfigRelationId || built_in->classId == TSDictionaryRelationId)
		return errhint("Create a text search configuration or dictionary of your own instead.");
	if (built_in->classId == ProcedureRelationId)
		return errhint("Leave the built-in function as it was, and call it from a function of "
					   "your own that has the properties you need.");
	return errhint("Leave the built-in object as it was.");
}

/* Has this transaction written it?  The mappings of a configuration are in rows of their own. */
static bool
is_new(const ObjectAddress *part)
{
	Oid index = part->classId == AttrDefaultRelationId ? AttrDefaultOidIndexId
													   : get_object_oid_index(part->classId);
	List *rows = paxos_scan_oid(part->classId, index, 1, part->objectId);

	return part->classId == TSConfigRelationId ||
		   (rows != NIL && TransactionIdIsCurrentTransactionId(
							   HeapTupleHeaderGetXmin(((HeapTuple) linitial(rows))->t_data)));
}

/* Each node computes the entries of an index, the partition of a row, and on the fast path its generated columns. */
static bool
decides_what_is_stored(const ObjectAddress *part)
{
	return part->classId == RelationRelationId ? paxos_has_stored_trees(part)
											   : paxos_is_generation_expression(part);
}

void
paxos_require_original_built_ins(const ObjectAddress *part, bool only_if_new)
{
	List *used = built_ins_of(part);
	ListCell *lc;

	if (used == NIL || (only_if_new && !is_new(part)))
		return;
	foreach (lc, used)
	{
		const ObjectAddress *built_in = lfirst(lc);

		if (relies_on_change(part, built_in))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("%s cannot be part of a replicated definition",
								   getObjectDescription(built_in, false)),
							errdetail("It is built in, and has been changed on this node."),
							errhint_remedy(built_in)));
	}
}

void
paxos_require_original_elsewhere(const ObjectAddress *part)
{
	List *used = decides_what_is_stored(part) && is_new(part) ? built_ins_of(part) : NIL;

	if (used != NIL)
		paxos_ask_for_built_ins(used);
}

bool
paxos_uses_altered_built_in(Node *expr)
{
	List *used = NIL;
	ListCell *lc;

	(void) note_tree(expr, &used);
	foreach (lc, used)
	{
		if (is_altered(lfirst(lc), true))
			return true;
	}
	return false;
}

static List *
replicated_parts(void)
{
	List *parts = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_created(RelationRelationId, NULL))
	{
		Oid relid = ((Form_pg_class) lfirst_form(lc))->oid;

		if (paxos_is_consensus_table(relid))
			parts = list_concat(parts, paxos_table_parts(relid));
	}
	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered))
			parts = list_concat(parts, paxos_object_parts(&object));
	}
	return parts;
}

void
paxos_require_change_unused(const ObjectAddress *built_in)
{
	ListCell *lc;

	foreach (lc, replicated_parts())
	{
		const ObjectAddress *part = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		if (relies_on_change(part, built_in) &&
			paxos_has_address(built_ins_of(part), built_in->classId, built_in->objectId))
			ereport(ERROR,
					(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					 errmsg("cannot change %s on one node", getObjectDescription(built_in, false)),
					 errdetail("Replicated %s uses it.", getObjectDescription(part, false)),
					 errhint_remedy(built_in)));
	}
}
