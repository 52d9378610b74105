/*
 * cascade.c
 *	  DROP ... CASCADE of an object that parts of consensus tables or of other objects use.
 *
 * The command that drops a function or type changes no table or object that remains.  So each part that depends on the
 * object is dropped first, by the statement that its owner would use, and all of them take effect in one
 * transaction (ddl/origin/transaction.c).
 *
 * As in PostgreSQL, this needs no privilege on the tables.  The statements run as their owners, but under none of the
 * session's settings, and in a security-restricted operation.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/trial.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/cascade.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "tables/cascade.h"
#include "tables/object.h"
#include "tables/table.h"

static bool
is_inherited(const ObjectAddress *part)
{
	HeapTuple tuple;
	bool inherited = false;
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(part))
		inherited |= ((Form_pg_depend) lfirst(lc))->deptype == DEPENDENCY_PARTITION_PRI;
	if (part->classId == ConstraintRelationId)
	{
		tuple = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(part->objectId));
		inherited |= tuple != NULL && ((Form_pg_constraint) GETSTRUCT(tuple))->coninhcount > 0;
	}
	else if (part->objectSubId != 0)
	{
		tuple = SearchSysCacheCopyAttNum(part->objectId, (AttrNumber) part->objectSubId);
		inherited |= tuple != NULL && ((Form_pg_attribute) GETSTRUCT(tuple))->attinhcount > 0;
	}
	return inherited;
}

static const char *
column_name(const ObjectAddress *column)
{
	return quote_identifier(get_attname(column->objectId, (AttrNumber) column->objectSubId, false));
}

static char *
drop_statement(const ObjectAddress *part, const ObjectAddress *holder)
{
	bool of_type = holder->classId == TypeRelationId;
	char *alter = psprintf("ALTER %s %s", of_type ? paxos_object_kind(holder) : "TABLE",
						   paxos_object_name(holder));

	if (part->classId == AttrDefaultRelationId)
	{
		ObjectAddress column = GetAttrDefaultColumnAddress(part->objectId);

		return psprintf("ALTER TABLE ONLY %s ALTER COLUMN %s DROP DEFAULT",
						paxos_object_name(holder), column_name(&column));
	}
	if (part->classId == ConstraintRelationId)
		return psprintf("%s DROP CONSTRAINT %s CASCADE", alter,
						quote_identifier(get_constraint_name(part->objectId)));
	if (part->objectSubId != 0)
		return psprintf("%s DROP %s %s CASCADE", alter, of_type ? "ATTRIBUTE" : "COLUMN",
						column_name(part));
	return psprintf("DROP %s %s CASCADE", getObjectTypeDescription(part, false),
					paxos_object_name(part));
}

/*
 * The statements find the parts by name, so nobody else may change their holders from here on.  Views are locked before
 * tables, as in a query, unless the members are still going to try their DROP (ddl/apply/object.c).
 */
static bool
reserve(const PaxosEffect *effect, bool drops_tables)
{
	char *owner = GetUserNameFromId(GetUserId(), false);
	PaxosDdlOp objects = {.kind = drops_tables ? PAXOS_DDL_DROP_OBJECT : PAXOS_DDL_NOTE_OBJECT,
						  .schema = "",
						  .owner = owner,
						  .sql = ""};
	PaxosDdlOp tables = {.kind = PAXOS_DDL_ALTER,
						 .schema = "",
						 .owner = owner,
						 .sql = "ALTER TABLE t DISABLE ROW LEVEL SECURITY"}; /* for the lock mode */
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);

		if (dropped->place == PAXOS_PLACE_TABLE)
			paxos_object_need_table(&tables, dropped->id);
		else if (dropped->place == PAXOS_PLACE_OBJECT)
			paxos_object_need(&objects, dropped->id);
	}
	paxos_ddl_continue_as_transaction();
	if (!paxos_ddl_reserve(&objects) || !paxos_ddl_reserve(&tables))
		return false;

	/* Every command about an object needs this lock, whether or not there are cluster-wide ones. */
	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);

		if (dropped->place == PAXOS_PLACE_OBJECT)
			LockDatabaseObject(dropped->holder.classId, dropped->holder.objectId, 0,
							   AccessExclusiveLock);
	}
	return paxos_effect_is_current(effect);
}

static bool
exists(const ObjectAddress *part)
{
	return part->objectSubId != 0
			   ? SearchSysCacheCopyAttNum(part->objectId, (AttrNumber) part->objectSubId) != NULL
			   : paxos_dependencies_of(part) != NIL;
}

static void
drop_part(const PaxosDropped *part)
{
	Oid role = paxos_object_owner(&part->holder);
	int nest_level;

	paxos_schema_keep_name(paxos_object_schema(&part->holder));
	nest_level = paxos_deparse_begin();
	(void) set_config_option("client_min_messages", "warning", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	if (part->place == PAXOS_PLACE_TABLE && superuser() &&
		!paxos_tree_has_owner(part->holder.objectId, role))
		role = GetUserId();
	paxos_ddl_run_as(role, SECURITY_RESTRICTED_OPERATION, paxos_ddl_run_unseen,
					 drop_statement(&part->object, &part->holder));
	AtEOXact_GUC(true, nest_level);
	CommandCounterIncrement();
}

/* A part takes its dependents along.  An inherited one goes with that of the parent. */
bool
paxos_cascade_drop_parts(const PaxosEffect *effect, List *parts, bool drops_tables)
{
	if (!reserve(effect, drops_tables))
		return false;
	while (parts != NIL)
	{
		int before = list_length(parts);
		ListCell *lc;

		foreach (lc, parts)
		{
			const PaxosDropped *part = lfirst(lc);

			if (exists(&part->object) && is_inherited(&part->object))
				continue;
			if (exists(&part->object))
				drop_part(part);
			parts = foreach_delete_current (parts, lc);
		}
		if (list_length(parts) == before)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot drop %s with CASCADE",
								   getObjectDescription(&((PaxosDropped *) linitial(parts))->object,
														false)),
							errdetail("It is inherited from another table."),
							errhint("Drop it first, in a separate statement.")));
	}
	return true;
}
