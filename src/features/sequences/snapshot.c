/*
 * snapshot.c
 *	  The sequences of serial and identity columns in a snapshot.
 *
 * The CREATE TABLE of a snapshot says "serial", which makes a sequence with a generated name and
 * default options, and says nothing of a sequence whose column has lost its default.  So the source
 * also describes each sequence, with its position.
 *
 * While tables are loaded and moved to their schemas, their sequences have temporary names that
 * collide with nothing.  A sequence whose name is taken on this node in the end gets another one,
 * as it would from a command.
 *
 * No number is returned twice: a sequence continues after its position on the source, after the
 * position of the one that it replaces here, and after the rows (sequences/follow.c).
 *
 * State: the caller's, for the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "commands/defrem.h"
#include "commands/sequence.h"
#include "commands/tablecmds.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/command_text.h"
#include "ddl/trial/scratch_name.h"
#include "sequences/catalog.h"
#include "sequences/ordered_catalog.h"
#include "sequences/ordered_deparse.h"
#include "sequences/snapshot.h"
#include "session/yield.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

typedef struct Sequence
{
	int64 table_id;
	char *column;
	bool is_identity; /* a column can also have a former serial sequence */
	Oid relid;
	char *name;
	int64 start;
	int64 next;
	bool ordered; /* a later statement of the snapshot makes it so */
} Sequence;

List *
paxos_sequences_describe(Oid table)
{
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, paxos_sequence_parts(table))
	{
		Oid sequence = lfirst_oid(lc);
		int64 next = paxos_sequence_next(sequence);
		FormData_pg_sequence s = paxos_sequence_options(sequence);
		char *column = paxos_ddl_column_of_sequence(sequence);

		statements = lappend(
			statements,
			psprintf("CREATE SEQUENCE %s AS %s MINVALUE " INT64_FORMAT " MAXVALUE " INT64_FORMAT
					 " START " INT64_FORMAT " CACHE " INT64_FORMAT " RESTART " INT64_FORMAT
					 "%s OWNED BY %s.%s",
					 quote_identifier(paxos_relation_name(sequence)), format_type_be(s.seqtypid),
					 s.seqmin, s.seqmax, s.seqstart, s.seqcache, Max(Min(next, s.seqmax), s.seqmin),
					 paxos_is_ordered(sequence) ? " NO CYCLE" : "",
					 paxos_is_identity_sequence(sequence) ? "identity" : "serial",
					 quote_identifier(column)));
	}
	return statements;
}

List *
paxos_sequences_describe_ordered(Oid table)
{
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, paxos_sequence_parts(table))
	{
		if (paxos_is_ordered(lfirst_oid(lc)))
			statements = lappend(statements, paxos_deparse_ordered(lfirst_oid(lc)));
	}
	return statements;
}

static Sequence *
note_sequence(PaxosSnapshotSequences *all, List **list, int64 table_id, Oid sequence)
{
	MemoryContext old = MemoryContextSwitchTo(all->cxt);
	Sequence *s = palloc0(sizeof(Sequence));

	s->table_id = table_id;
	s->column = paxos_ddl_column_of_sequence(sequence);
	s->is_identity = paxos_is_identity_sequence(sequence);
	s->relid = sequence;
	s->name = paxos_relation_name(sequence);
	s->start = paxos_sequence_options(sequence).seqstart;
	s->next = paxos_sequence_next(sequence);
	*list = lappend(*list, s);
	MemoryContextSwitchTo(old);
	return s;
}

void
paxos_sequences_remember(PaxosSnapshotSequences *all, int64 table_id, Oid table)
{
	ListCell *lc;

	foreach (lc, paxos_sequence_parts(table))
	{
		if (paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock))
			(void) note_sequence(all, &all->before, table_id, lfirst_oid(lc));
	}
}

static void
rename_sequence(Oid sequence, const char *name)
{
	RenameRelationInternal(sequence, name, true, false);
	CommandCounterIncrement();
}

/*
 * Alter the sequence of the column to the description, or create it.  The description ends in
 * OWNED BY identity.column or serial.column.
 */
static Oid
make_as_described(Oid table, CreateSeqStmt *described)
{
	DefElem *owned_by = llast_node(DefElem, described->options);
	bool identity = strcmp(strVal(linitial(castNode(List, owned_by->arg))), "identity") == 0;
	char *column = strVal(lsecond(castNode(List, owned_by->arg)));
	Oid sequence = paxos_sequence_of_column(table, column, identity);

	if (OidIsValid(sequence))
	{
		AlterSeqStmt *alter = makeNode(AlterSeqStmt);

		alter->sequence = paxos_range_var(sequence);
		alter->options = list_delete_last(list_copy(described->options));
		(void) AlterSequence(make_parsestate(NULL), alter);
	}
	else
	{
		CreateSeqStmt *create = makeNode(CreateSeqStmt);
		RangeVar *owner = paxos_range_var(table);

		create->sequence = makeRangeVar(
			owner->schemaname,
			ChooseRelationName(owner->relname, column, "seq", get_rel_namespace(table), false), -1);
		create->options = described->options;
		owned_by->arg = (Node *) list_make3(makeString(owner->schemaname),
											makeString(owner->relname), makeString(column));
		sequence = DefineSequence(make_parsestate(NULL), create).objectId;
	}
	CommandCounterIncrement();
	return sequence;
}

void
paxos_sequences_load(PaxosSnapshotSequences *all, int64 table_id, Oid table, List *described)
{
	ListCell *lc;

	foreach (lc, described)
	{
		CreateSeqStmt *stmt = lfirst_node(CreateSeqStmt, lc);
		Sequence *s = note_sequence(all, &all->loaded, table_id, make_as_described(table, stmt));

		s->name = MemoryContextStrdup(all->cxt, stmt->sequence->relname);
		/* Only the description of an ordered sequence has this option. */
		s->ordered = paxos_find_option(stmt->options, "cycle") != NULL;
	}
	foreach (lc, paxos_sequence_parts(table))
	{
		if (described == NIL)
			(void) note_sequence(all, &all->loaded, table_id, lfirst_oid(lc));
		rename_sequence(lfirst_oid(lc),
						psprintf("%s_%u", paxos_scratch_name("loading"), lfirst_oid(lc)));
	}
}

static const Sequence *
find_replaced(const PaxosSnapshotSequences *all, const Sequence *loaded)
{
	ListCell *lc;

	foreach (lc, all->before)
	{
		const Sequence *s = lfirst(lc);

		if (s->table_id == loaded->table_id && strcmp(s->column, loaded->column) == 0 &&
			s->is_identity == loaded->is_identity)
			return s;
	}
	return NULL;
}

/*
 * Each node has rounded START up to a number of its own.  To round the source's up again would
 * move it further with every snapshot.
 */
static int64
choose_start(const Sequence *loaded, const Sequence *replaced)
{
	int64 min = paxos_sequence_options(loaded->relid).seqmin;

	if ((uint64) loaded->start - (uint64) min < PAXOS_SEQUENCE_STEP)
		return min;
	if (replaced != NULL && replaced->start < loaded->start && replaced->start >= min &&
		(uint64) loaded->start - (uint64) replaced->start < PAXOS_SEQUENCE_STEP)
		return replaced->start;
	return loaded->start;
}

void
paxos_sequences_finish(PaxosSnapshotSequences *all)
{
	List *taken = NIL;
	ListCell *lc;

	foreach (lc, all->loaded)
	{
		Sequence *s = lfirst(lc);
		const Sequence *replaced = find_replaced(all, s);

		if (s->ordered && replaced != NULL && replaced->next > s->next)
			paxos_sequence_set_position(s->relid, (px_sequence_position){replaced->next, false});
		if (!s->ordered)
			paxos_sequence_spread_column(s->relid, choose_start(s, replaced),
										 replaced != NULL ? Max(s->next, replaced->next) : s->next);
		if (OidIsValid(get_relname_relid(s->name, get_rel_namespace(s->relid))))
			taken = lappend(taken, s);
		else
			rename_sequence(s->relid, s->name);
	}
	foreach (lc, taken)
	{
		Sequence *s = lfirst(lc);

		rename_sequence(
			s->relid, ChooseRelationName(s->name, NULL, "seq", get_rel_namespace(s->relid), false));
	}
}
