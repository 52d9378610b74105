/*
 * owned_apply.c
 *	  OWNED BY of sequences that are replicated objects (tables/owned_sequences.c), at a slot or from a snapshot.
 *
 * The origin has checked that the sequence and the table have the same owner and schema, and both are as they were then.
 * Only the dependency is recorded here.  ALTER SEQUENCE would also lock the sequence as nextval() does.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "utils/lsyscache.h"

#include "convert/access_method.h"
#include "ddl/apply/temporary.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "sequences/owned_apply.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

List *
paxos_owned_by_statement(const Node *stmt)
{
	return IsA(stmt, AlterSeqStmt) ? paxos_owned_by(((const AlterSeqStmt *) stmt)->options) : NIL;
}

/* InvalidOid stands for NONE. */
static void
set_owner(Oid sequence, Oid table, const char *column)
{
	ObjectAddress dependent = {RelationRelationId, sequence, 0};
	ObjectAddress owner = {RelationRelationId, table, 0};

	(void) deleteDependencyRecordsForClass(RelationRelationId, sequence, RelationRelationId,
										   DEPENDENCY_AUTO);
	if (OidIsValid(table))
	{
		owner.objectSubId = get_attnum(table, column);
		if (owner.objectSubId == InvalidAttrNumber)
			elog(ERROR, "column \"%s\" of relation %u does not exist", column, table);
		recordDependencyOn(&dependent, &owner, DEPENDENCY_AUTO);
	}
	CommandCounterIncrement();
}

/*
 * Whatever uses the sequence now depends on its table.  A local object must not (hooks/dependents.c), nor may an object
 * that a snapshot has to create before the tables.
 */
static void
check_users(Oid sequence, bool checking)
{
	ObjectAddress object = {RelationRelationId, sequence, 0};
	ListCell *lc;

	foreach (lc, paxos_object_uses(list_make1(&object)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;
		PaxosPlace place = paxos_object_place(user, &id);

		if (place == PAXOS_PLACE_OBJECT && !checking)
			paxos_object_check_order(id);
		if (place != PAXOS_PLACE_LOCAL || paxos_temporary_gives_way(user))
			continue;
		paxos_becoming_blocks(user);
		ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
						errmsg("%s of this node uses %s", getObjectDescription(user, false),
							   getObjectDescription(&object, false)),
						errdetail("A local object cannot depend on a sequence that belongs to "
								  "a consensus table."),
						errhint("Drop it, or the part of it that has the dependency.")));
	}
}

void
paxos_owned_by_apply(const PaxosDdlOp *op, const List *names, Oid sequence, bool checking)
{
	bool none = list_length(names) == 1;

	if (!checking)
		set_owner(sequence, none ? InvalidOid : paxos_table_relid(op->table_ids[0]),
				  strVal(llast(names)));
	if (!none)
		check_users(sequence, checking);
}

void
paxos_owned_by_release_all(void)
{
	ListCell *lc;

	foreach (lc, paxos_objects_of_class(RelationRelationId))
	{
		if (OidIsValid(paxos_sequence_object_table(lfirst_oid(lc))))
			set_owner(lfirst_oid(lc), InvalidOid, NULL);
	}
}

void
paxos_owned_by_load(const AlterSeqStmt *stmt)
{
	List *names = paxos_owned_by(stmt->options);
	Oid sequence = RangeVarGetRelid(stmt->sequence, NoLock, false);
	Oid table = paxos_owned_by_table(names);

	if (paxos_table_id(table) == 0)
		elog(ERROR, "the snapshot has no table for %s", NameListToString(names));
	set_owner(sequence, table, strVal(llast(names)));
	check_users(sequence, true);
}

typedef struct Remembered
{
	ObjectAddress sequence;
	Oid owner;
	Oid schema;
} Remembered;

List *
paxos_owned_by_remember(const PaxosDdlOp *op)
{
	List *remembered = NIL;
	ListCell *lc;

	for (int i = 0; i < op->n_tables; i++)
	{
		foreach (lc, paxos_sequence_objects(paxos_table_relid(op->table_ids[i])))
		{
			Remembered *r = palloc(sizeof(Remembered));

			ObjectAddressSet(r->sequence, RelationRelationId, lfirst_oid(lc));
			r->owner = paxos_object_owner(&r->sequence);
			r->schema = paxos_object_schema(&r->sequence);
			remembered = lappend(remembered, r);
		}
	}
	return remembered;
}

void
paxos_owned_by_note_changes(const List *remembered, int64 number)
{
	ListCell *lc;

	foreach (lc, remembered)
	{
		const Remembered *r = lfirst(lc);
		int64 id = paxos_object_id(RelationRelationId, r->sequence.objectId);

		if (id != 0 && (paxos_object_owner(&r->sequence) != r->owner ||
						paxos_object_schema(&r->sequence) != r->schema))
			paxos_object_changed(id, number);
	}
}
