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
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "ddl/catalog/cascade.h"
#include "ddl/catalog/matview.h"
#include "ddl/catalog/object.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/cascade.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/trial/trial.h"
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

/* The statement finds the part by name, so nobody else may change the table once the dependency has been seen. */
static bool
reserve_table(int64 table_id)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_ALTER};

	op.schema = paxos_schema_of(paxos_table_relid(table_id));
	op.owner = GetUserNameFromId(GetUserId(), false);
	op.sql = "ALTER TABLE t DISABLE ROW LEVEL SECURITY"; /* for the lock mode */
	paxos_object_need_table(&op, table_id);
	return paxos_ddl_reserve(&op);
}

/* Nor a type or view.  Every command about it needs the local lock, whether or not there are cluster-wide ones. */
static bool
reserve_object(const ObjectAddress *object, int64 id)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_ALTER_OBJECT, .schema = "", .sql = ""};

	op.owner = GetUserNameFromId(GetUserId(), false);
	paxos_object_need(&op, id);
	paxos_ddl_continue_as_transaction();
	if (!paxos_ddl_reserve(&op))
		return false;
	LockDatabaseObject(object->classId, object->objectId, 0, AccessExclusiveLock);
	return true;
}

static bool
still_exists(const PaxosUse *use)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(&use->user))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->objsubid == use->user.objectSubId && d->refclassid == use->used.classId &&
			d->refobjid == use->used.objectId)
			return true;
	}
	return false;
}

bool
paxos_cascade_drop_part(const PaxosUse *use)
{
	ObjectAddress whole = paxos_cascade_whole(&use->user);
	ObjectAddress holder = {RelationRelationId, InvalidOid, 0};
	int64 id;
	PaxosPlace place = paxos_object_place(&whole, &id);
	int64 altered;
	Oid role;
	int nest_level;

	if (place == PAXOS_PLACE_TABLE)
		holder.objectId = paxos_table_relid(id);
	else if (place == PAXOS_PLACE_LOCAL || !paxos_object_of_id(id, &holder, &altered))
		paxos_object_is_gone();
	if (whole.classId == RelationRelationId && paxos_is_matview(whole.objectId))
		whole.objectSubId = 0;
	if (is_inherited(&whole))
		return false;

	paxos_ddl_try_drop();
	if (!(place == PAXOS_PLACE_TABLE ? reserve_table(id) : reserve_object(&holder, id)) ||
		!still_exists(use))
	{
		CHECK_FOR_INTERRUPTS();
		AcceptInvalidationMessages();
		return true;
	}
	paxos_schema_keep_name(paxos_object_schema(&holder));
	nest_level = paxos_deparse_begin();
	(void) set_config_option("client_min_messages", "warning", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	role = paxos_object_owner(&holder);
	if (place == PAXOS_PLACE_TABLE && superuser() && !paxos_tree_has_owner(holder.objectId, role))
		role = GetUserId();
	paxos_ddl_run_as(role, SECURITY_RESTRICTED_OPERATION, paxos_ddl_run_unseen,
					 drop_statement(&whole, &holder));
	AtEOXact_GUC(true, nest_level);
	CommandCounterIncrement();
	return true;
}
