/*
 * adopt.c
 *	  After the script of an extension, on its origin: its tables become consensus tables.
 *
 * They are judged as the tables of a conversion are (convert/obstacles.c).  If one fails, the extension is rejected: its
 * functions change them together, and a transaction cannot change both kinds.
 *
 * Each table and sequence gets a step (extensions/table.c), whose place in the transaction is its number.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "catalog/dependency.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/error.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "base/version.h"
#include "command/ddl_option.h"
#include "convert/apply.h"
#include "convert/obstacles.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/rewrite.h"
#include "extensions/adopt.h"
#include "extensions/apply.h"
#include "extensions/record.h"
#include "extensions/table.h"
#include "replicated/database.h"
#include "replicated/one_node.h"
#include "sequences/catalog.h"
#include "sequences/ordered_apply.h"
#include "sequences/ordered_catalog.h"
#include "tables/object.h"
#include "tables/table.h"

/* Why table $1 only makes sense on one server. */
static const char *const local_by_nature_query =
	"SELECT format('Column %I of %s has type %s, whose values have a meaning on one server only.',"
	"  attname, attrelid::regclass, atttypid::regtype) FROM pg_attribute JOIN pg_type t ON t.oid = atttypid"
	" WHERE attrelid = $1 AND attnum > 0 AND ARRAY[t.oid, typelem, typbasetype]::regtype[]"
	"  && '{oid, xid, xid8, txid_snapshot, pg_snapshot}'"
	" UNION ALL SELECT format('%s is a materialized view.', oid::regclass)"
	" FROM pg_class WHERE oid = $1 AND relkind = 'm'";

static List *
local_relations(Oid extension)
{
	List *tables = paxos_extension_tables(extension);
	List *objects = NIL;
	ListCell *lc;

	foreach (lc, paxos_extension_members(extension))
	{
		const ObjectAddress *member = lfirst(lc);
		PaxosConverted *object;
		int64 id;

		if (member->classId != RelationRelationId ||
			!(paxos_object_is_sequence(member) || list_member_oid(tables, member->objectId)) ||
			paxos_object_place(member, &id) != PAXOS_PLACE_LOCAL)
			continue;
		object = palloc0(sizeof(PaxosConverted));
		object->address = *member;
		objects = lappend(objects, object);
	}
	return objects;
}

/* A sentence, or NULL. */
static char *
find_objection(List *objects)
{
	List *found = NIL;
	ListCell *lc;

	foreach (lc, objects)
	{
		found = paxos_ddl_texts_of(local_by_nature_query,
								   ((PaxosConverted *) lfirst(lc))->address.objectId);
		if (found != NIL)
			return linitial(found);
	}
	if (paxos_conversion_unlogged(objects) != NIL && !paxos_version_reached(PAXOS_VERSION_1_5))
		return "One of them is unlogged, which needs version 1.5 on all members.";
	found = objects != NIL ? paxos_find_obstacles_here(&(PaxosConversion){objects}) : NIL;
	return found == NIL ? NULL
						: psprintf("For %s, %s.", ((PaxosObstacle *) linitial(found))->object,
								   ((PaxosObstacle *) linitial(found))->error->message);
}

static void
reject_tables(Oid extension, const char *objection, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("the tables of extension \"%s\" cannot be replicated",
						   get_extension_name(extension)),
					errdetail_internal("%s", objection), hint != NULL ? errhint("%s", hint) : 0));
}

/* Before version 1.5, such tables stayed local.  A session that asks for that can still update their extension. */
static List *
convertible_relations(Oid extension)
{
	List *objects = local_relations(extension);
	char *objection = find_objection(objects);

	if (objection == NULL)
		return objects;
	if (paxos_extension_has_consensus_tables(extension))
		reject_tables(extension, objection, NULL);
	if (paxos_expects_all_nodes())
		reject_tables(extension, objection,
					  "SET paxos.ddl = tables to keep their rows on the node that writes them.");
	return NIL;
}

static List *
local_extensions(void)
{
	List *extensions = NIL;
	ListCell *lc;

	foreach (
		lc, paxos_ddl_texts("SELECT oid::text FROM pg_extension ORDER BY oid", 0, NULL, NULL, NULL))
	{
		if (paxos_extension_can_be_replicated(atooid(lfirst(lc))) &&
			paxos_extension_id(atooid(lfirst(lc))) == 0)
			extensions = lappend_oid(extensions, atooid(lfirst(lc)));
	}
	return extensions;
}

bool
paxos_has_extensions_to_convert(void)
{
	return local_extensions() != NIL;
}

/* CREATE OR REPLACE or IF NOT EXISTS can have made a member replicated.  A node that joins could then not run the script. */
static bool
warns_of_replicated_member(Oid extension)
{
	ListCell *lc;

	foreach (lc, paxos_extension_members(extension))
	{
		const ObjectAddress *member = lfirst(lc);

		if (paxos_object_id(member->classId, member->objectId) == 0)
			continue;
		ereport(
			WARNING,
			(errmsg("extension \"%s\" and its tables stay local", get_extension_name(extension)),
			 errdetail("Its %s is replicated by itself.", getObjectDescription(member, false))));
		return true;
	}
	return false;
}

static void
check_for_conversion(void *arg)
{
	Oid extension = *(Oid *) arg;
	char *volatile objection = NULL;
	ListCell *lc;

	PAXOS_TRIAL(); /* for the locks */
	{
		foreach (lc, paxos_extension_tables(extension))
			LockRelationOid(lfirst_oid(lc), ShareUpdateExclusiveLock);
		objection = find_objection(local_relations(extension));
	}
	PAXOS_END_TRIAL();
	if (objection != NULL)
		reject_tables(
			extension, objection,
			"Drop the extension.  Afterwards, SET paxos.ddl = tables to create it on one node.");
}

List *
paxos_extensions_to_convert(List **obstacles)
{
	List *objects = NIL;
	ListCell *lc;

	foreach (lc, local_extensions())
	{
		Oid extension = lfirst_oid(lc);
		PaxosConverted *object = palloc0(sizeof(PaxosConverted));
		PaxosObstacle *obstacle = palloc(sizeof(PaxosObstacle));

		LockDatabaseObject(ExtensionRelationId, extension, 0, AccessShareLock);
		if (warns_of_replicated_member(extension))
			continue;
		ObjectAddressSet(object->address, ExtensionRelationId, extension);
		objects = lappend(objects, object);
		*obstacle = (PaxosObstacle){getObjectDescription(&object->address, false),
									paxos_catch_error(check_for_conversion, &extension)};
		if (obstacle->error == NULL)
			objects = list_concat(objects, local_relations(extension));
		else if (obstacle->error->sqlerrcode == ERRCODE_FEATURE_NOT_SUPPORTED)
			*obstacles = lappend(*obstacles, obstacle);
		else
			ReThrowError(obstacle->error);
	}
	return objects;
}

void
paxos_extension_add_step(PaxosDdlOp *op)
{
	if (!paxos_ddl_submit(op))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("an object that the statement uses was changed concurrently"),
						errhint("The statement might succeed if retried.")));
}

static PaxosDdlOp
new_step(Oid extension, char *sql)
{
	return (PaxosDdlOp){.kind = PAXOS_DDL_EXTENSION,
						.schema = get_extension_name(extension),
						.owner = PAXOS_DDL_SUPERUSER,
						.sql = sql};
}

static void
adopt_sequence(Oid extension, Oid relid)
{
	px_sequence_position position = paxos_sequence_position(relid);
	PaxosDdlOp op = new_step(extension, psprintf("ALTER SEQUENCE %s RESTART WITH " INT64_FORMAT,
												 paxos_qualified_name(relid), position.value));
	uint64 seed;

	if (!pg_strong_random(&seed, sizeof(seed)))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
	paxos_ddl_add_option(&op, PAXOS_ORDERED_SEED_SETTING, psprintf(UINT64_FORMAT, seed | 1));
	if (position.called)
		paxos_ddl_add_option(&op, PAXOS_OPTION_CALLED, "");
	paxos_extension_add_step(&op);
}

/* Appends its rows to 'saved'. */
static List *
adopt_table(Oid extension, Oid relid, List *saved)
{
	PaxosDdlOp op = new_step(
		extension, psprintf("ALTER TABLE %s SET ACCESS METHOD paxos", paxos_qualified_name(relid)));

	paxos_ddl_add_option(&op, PAXOS_OPTION_LAYOUT, paxos_extension_table_layout(relid));
	if (paxos_table_id(relid) != 0)
		paxos_object_need_table(&op, paxos_table_id(relid));
	if (get_rel_relkind(relid) == RELKIND_RELATION)
		saved = lappend(saved, paxos_rewrite_save(relid, work_mem));
	paxos_extension_add_step(&op);
	return saved;
}

/* ALTER TABLE can have given a consensus table a serial column. */
static void
adopt_new_sequences(Oid extension, Oid table)
{
	ListCell *lc;

	foreach (lc, getOwnedSequences(table))
	{
		if (paxos_ddl_texts_of("SELECT '' FROM pg_class WHERE oid = $1 AND age(xmin) <= 0",
							   lfirst_oid(lc)) != NIL &&
			!paxos_is_ordered(lfirst_oid(lc)))
			adopt_sequence(extension, lfirst_oid(lc));
	}
}

void
paxos_extension_adopt(Oid extension, const PaxosDdlOp *script)
{
	List *saved = NIL;
	List *restored = NIL;
	List *objects;
	ListCell *lc;

	for (int i = 0; i < script->n_tables; i++)
	{
		Oid relid = paxos_table_relid(script->table_ids[i]);

		if (!OidIsValid(relid) || get_rel_relkind(relid) == RELKIND_MATVIEW)
			continue;
		adopt_new_sequences(extension, relid);
		saved = adopt_table(extension, relid, saved);
		(void) paxos_deparse_consensus_table(relid, true); /* for what a snapshot would refuse */
	}
	objects = convertible_relations(extension);
	if (objects != NIL && paxos_extension_tables(extension) != NIL)
		paxos_ddl_check_tablespace(NULL);
	foreach (lc, objects)
	{
		const ObjectAddress *object = &((PaxosConverted *) lfirst(lc))->address;

		if (paxos_object_is_sequence(object))
			adopt_sequence(extension, object->objectId);
		else
			saved = adopt_table(extension, object->objectId, saved);
	}
	foreach (lc, saved)
		restored = lappend_oid(restored, paxos_rewrite_restore(lfirst(lc)));

	/* Each node's slots have got what its own script has written. */
	paxos_rewrite_end_step(restored);
}
