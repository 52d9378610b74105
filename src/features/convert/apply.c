/*
 * apply.c
 *	  The commands that convert a database with data (moving-in.md).
 *
 * Both list local objects of the origin by their OIDs, which mean nothing to other nodes.
 *
 * PAXOS_DDL_CONVERT is a step of a write set.  The origin adopts its objects as they are: it changes catalogs, and
 * reads rows only for users' code in indexes and partition keys (convert/converted_code.c).  Every other member loads a snapshot of these objects from the parts of the set.
 *
 * A crash empties an unlogged table, so the origin's learner could not adopt its rows.  The step therefore leaves such a
 * table logged and empty on all nodes, and its rows follow as ordinary rows of the set.
 *
 * PAXOS_DDL_FREEZE precedes that set if there are other members, and has an effect only on the origin.  It makes the
 * tables read-only and keeps DDL away, durably, until the set has been decided or given up (convert/access_method.c).
 * The session's locks are not enough: after a crash, rows could be written before the learner applies the set, and no
 * other node would have them.  A cluster of one node needs no freeze, because the tables of its node are the only copy.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_am.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "commands/sequence.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "apply/write_set.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "convert/access_method.h"
#include "convert/apply.h"
#include "convert/converted_code.h"
#include "core/px_table.h"
#include "ddl/apply/published.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/table.h"
#include "replicated/database.h"
#include "sequences/catalog.h"
#include "sequences/ordered_catalog.h"
#include "session/yield.h"
#include "tables/inheritance.h"
#include "tables/object.h"
#include "tables/table.h"

void (*paxos_conversion_load)(const PaxosConversion *conversion, px_slot slot,
							  const PaxosReplicated *r, px_node origin) = NULL;

/* Is the default of this column just nextval() of the sequence? */
static bool
is_serial(Oid table, AttrNumber attnum, Oid sequence)
{
	Relation rel = relation_open(table, AccessShareLock);
	bool serial = attnum > 0 && paxos_default_sequence(rel, attnum) == sequence &&
				  paxos_is_serial_like(TupleDescAttr(RelationGetDescr(rel), attnum - 1));

	relation_close(rel, AccessShareLock);
	return serial;
}

/* Is it the sequence of an identity or serial column, which no unrelated table uses? */
static bool
is_part_of_table(Oid sequence)
{
	ObjectAddress object = {RelationRelationId, sequence, 0};
	Oid table;
	int32 attnum;
	ListCell *lc;

	if (!sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &attnum))
		return sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &table, &attnum);
	if (!is_serial(table, (AttrNumber) attnum, sequence))
		return false;
	foreach (lc, paxos_object_uses(list_make1(&object)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		ObjectAddress column;

		if (user->classId != AttrDefaultRelationId)
			continue;
		column = GetAttrDefaultColumnAddress(user->objectId);
		if (paxos_is_temporary_relation(column.objectId))
			continue;
		if (paxos_nearest_sequence(
				column.objectId,
				get_attname(column.objectId, (AttrNumber) column.objectSubId, false)) != sequence ||
			!is_serial(column.objectId, (AttrNumber) column.objectSubId, sequence))
			return false;
	}
	return true;
}

PaxosConvertedKind
paxos_converted_kind(const ObjectAddress *object)
{
	char relkind;

	if (object->classId == ExtensionRelationId)
		return PAXOS_CONVERTED_EXTENSION;

	/* No statement creates a shell by itself. */
	if (object->classId == OperatorRelationId && !OidIsValid(get_opcode(object->objectId)))
		return PAXOS_CONVERTED_UNSUPPORTED;
	if (object->classId != RelationRelationId)
		return paxos_object_type(object->classId) >= 0 ? PAXOS_CONVERTED_OBJECT
													   : PAXOS_CONVERTED_UNSUPPORTED;
	relkind = get_rel_relkind(object->objectId);
	if (RELKIND_HAS_TABLE_AM(relkind) || relkind == RELKIND_PARTITIONED_TABLE)
		return PAXOS_CONVERTED_TABLE;
	if (relkind != RELKIND_SEQUENCE)
		return relkind == RELKIND_VIEW || relkind == RELKIND_FOREIGN_TABLE
				   ? PAXOS_CONVERTED_OBJECT
				   : PAXOS_CONVERTED_UNSUPPORTED;
	return is_part_of_table(object->objectId) ? PAXOS_CONVERTED_COLUMN_SEQUENCE
											  : PAXOS_CONVERTED_OBJECT;
}

/* ---- the text of the commands: a list of integers ---- */

PaxosDdlOp
paxos_conversion_command(const PaxosConversion *conversion, PaxosDdlKind kind)
{
	StringInfoData text;
	ListCell *lc;

	initStringInfo(&text);
	appendStringInfo(&text, INT64_FORMAT " " INT64_FORMAT " %u", (int64) conversion->seed,
					 (int64) conversion->set, conversion->n_parts);
	foreach (lc, conversion->objects)
	{
		const PaxosConverted *object = lfirst(lc);

		appendStringInfo(&text, " %u %u " INT64_FORMAT " %d", object->address.classId,
						 object->address.objectId, object->position.value, object->position.called);
	}
	return (PaxosDdlOp){.kind = kind, .sql = text.data, .schema = "", .owner = ""};
}

static int64
next_integer(char **text)
{
	char *start = *text;
	int64 value = strtoi64(start, text, 10);

	if (*text == start)
		elog(ERROR, "malformed command for the conversion of a database");
	return value;
}

static PaxosConversion
parse_command(const PaxosDdlOp *op)
{
	PaxosConversion conversion = {NIL};
	char *text = op->sql;

	conversion.seed = (uint64) next_integer(&text);
	conversion.set = (uint64) next_integer(&text);
	conversion.n_parts = (uint32) next_integer(&text);
	while (*text != '\0')
	{
		PaxosConverted *object = palloc0(sizeof(PaxosConverted));

		object->address.classId = (Oid) next_integer(&text);
		object->address.objectId = (Oid) next_integer(&text);
		object->position.value = next_integer(&text);
		object->position.called = next_integer(&text) != 0;
		conversion.objects = lappend(conversion.objects, object);
	}
	return conversion;
}

/* ---- the origin ---- */

/*
 * Unlike paxos_ordered_create(), this does not write the position, which a rollback would not restore.  Without a freeze,
 * the sequence can have advanced since a crash; an unlogged one has been reset by it.
 */
static void
make_ordered(const PaxosConversion *conversion, const PaxosConverted *object, bool unlogged)
{
	Oid relid = object->address.objectId;
	PaxosOrdered sequence = {
		.id = px_fold(conversion->seed, relid) >> 3 | 1,
		.relid = relid,
		.state = {.version = 1, .restarted = 1},
	};

	sequence.state.start =
		conversion->set != 0 || unlogged ? object->position : paxos_sequence_position(relid);
	paxos_ordered_store(&sequence);
}

void
paxos_make_logged(Oid relid)
{
	Relation rel;
	List *parts;
	ListCell *lc;

	if (get_rel_persistence(relid) != RELPERSISTENCE_UNLOGGED ||
		!paxos_lock_for_apply(relid, AccessExclusiveLock))
		return;
	rel = relation_open(relid, NoLock);
	parts = lappend_oid(RelationGetIndexList(rel), relid);
	relation_close(rel, NoLock);
	if (paxos_lacks_replica_identity(relid)) /* as in ddl/origin/unlogged.c */
	{
		(void) paxos_object_set(RelationRelationId, relid, Anum_pg_class_relreplident,
								CharGetDatum(REPLICA_IDENTITY_FULL), false);
		CommandCounterIncrement();
	}
	if (get_rel_relkind(relid) == RELKIND_SEQUENCE)
		SequenceChangePersistence(relid, RELPERSISTENCE_PERMANENT);
	else if (get_rel_relkind(relid) == RELKIND_RELATION)
		paxos_ddl_empty(relid);
	else
	{
		/* A partitioned table and its indexes have no files. */
		foreach (lc, parts)
			(void) paxos_object_set(RelationRelationId, lfirst_oid(lc),
									Anum_pg_class_relpersistence,
									CharGetDatum(RELPERSISTENCE_PERMANENT), false);
	}
	CommandCounterIncrement();
}

List *
paxos_conversion_unlogged(const List *objects)
{
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, objects)
	{
		const ObjectAddress *object = &((PaxosConverted *) lfirst(lc))->address;

		if (object->classId == RelationRelationId && get_rel_name(object->objectId) != NULL &&
			get_rel_persistence(object->objectId) == RELPERSISTENCE_UNLOGGED)
			relids = lappend_oid(relids, object->objectId);
	}
	return relids;
}

void
paxos_conversion_make_logged(const PaxosConversion *conversion)
{
	ListCell *lc;

	foreach (lc, paxos_conversion_unlogged(conversion->objects))
		paxos_make_logged(lfirst_oid(lc));
}

/* Any other access method is an obstacle, and its files must not be read as a heap meanwhile. */
static void
pretend_method(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	bool is_heap = rel->rd_rel->relam == HEAP_TABLE_AM_OID;

	table_close(rel, NoLock);
	if (is_heap)
		paxos_method_pretend(relid);
}

static void
adopt_table(Oid relid, int64 number, bool pretend)
{
	if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE)
	{
		if (pretend)
			pretend_method(relid);
		else if (paxos_is_consensus_table(relid))
			paxos_becoming_done(relid);
		else
			paxos_method_paxos(relid);
	}
	paxos_ddl_record_table(number, relid, 0);
	CommandCounterIncrement();
}

static void
adopt(const PaxosConversion *conversion, px_slot slot, bool pretend)
{
	List *unlogged = pretend ? NIL : paxos_conversion_unlogged(conversion->objects);
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, conversion->objects)
	{
		const PaxosConverted *object = lfirst(lc);
		const ObjectAddress *address = &object->address;
		int64 number = PaxosTableId(slot, PG_UINT16_MAX - foreach_current_index(lc));
		PaxosConvertedKind kind = paxos_converted_kind(address);

		/* If the session has died, its locks have not kept the object from being dropped. */
		if (!pretend && getObjectIdentity(address, true) == NULL)
			continue;
		if (!pretend && (kind == PAXOS_CONVERTED_TABLE || paxos_object_is_sequence(address)) &&
			!paxos_lock_for_apply(address->objectId, ShareRowExclusiveLock))
			continue;
		if (paxos_object_is_sequence(address))
			make_ordered(conversion, object, list_member_oid(unlogged, address->objectId));
		if (kind == PAXOS_CONVERTED_TABLE && !pretend)
			tables = lappend_oid(tables, address->objectId);
		if (kind == PAXOS_CONVERTED_TABLE)
			adopt_table(address->objectId, number, pretend);
		else if (kind == PAXOS_CONVERTED_OBJECT || kind == PAXOS_CONVERTED_EXTENSION)
			paxos_object_record(number, address, 0);
		if (kind == PAXOS_CONVERTED_OBJECT && address->classId == TypeRelationId && !pretend)
			paxos_ddl_give_multirange(address->objectId);
	}
	if (!pretend)
		paxos_becoming_done(paxos_database_table());

	/* Indexes and plans may have inlined functions that now have to be called (gate/index_function.c). */
	CacheInvalidateRelcacheAll();
	CommandCounterIncrement();

	/* This builds indexes, whose functions have their own search path only now. */
	if (!pretend)
		paxos_conversion_make_logged(conversion);
	foreach (lc, tables)
		paxos_converted_code_adopt(lfirst_oid(lc));
}

void
paxos_conversion_pretend(const PaxosConversion *conversion)
{
	adopt(conversion, PX_OPEN_SLOT, true);
}

static void
freeze(const PaxosConversion *conversion)
{
	ListCell *lc;

	foreach (lc, conversion->objects)
	{
		const ObjectAddress *address = &((PaxosConverted *) lfirst(lc))->address;

		if (paxos_converted_kind(address) == PAXOS_CONVERTED_TABLE &&
			paxos_lock_for_apply(address->objectId, ShareRowExclusiveLock) &&
			get_rel_relkind(address->objectId) != RELKIND_PARTITIONED_TABLE &&
			!paxos_is_consensus_table(address->objectId))
			paxos_becoming_mark(address->objectId, conversion->set, false);
	}
	paxos_becoming_mark(paxos_database_table(), conversion->set, false);
	pg_atomic_write_u32(&paxos_shared->becoming, 1);
	ForceSyncCommit();
}

void
paxos_conversion_apply(const PaxosDdlOp *op, px_slot slot, const PaxosReplicated *r, px_node origin)
{
	PaxosConversion conversion = parse_command(op);
	bool on_origin = origin == paxos_shared->node_id;

	if (op->kind == PAXOS_DDL_FREEZE)
	{
		if (on_origin)
			freeze(&conversion);
	}
	else if (on_origin)
		adopt(&conversion, slot, false);
	else
		paxos_conversion_load(&conversion, slot, r, origin);
}
