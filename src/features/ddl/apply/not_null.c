/*
 * not_null.c
 *	  A DDL command gives all nodes the NOT NULL constraints of its origin.
 *
 * PostgreSQL chooses their names by what else is in the schema, which includes local objects.  Version 1.3 has not sent
 * them at all.  So a command describes the constraints of its tables, or of its domain, by column number:
 *
 *	-	as they were before its trial.  Each node adopts that first, and the statement then means what it meant there;
 *	-	as the trial has left them, if it can create some.  Each node adopts that last.
 *
 * Only the name and the properties of a constraint are adopted.  None is created or dropped.
 *
 * A description is a list of identifiers.  It begins with the number of holders, and has these for each constraint:
 *
 *		position of the holder, column, valid, no inherit, local, number of parents, name
 *
 * A table can have thousands of children, and a command's size is limited.  So a child's constraint is left out if it only
 * repeats that of a parent among the holders.  Children that were created on their own have a pattern for that: an entry
 * with column -1, which says whether their constraints are local, and after which table they are named.
 *
 * Not its business: origins whose PostgreSQL has no such constraints (ddl/apply/not_null_older.c).
 *
 * No state; all of it is part of the command's transaction.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/varlena.h"

#include "command/ddl_option.h"
#include "ddl/apply/not_null.h"
#include "ddl/apply/not_null_older.h"
#include "tables/inheritance.h"
#include "tables/not_null.h"
#include "tables/object.h"
#include "tables/table.h"

#define N_FIELDS 7
#define PATTERN_COLUMN (-1)

static ObjectAddress *
table_holder(int64 table_id)
{
	ObjectAddress *holder = palloc(sizeof(ObjectAddress));

	ObjectAddressSet(*holder, RelationRelationId, paxos_table_relid(table_id));
	return holder;
}

static ObjectAddress *
object_holder(int64 object_id)
{
	ObjectAddress *holder = palloc(sizeof(ObjectAddress));
	int64 altered;

	if (!paxos_object_of_id(object_id, holder, &altered))
		*holder = InvalidObjectAddress;
	return holder;
}

List *
paxos_not_null_holders(const PaxosDdlOp *op)
{
	List *holders = NIL;

	if (op->kind == PAXOS_DDL_ALTER_OBJECT || op->kind == PAXOS_DDL_NOTE_OBJECT)
		return list_make1(object_holder(op->object_ids[0]));
	for (int i = 0; i < op->n_tables; i++)
		holders = lappend(holders, table_holder(op->table_ids[i]));
	return holders;
}

/* The constraints of the holder's parent, if it has one only, and that is an earlier holder. */
static List *
constraints_above(const List *holders, int position)
{
	const ObjectAddress *holder = list_nth(holders, position);
	List *parents = holder->classId == RelationRelationId ? paxos_parents(holder->objectId) : NIL;

	for (int i = 0; list_length(parents) == 1 && i < position; i++)
	{
		const ObjectAddress *other = list_nth(holders, i);

		if (other->objectId == linitial_oid(parents))
			return paxos_not_nulls(other);
	}
	return NIL;
}

/* The pattern has no name unless most of a child's constraints are named after it. */
static PaxosNotNull
pattern_of(const List *constraints)
{
	PaxosNotNull pattern = {.attnum = PATTERN_COLUMN};
	int n_named = 0;
	ListCell *lc;

	foreach (lc, constraints)
	{
		const PaxosNotNull *constraint = lfirst(lc);
		char *table = get_rel_name(constraint->relid);
		char *column = get_attname(constraint->relid, constraint->attnum, true);

		if (table != NULL &&
			strcmp(constraint->name, makeObjectName(table, column, "not_null")) == 0 &&
			2 * ++n_named > list_length(constraints))
		{
			pattern.name = table;
			pattern.is_local = constraint->is_local;
			break;
		}
	}
	return pattern;
}

/* What the constraint is if it only repeats one of those above; or NULL. */
static PaxosNotNull *
repetition(const List *above, const PaxosNotNull *pattern, const PaxosNotNull *constraint)
{
	char *column = above != NIL ? get_attname(constraint->relid, constraint->attnum, true) : NULL;
	AttrNumber attnum;
	ListCell *lc;

	if (column == NULL)
		return NULL;
	attnum = get_attnum(((PaxosNotNull *) linitial(above))->relid, column);
	foreach (lc, above)
	{
		const PaxosNotNull *parents = lfirst(lc);
		PaxosNotNull *repeated;

		if (parents->attnum != attnum)
			continue;
		repeated = palloc(sizeof(PaxosNotNull));
		*repeated = (PaxosNotNull){.oid = constraint->oid,
								   .relid = constraint->relid,
								   .attnum = constraint->attnum,
								   .name = parents->name,
								   .is_valid = parents->is_valid,
								   .is_local = pattern->is_local,
								   .n_parents = 1};
		if (pattern->name != NULL)
			repeated->name = makeObjectName(pattern->name, column, "not_null");
		return repeated;
	}
	return NULL;
}

static char *
fields_of(const PaxosNotNull *c)
{
	return psprintf("%d,%d,%d,%d,%d,%s", c->attnum, c->is_valid, c->no_inherit, c->is_local,
					c->n_parents, quote_identifier(c->name));
}

/* Version 1.3 has not marked a child's constraints as inherited if it got the child from an older server. */
static void
count_parents(PaxosNotNull *constraint)
{
	if (constraint->n_parents > 0 || constraint->no_inherit)
		return;
	constraint->n_parents = list_length(paxos_not_nulls_above(constraint));
	constraint->is_local = constraint->n_parents == 0;
}

char *
paxos_not_null_describe(const PaxosDdlOp *op)
{
	List *holders = paxos_not_null_holders(op);
	StringInfoData out;
	ListCell *lh;
	ListCell *lc;

	initStringInfo(&out);
	foreach (lh, holders)
	{
		List *constraints = paxos_not_nulls(lfirst(lh));
		List *above =
			constraints != NIL ? constraints_above(holders, foreach_current_index(lh)) : NIL;
		PaxosNotNull pattern = pattern_of(above != NIL ? constraints : NIL);

		if (pattern.name != NULL)
			appendStringInfo(&out, ",%d,%s", foreach_current_index(lh), fields_of(&pattern));
		foreach (lc, constraints)
		{
			PaxosNotNull *constraint = lfirst(lc);
			const PaxosNotNull *repeated = repetition(above, &pattern, constraint);

			/* Any other statement could then fail, although its trial has not. */
			if (op->kind == PAXOS_DDL_NOTE)
				count_parents(constraint);
			if (repeated == NULL || strcmp(fields_of(repeated), fields_of(constraint)) != 0)
				appendStringInfo(&out, ",%d,%s", foreach_current_index(lh), fields_of(constraint));
		}
	}
	return out.len > 0 ? psprintf("%d%s", list_length(holders), out.data) : NULL;
}

static int
number_at(const List *fields, int n)
{
	return pg_strtoint32(list_nth(fields, n));
}

/* Changes the constraint to what the fields from '*next' on say of it.  Returns false if they say nothing. */
static bool
read_fields(const List *fields, int *next, int position, PaxosNotNull *constraint)
{
	for (; *next < list_length(fields); *next += N_FIELDS)
	{
		int order = number_at(fields, *next) != position
						? number_at(fields, *next) - position
						: number_at(fields, *next + 1) - constraint->attnum;

		if (order > 0)
			return false;
		if (order < 0)
			continue;
		constraint->is_valid = number_at(fields, *next + 2) != 0;
		constraint->no_inherit = number_at(fields, *next + 3) != 0;
		constraint->is_local = number_at(fields, *next + 4) != 0;
		constraint->n_parents = number_at(fields, *next + 5);
		constraint->name = list_nth(fields, *next + 6);
		return true;
	}
	return false;
}

static void
adopt(const PaxosDdlOp *op, const char *option)
{
	const char *description = paxos_ddl_option(op, option);
	List *holders;
	List *fields;
	int next = 1;
	ListCell *lh;
	ListCell *lc;

	if (description == NULL)
		return;
	if (!SplitIdentifierString(pstrdup(description), ',', &fields) ||
		list_length(fields) % N_FIELDS != 1)
		elog(ERROR, "invalid description of not-null constraints: %s", description);

	/* The command can have got further tables since. */
	holders = list_truncate(paxos_not_null_holders(op), number_at(fields, 0));
	foreach (lh, holders)
	{
		List *above = constraints_above(holders, foreach_current_index(lh));
		PaxosNotNull pattern = {.attnum = PATTERN_COLUMN};

		(void) read_fields(fields, &next, foreach_current_index(lh), &pattern);
		foreach (lc, paxos_not_nulls(lfirst(lh)))
		{
			PaxosNotNull *wanted = lfirst(lc);

			if (!read_fields(fields, &next, foreach_current_index(lh), wanted))
				wanted = repetition(above, &pattern, wanted);
			if (wanted != NULL)
				paxos_not_null_store(wanted);
		}
	}
}

/* Those of the holders that have no constraints on the origin, although they have here. */
static List *
unknown_to_origin(const PaxosDdlOp *op, List *holders)
{
	int major = pg_strtoint32(paxos_ddl_option(op, PAXOS_OPTION_POSTGRES));
	ListCell *lc;

	foreach (lc, holders)
	{
		const ObjectAddress *holder = lfirst(lc);
		int since = holder->classId == RelationRelationId ? PAXOS_NOT_NULL_OF_TABLES
														  : PAXOS_NOT_NULL_OF_DOMAINS;

		if (major >= since || since > PG_MAJORVERSION_NUM || !OidIsValid(holder->objectId))
			holders = foreach_delete_current (holders, lc);
	}
	return holders;
}

/* The script of 1.4 lacks the table. */
static void
mark_checked(const List *holders)
{
	Oid relid = paxos_internal_relid(PAXOS_UNCHECKED_NOT_NULL);
	Relation rel;
	ListCell *lc;

	if (!OidIsValid(relid))
		return;
	rel = table_open(relid, RowExclusiveLock);
	foreach (lc, holders)
	{
		ScanKeyData key;
		SysScanDesc scan;
		HeapTuple row;

		ScanKeyInit(&key, 1, BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(((ObjectAddress *) lfirst(lc))->objectId));
		scan = systable_beginscan(rel, InvalidOid, false, SnapshotSelf, 1, &key);
		while (HeapTupleIsValid(row = systable_getnext(scan)))
			CatalogTupleDelete(rel, &row->t_self);
		systable_endscan(scan);
	}
	table_close(rel, NoLock);
}

void
paxos_not_null_before(const PaxosDdlOp *op)
{
	adopt(op, PAXOS_OPTION_NOT_NULL_BEFORE);
	if (paxos_ddl_option(op, PAXOS_OPTION_NOT_NULL_BEFORE) != NULL)
		mark_checked(paxos_not_null_holders(op));
	if (paxos_ddl_option(op, PAXOS_OPTION_POSTGRES) != NULL)
		paxos_not_null_prepare_older(op, unknown_to_origin(op, paxos_not_null_holders(op)));
}

void
paxos_not_null_after(const PaxosDdlOp *op, int64 number)
{
	List *holders;

	adopt(op, PAXOS_OPTION_NOT_NULL_AFTER);
	if (paxos_ddl_option(op, PAXOS_OPTION_POSTGRES) == NULL)
		return;
	holders = paxos_not_null_holders(op);
	if (op->kind == PAXOS_DDL_CREATE_TABLE)
		holders = lappend(holders, table_holder(number));
	else if (op->kind == PAXOS_DDL_CREATE_OBJECT)
		holders = lappend(holders, object_holder(number));
	paxos_not_null_finish_older(op, unknown_to_origin(op, holders));
}
