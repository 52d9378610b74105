/*
 * local.c
 *	  The local databases of a replicated server get no objects or privileges by accident.
 *
 * A client cannot tell such a database from the others, and would lose its tables with this server.  And whatever template1
 * has would be in the databases that are created through this node, but not in the others.  paxos.ddl = tables says that
 * one node is meant, also as a default of the database.
 *
 * What exists goes on working, so rows, temporary objects, and the parts of a table are accepted.  Objects are judged when
 * they are created, because a statement with IF NOT EXISTS may create none.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc_tables.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/settings.h"
#include "replicated/server.h"
#include "server/local.h"

/* The script of an extension can be run only for one that exists, or has been accepted. */
static bool
is_restricted(void)
{
	return paxos_server_is_whole() && MyBackendType == B_BACKEND && !creating_extension &&
		   !IsBinaryUpgrade && !PaxosIsFurther(paxos_cluster) &&
		   (paxos_ddl_scope != PAXOS_DDL_TABLES ||
			paxos_setting_record("paxos.ddl")->source <= PGC_S_DYNAMIC_DEFAULT) &&
		   paxos_cluster_named(get_database_name(MyDatabaseId)) < 0;
}

static void
refuse(const char *what)
{
	const char *name = get_database_name(MyDatabaseId);

	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot %s in database \"%s\", which is not replicated", what, name),
			 errdetail("The other nodes of this server's cluster would not have the change."),
			 strcmp(name, "template1") == 0
				 ? errhint("Create a database for that, and name it as the TEMPLATE of others.")
				 : errhint("Call paxos_add_database(%s) in database \"%s\".  To change this node "
						   "alone, run \"SET paxos.ddl = tables\".",
						   quote_literal_cstr(name), paxos_cluster_database(PAXOS_ROOT))));
}

/* The row type of a table, and the type of an array, come with something else. */
static bool
row_stands_alone(Oid class_id, HeapTuple row, TupleDesc descriptor)
{
	AttrNumber column = get_object_attnum_namespace(class_id);
	bool isnull;

	if (class_id == NamespaceRelationId)
		return !IsReservedName(NameStr(((Form_pg_namespace) GETSTRUCT(row))->nspname));
	if (class_id == RelationRelationId &&
		(((Form_pg_class) GETSTRUCT(row))->relkind == RELKIND_INDEX ||
		 ((Form_pg_class) GETSTRUCT(row))->relkind == RELKIND_PARTITIONED_INDEX))
		return false;
	if (class_id == TypeRelationId && (OidIsValid(((Form_pg_type) GETSTRUCT(row))->typrelid) ||
									   OidIsValid(((Form_pg_type) GETSTRUCT(row))->typelem)))
		return false;
	return column == InvalidAttrNumber ||
		   !isAnyTempNamespace(DatumGetObjectId(heap_getattr(row, column, descriptor, &isnull)));
}

/* Is the new object neither temporary nor a part of another?  No snapshot of a command sees it yet. */
static bool
stands_alone(Oid class_id, Oid object_id)
{
	Relation rel;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;
	bool result;

	if (class_id == AttrDefaultRelationId || class_id == ConstraintRelationId ||
		class_id == LargeObjectRelationId || class_id == PolicyRelationId ||
		class_id == RewriteRelationId || class_id == StatisticExtRelationId ||
		class_id == TriggerRelationId || IsSharedRelation(class_id) ||
		!is_objectclass_supported(class_id))
		return false;
	rel = table_open(class_id, AccessShareLock);
	ScanKeyInit(&key, get_object_attnum_oid(class_id), BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object_id));
	scan = systable_beginscan(rel, get_object_oid_index(class_id), true, SnapshotSelf, 1, &key);
	row = systable_getnext(scan);
	result = HeapTupleIsValid(row) && row_stands_alone(class_id, row, RelationGetDescr(rel));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return result;
}

void
paxos_local_database_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
							void *arg)
{
	if (access == OAT_POST_CREATE && sub_id == 0 &&
		!((ObjectAccessPostCreate *) arg)->is_internal && is_restricted() &&
		stands_alone(class_id, object_id))
		refuse("create objects");
}

static bool
changes_privileges_here(const Node *stmt)
{
	ObjectType type;

	if (!IsA(stmt, GrantStmt))
		return IsA(stmt, AlterDefaultPrivilegesStmt);
	type = ((const GrantStmt *) stmt)->objtype;
	return type != OBJECT_DATABASE && type != OBJECT_TABLESPACE && type != OBJECT_PARAMETER_ACL;
}

void
paxos_local_database_utility(PaxosUtility *u)
{
	if (changes_privileges_here(u->pstmt->utilityStmt) && is_restricted())
		refuse("change privileges");
	paxos_utility_pass(u);
}
