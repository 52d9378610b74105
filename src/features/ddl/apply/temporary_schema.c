/*
 * temporary_schema.c
 *	  Temporary objects that keep the learner from applying a slot or a snapshot.
 *
 * A session can create one after other nodes have accepted a statement, or while its node is behind.  Views and defaults give
 * way (ddl/apply/temporary.c).  Anything else makes the statement fail here, and only its session can drop it safely.
 *
 * Any kind of object can be in the way, so the error is asked: it describes such an object with the name of its schema.  The
 * exception is PostgreSQL's errors about the tables that hold a type's values.  These are found among the dependents of what the
 * command changes.
 *
 * State: what the learner's last DDL command changes.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/address_list.h"
#include "ddl/apply/temporary_schema.h"
#include "tables/cascade.h"
#include "tables/object.h"
#include "tables/table.h"

#define PREFIX "pg_temp_"

static struct
{
	px_slot slot;
	int n_tables;
	int n_objects;
	int64 *ids; /* of the tables, then of the objects */
} changed;

/* A command also lists the objects that it only needs. */
static int
count_changed_objects(const PaxosDdlOp *op)
{
	if (op->kind == PAXOS_DDL_ALTER_OBJECT)
		return Min(op->n_objects, 1);
	return op->kind == PAXOS_DDL_DROP_OBJECT || op->kind == PAXOS_DDL_EXTENSION ? op->n_objects : 0;
}

void
paxos_temporary_note_command(const PaxosDdlOp *op, px_slot slot)
{
	int n_objects = count_changed_objects(op);
	int64 *ids = MemoryContextAlloc(TopMemoryContext, sizeof(int64) * (op->n_tables + n_objects));

	for (int i = 0; i < op->n_tables + n_objects; i++)
		ids[i] = i < op->n_tables ? op->table_ids[i] : op->object_ids[i - op->n_tables];
	if (changed.ids != NULL)
		pfree(changed.ids);
	changed.slot = slot;
	changed.n_tables = op->n_tables;
	changed.n_objects = n_objects;
	changed.ids = ids;
}

static List *
add_named(List *schemas, const char *text)
{
	for (const char *at = text; at != NULL && (at = strstr(at, PREFIX)) != NULL; at++)
	{
		Size length = strlen(PREFIX) + strspn(at + strlen(PREFIX), "0123456789");
		Oid schema = get_namespace_oid(pnstrdup(at, length), true);

		if (OidIsValid(schema) && at[length] == '.')
			schemas = list_append_unique_oid(schemas, schema);
	}
	return schemas;
}

static List *
changed_objects(void)
{
	List *objects = NIL;

	for (int i = 0; i < changed.n_tables + changed.n_objects; i++)
	{
		ObjectAddress object = {RelationRelationId, InvalidOid, 0};
		int64 altered;

		if (i < changed.n_tables)
			object.objectId = paxos_table_relid(changed.ids[i]);
		else if (!paxos_object_of_id(changed.ids[i], &object, &altered))
			continue;
		if (OidIsValid(object.objectId) && object.classId != NamespaceRelationId)
			objects = paxos_append_address(objects, object.classId, object.objectId);
	}
	return objects;
}

static List *
add_dependent_tables(List *schemas)
{
	ListCell *lc;

	foreach (lc, paxos_cascade_all(changed_objects()))
	{
		const ObjectAddress *user = lfirst(lc);

		if (user->classId == RelationRelationId && paxos_is_temporary_relation(user->objectId) &&
			!paxos_is_temporary_view(user->objectId))
			schemas = list_append_unique_oid(schemas, get_rel_namespace(user->objectId));
	}
	return schemas;
}

List *
paxos_temporary_schemas_behind(const ErrorData *error, px_slot slot)
{
	List *schemas = add_named(add_named(NIL, error->message),
							  error->detail_log != NULL ? error->detail_log : error->detail);

	if (slot != 0 && slot == changed.slot &&
		(error->sqlerrcode == ERRCODE_FEATURE_NOT_SUPPORTED ||
		 error->sqlerrcode == ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST))
		schemas = add_dependent_tables(schemas);
	return schemas;
}

static int
session_of(Oid schema)
{
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const volatile PGPROC *proc = &ProcGlobal->allProcs[i];
		int pid = proc->pid;

		if (pid != 0 && pid != MyProcPid && proc->databaseId == MyDatabaseId &&
			proc->tempNamespaceId == schema)
			return pid;
	}
	return 0;
}

/*
 * A crash leaves objects without a session, of which autovacuum drops only the tables.  A session that takes the schema over
 * empties it under the same lock, and claims it before it releases that.
 */
int
paxos_temporary_schema_empty(Oid schema)
{
	int pid = session_of(schema);

	if (pid != 0)
		return pid;
	LockDatabaseObject(NamespaceRelationId, schema, 0, AccessExclusiveLock);
	pid = session_of(schema);
	if (pid != 0)
		return pid;
	ereport(LOG, (errmsg("paxos learner: dropping the orphaned objects of schema \"%s\"",
						 get_namespace_name(schema))));
	performDeletion(&(ObjectAddress){NamespaceRelationId, schema, 0}, DROP_CASCADE,
					PERFORM_DELETION_INTERNAL | PERFORM_DELETION_QUIETLY |
						PERFORM_DELETION_SKIP_ORIGINAL | PERFORM_DELETION_SKIP_EXTENSIONS);
	return 0;
}
