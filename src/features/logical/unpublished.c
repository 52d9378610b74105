/*
 * unpublished.c
 *	  The extension's own tables are in no publication, and no slot gets their changes.
 *
 * They are this node's bookkeeping, like the system catalogs, and some hold secrets.  But PostgreSQL takes every logged table
 * for a user's, and a subscriber of FOR ALL TABLES would stop at the first one that it lacks.  So they are left out twice:
 *
 *	- The callbacks by which the reorder buffer passes changes to an output plugin are wrapped.  That covers every plugin,
 *	  and the WAL that earlier versions have written.
 *	- Calls of pg_get_publication_tables() are replaced (hooks/call_rewrite.c).  Subscribers and pg_publication_tables ask it.
 *
 * The exception is paxos.kv, which has the application's data.  It is in the publications that name it or its schema, and
 * plugins that know no publications get its changes.
 *
 * State: the wrapped callbacks, which are the same functions for all slots.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "replication/logical.h"
#include "replication/reorderbuffer.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/varlena.h"

#include "base/builtin_call.h"
#include "base/own_objects.h"
#include "logical/unpublished.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_publication_tables);

static struct
{
	ReorderBufferApplyChangeCB apply_change;
	ReorderBufferApplyTruncateCB apply_truncate;
	ReorderBufferStreamChangeCB stream_change;
	ReorderBufferStreamTruncateCB stream_truncate;
} wrapped;

static bool
is_own(Oid relid, Oid schema)
{
	return schema == paxos_own_schema() && paxos_is_own_object(RelationRelationId, relid);
}

static bool
is_kv(Oid own)
{
	return own == get_relname_relid("kv", paxos_own_schema());
}

static bool
is_named_by(Oid kv, Oid publication)
{
	return list_member_oid(GetRelationPublications(kv), publication) ||
		   list_member_oid(GetSchemaPublications(paxos_own_schema()), publication);
}

/* ---- changes ---- */

/* pgoutput has checked the syntax. */
static List *
requested_publications(const LogicalDecodingContext *decoding)
{
	List *names = NIL;
	ListCell *lc;

	foreach (lc, decoding->output_plugin_options)
	{
		const DefElem *option = lfirst_node(DefElem, lc);

		if (strcmp(option->defname, "publication_names") == 0)
			(void) SplitIdentifierString(pstrdup(strVal(option->arg)), ',', &names);
	}
	return names;
}

/* A transaction can have any number of changes, so this leaves nothing in its memory. */
static bool
wants_kv(const LogicalDecodingContext *decoding, Oid kv)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos publications", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	List *names = requested_publications(decoding);
	bool wants = names == NIL;
	ListCell *lc;

	foreach (lc, names)
		wants |= is_named_by(kv, get_publication_oid(lfirst(lc), true));
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return wants;
}

static bool
passes(const ReorderBuffer *buffer, Relation rel)
{
	Oid relid = RelationGetRelid(rel);

	return !is_own(relid, RelationGetNamespace(rel)) ||
		   (is_kv(relid) && wants_kv(buffer->private_data, relid));
}

static void
apply_change(ReorderBuffer *buffer, ReorderBufferTXN *txn, Relation rel,
			 ReorderBufferChange *change)
{
	if (passes(buffer, rel))
		wrapped.apply_change(buffer, txn, rel, change);
}

static void
stream_change(ReorderBuffer *buffer, ReorderBufferTXN *txn, Relation rel,
			  ReorderBufferChange *change)
{
	if (passes(buffer, rel))
		wrapped.stream_change(buffer, txn, rel, change);
}

/* The caller closes the relations of its array, so that must stay as it is. */
static void
pass_truncate(ReorderBufferApplyTruncateCB next, ReorderBuffer *buffer, ReorderBufferTXN *txn,
			  int n_rels, Relation rels[], ReorderBufferChange *change)
{
	Relation *passed = palloc_array(Relation, n_rels);
	int n_passed = 0;

	for (int i = 0; i < n_rels; i++)
	{
		if (passes(buffer, rels[i]))
			passed[n_passed++] = rels[i];
	}
	if (n_passed > 0)
		next(buffer, txn, n_passed, passed, change);
	pfree(passed);
}

static void
apply_truncate(ReorderBuffer *buffer, ReorderBufferTXN *txn, int n_rels, Relation rels[],
			   ReorderBufferChange *change)
{
	pass_truncate(wrapped.apply_truncate, buffer, txn, n_rels, rels, change);
}

static void
stream_truncate(ReorderBuffer *buffer, ReorderBufferTXN *txn, int n_rels, Relation rels[],
				ReorderBufferChange *change)
{
	pass_truncate(wrapped.stream_truncate, buffer, txn, n_rels, rels, change);
}

#define WRAP(buffer, callback) \
	(wrapped.callback = (buffer)->callback, (buffer)->callback = (callback))

void
paxos_unpublished_filter(LogicalDecodingContext *decoding)
{
	ReorderBuffer *buffer = decoding->reorder;

	if (buffer->apply_change == apply_change)
		return;
	WRAP(buffer, apply_change);
	WRAP(buffer, apply_truncate);
	WRAP(buffer, stream_change);
	WRAP(buffer, stream_truncate);
}

/* ---- the tables of publications ---- */

/* Before PostgreSQL 16 the function takes one name, and from then on an array. */
static Oid
builtin_argument_type(void)
{
	Oid *types;
	int n_types;

	(void) get_func_signature(F_PG_GET_PUBLICATION_TABLES, &types, &n_types);
	return types[0];
}

static bool
is_listed(FunctionCallInfo fcinfo, HeapTupleHeader row)
{
	bool isnull;
	Oid relid = DatumGetObjectId(GetAttributeByName(row, "relid", &isnull));

	if (!is_own(relid, get_rel_namespace(relid)))
		return true;
	return is_kv(relid) &&
		   is_named_by(relid,
					   builtin_argument_type() == TEXTOID
						   ? get_publication_oid(text_to_cstring(PG_GETARG_TEXT_PP(0)), false)
						   : DatumGetObjectId(GetAttributeByName(row, "pubid", &isnull)));
}

static Oid
replacement(void)
{
	Oid type = builtin_argument_type();

	return paxos_internal_function(type == TEXTOID ? "publication_tables_15" : "publication_tables",
								   1, &type);
}

/* paxos.publication_tables() and paxos.publication_tables_15().  Both exist, because pg_upgrade keeps them. */
Datum
paxos_publication_tables(PG_FUNCTION_ARGS)
{
	if (fcinfo->flinfo->fn_extra == NULL)
	{
		paxos_builtin_check_execute(F_PG_GET_PUBLICATION_TABLES);
		if (fcinfo->flinfo->fn_oid != replacement())
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("this function is for another version of PostgreSQL"),
							errhint("Use the view pg_publication_tables.")));
	}
	for (;;)
	{
		Datum row = pg_get_publication_tables(fcinfo);

		if (fcinfo->isnull || is_listed(fcinfo, DatumGetHeapTupleHeader(row)))
			return row;
	}
}

void
paxos_unpublished_replace(FuncExpr *call)
{
	call->funcid = replacement();
	call->funcvariadic = false;
}

/* ---- statements ---- */

static List *
added_objects(const Node *stmt)
{
	if (IsA(stmt, CreatePublicationStmt))
		return ((const CreatePublicationStmt *) stmt)->pubobjects;
	if (IsA(stmt, AlterPublicationStmt) &&
		((const AlterPublicationStmt *) stmt)->action != AP_DropObjects)
		return ((const AlterPublicationStmt *) stmt)->pubobjects;
	return NIL;
}

void
paxos_unpublished_check(const Node *stmt)
{
	ListCell *lc;

	foreach (lc, added_objects(stmt))
	{
		const PublicationTable *table = lfirst_node(PublicationObjSpec, lc)->pubtable;
		Oid relid = table != NULL ? RangeVarGetRelid(table->relation, NoLock, true) : InvalidOid;

		if (OidIsValid(relid) && is_own(relid, get_rel_namespace(relid)) && !is_kv(relid))
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("cannot add relation \"%s\" to publication", get_rel_name(relid)),
					 errdetail("It is internal to paxos_ext.")));
	}
}
