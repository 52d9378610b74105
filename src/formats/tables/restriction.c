/*
 * restriction.c
 *	  What a table has that keeps keyed operations, or the extension, away from it.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_index.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/settings.h"
#include "gate/index_code.h"
#include "tables/origin_only.h"
#include "tables/restriction.h"
#include "tables/table.h"
#include "values/exact_text.h"

/* The consensus table that a policy is of, if it is one. */
Oid
paxos_policy_table(Oid policy)
{
	HeapTuple row = paxos_object_row(PolicyRelationId, policy);

	return row != NULL ? paxos_consensus_owner(((Form_pg_policy) GETSTRUCT(row))->polrelid)
					   : InvalidOid;
}

/* ------------------------------------------------------------------
 * Which tables are changed by write sets alone
 * ------------------------------------------------------------------
 */

static bool
has_exclusion(Relation rel)
{
	List *indexes = RelationGetIndexList(rel);
	bool result = false;
	ListCell *lc;

	foreach (lc, indexes)
	{
		HeapTuple tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(lfirst_oid(lc)));

		if (!HeapTupleIsValid(tuple))
			continue;
		result = result || ((Form_pg_index) GETSTRUCT(tuple))->indisexclusion;
		ReleaseSysCache(tuple);
	}
	list_free(indexes);
	return result;
}

/* It has to run in the user's session, or to run there first. */
static bool
has_users_code(Relation rel)
{
	return paxos_has_origin_only_code(rel) || paxos_rows_need_code(RelationGetRelid(rel), false);
}

bool
paxos_needs_origin(Relation rel)
{
	return paxos_has_origin_only(rel) || paxos_rows_need_code(RelationGetRelid(rel), true);
}

bool
paxos_fast_path_loses_values(Relation rel, bool only_generated)
{
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(rel), i);

		if ((!only_generated || att->attgenerated) && paxos_needs_exact_text(att->atttypid))
			return true;
	}
	return PaxosHasVirtualColumns(RelationGetDescr(rel));
}

/*
 * Our own triggers are internal and belong to no constraint; those of a deferrable one do.
 * Of a row that an exclusion constraint forbids and a unique key too, the learners might
 * answer the one here and the other there, as their indexes were made.
 */
bool
paxos_only_by_writeset(Relation rel)
{
	TriggerDesc *triggers = rel->trigdesc;

	if (rel->rd_rel->relrowsecurity || rel->rd_rules != NULL)
		return true;
	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		const Trigger *t = &triggers->triggers[i];

		if (!t->tgisinternal || OidIsValid(t->tgconstraint))
			return true;
	}
	return has_exclusion(rel) || has_users_code(rel);
}

/* The columns at the other end of a foreign key. */
static Bitmapset *
add_referred_by(Bitmapset *columns, Oid constraint)
{
	HeapTuple tuple = SearchSysCache1(CONSTROID, ObjectIdGetDatum(constraint));
	ArrayType *keys;
	const int16 *attnums;
	bool isnull;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for constraint %u", constraint);
	keys =
		DatumGetArrayTypeP(SysCacheGetAttr(CONSTROID, tuple, Anum_pg_constraint_confkey, &isnull));
	attnums = (const int16 *) ARR_DATA_PTR(keys);
	for (int i = 0; i < ARR_DIMS(keys)[0]; i++)
		columns = bms_add_member(columns, attnums[i]);
	ReleaseSysCache(tuple);
	return columns;
}

/*
 * PostgreSQL gives a parent triggers for DELETE, and for UPDATE where a value changes that is
 * referred to; what fires none of them needs nobody to carry it out but the learners.  A generated
 * column that is referred to may change with any other, so its table counts as having triggers.
 */
Bitmapset *
paxos_referred_columns(Relation rel)
{
	TriggerDesc *triggers = rel->trigdesc;
	Bitmapset *columns = NULL;
	int attnum = -1;

	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		const Trigger *t = &triggers->triggers[i];

		if (t->tgisinternal && !OidIsValid(t->tgconstraint))
			continue;
		if (!t->tgisinternal || RI_FKey_trigger_type(t->tgfoid) != RI_TRIGGER_PK)
			return NULL;
		columns = add_referred_by(columns, t->tgconstraint);
	}
	while ((attnum = bms_next_member(columns, attnum)) >= 0)
	{
		if (TupleDescAttr(RelationGetDescr(rel), attnum - 1)->attgenerated != '\0')
			return NULL;
	}
	if (columns == NULL || rel->rd_rel->relrowsecurity || has_exclusion(rel) ||
		rel->rd_rules != NULL || has_users_code(rel))
		return NULL;
	return columns;
}

void
paxos_refuse_kept_table(Oid relid)
{
	int64 id = paxos_table_id(relid);

	if (allowSystemTableMods || !PaxosTableIsKept(id))
		return;
	ereport(
		ERROR,
		(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
		 errmsg("table \"%s.%s\" is written by paxos_ext only", PAXOS_SCHEMA, get_rel_name(relid)),
		 id == PAXOS_KV_VERSION_TABLE_ID
			 ? errhint("Write paxos.kv or paxos.kv_versions.")
			 : errhint("Use paxos_session_open(), paxos_lock() and related functions.")));
}

Form_pg_trigger
paxos_trigger_form(Oid trigger)
{
	HeapTuple row = paxos_object_row(TriggerRelationId, trigger);

	if (row == NULL)
		elog(ERROR, "trigger %u vanished", trigger);
	return (Form_pg_trigger) GETSTRUCT(row);
}
