/*
 * owned_sequences.c
 *	  The two kinds of sequences that columns own.
 *
 * The sequence of a serial or identity column is a part of its table.  It has no number, commands name it by its
 * column, and it needs no command of its own when the table is created.
 *
 * Any other sequence is a replicated object.  OWNED BY adds only PostgreSQL's dependency on the column, so the sequence
 * is dropped, moved, given away and restarted with the table (sequences/owned_apply.c).  Any default can use it.  A part
 * becomes an object when a statement needs that (sequences/serial.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "utils/lsyscache.h"

#include "base/command_text.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

Oid
paxos_sequence_object_table(Oid relid)
{
	Oid table;
	int32 column;

	return get_rel_relkind(relid) == RELKIND_SEQUENCE &&
				   paxos_object_id(RelationRelationId, relid) != 0 &&
				   sequenceIsOwned(relid, DEPENDENCY_AUTO, &table, &column) &&
				   paxos_table_id(table) != 0
			   ? table
			   : InvalidOid;
}

static List *
sequences_of_kind(Oid table, bool objects)
{
	List *sequences = getOwnedSequences(table);
	ListCell *lc;

	foreach (lc, sequences)
	{
		if (OidIsValid(paxos_sequence_object_table(lfirst_oid(lc))) != objects)
			sequences = foreach_delete_current (sequences, lc);
	}
	return sequences;
}

List *
paxos_sequence_parts(Oid table)
{
	return sequences_of_kind(table, false);
}

List *
paxos_sequence_objects(Oid table)
{
	return sequences_of_kind(table, true);
}

List *
paxos_owned_by(const List *options)
{
	DefElem *option = paxos_find_option(options, "owned_by");

	return option != NULL ? castNode(List, option->arg) : NIL;
}

Oid
paxos_owned_by_table(const List *names)
{
	if (list_length(names) < 2)
		return InvalidOid;
	return RangeVarGetRelid(makeRangeVarFromNameList(list_delete_last(list_copy(names))), NoLock,
							true);
}

Oid
paxos_sequence_of_column(Oid table, const char *column, bool identity)
{
	ListCell *lc;

	foreach (lc, paxos_sequence_parts(table))
	{
		Oid owner;
		int32 attnum;

		if (sequenceIsOwned(lfirst_oid(lc), identity ? DEPENDENCY_INTERNAL : DEPENDENCY_AUTO,
							&owner, &attnum) &&
			attnum == get_attnum(table, column))
			return lfirst_oid(lc);
	}
	return InvalidOid;
}
