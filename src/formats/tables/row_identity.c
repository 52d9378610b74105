/*
 * row_identity.c
 *	  What identifies a row of a table without a primary key (protocol.md § 6).
 *
 * A row is identified by its values in a unique index that a foreign key could refer to, if it has no null there.
 * That identity survives an update of other columns, as FOR KEY SHARE requires.  Any other row is identified by
 * all its values.  Equal rows then have one identity, and a change of any of them has the same effect on the table.
 *
 * Values count as their text, in which they travel, so types need no equality operator.  Generated columns are left
 * out of a whole row: they add nothing, and a node that loads a snapshot computes them anew.  Neither holds for those
 * that only the origin computes (tables/origin_only.c): DDL can change their results, or these can vary between nodes.
 *
 * Every node must choose alike.  Indexes are therefore ranked by their columns, and not by their OIDs.  Pending
 * indexes do not count, not even after REINDEX has made one valid.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "catalog/pg_index.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/digest.h"
#include "tables/origin_only.h"
#include "tables/pending_index.h"
#include "tables/row_identity.h"
#include "tables/row_key.h"
#include "values/value_text.h"

struct PaxosIdentity
{
	int64 table_id;
	List *unique; /* of PaxosIdentityColumns, the preferred ones first */
	PaxosIdentityColumns *whole;
	Oid *folded;      /* by column: its base type, or InvalidOid if its text is digested */
	FmgrInfo *output; /* by column */
};

static PaxosIdentityColumns *
make_columns(int room, bool unique)
{
	PaxosIdentityColumns *columns =
		palloc0(offsetof(PaxosIdentityColumns, attnum) + sizeof(AttrNumber) * room);

	columns->unique = unique;
	return columns;
}

static bool
can_be_referenced(Relation index)
{
	Form_pg_index form = index->rd_index;

	return form->indisunique && form->indimmediate && form->indisvalid &&
		   !paxos_index_is_pending(RelationGetRelid(index)) &&
		   heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL) &&
		   heap_attisnull(index->rd_indextuple, Anum_pg_index_indexprs, NULL);
}

static PaxosIdentityColumns *
columns_of_index(Relation index)
{
	int n = IndexRelationGetNumberOfKeyAttributes(index);
	PaxosIdentityColumns *columns = make_columns(n, true);

	for (; columns->n < n; columns->n++)
		columns->attnum[columns->n] = index->rd_index->indkey.values[columns->n];
	return columns;
}

static PaxosIdentityColumns *
columns_of_row(Relation rel, bool generated)
{
	TupleDesc desc = RelationGetDescr(rel);
	PaxosIdentityColumns *columns = make_columns(desc->natts, false);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (!att->attisdropped && (generated || att->attgenerated == '\0' ||
								   paxos_column_is_origin_only(desc, att->attnum)))
			columns->attnum[columns->n++] = att->attnum;
	}
	return columns;
}

static int
compare_columns(const ListCell *a, const ListCell *b)
{
	const PaxosIdentityColumns *x = lfirst(a);
	const PaxosIdentityColumns *y = lfirst(b);
	int order = x->n - y->n;

	for (int i = 0; order == 0 && i < x->n; i++)
		order = x->attnum[i] - y->attnum[i];
	return order;
}

PaxosIdentity *
paxos_identity_of(Relation rel, int64 table_id)
{
	TupleDesc desc = RelationGetDescr(rel);
	PaxosIdentity *identity = palloc0(sizeof(PaxosIdentity));
	List *indexes = RelationGetIndexList(rel);
	ListCell *lc;

	identity->table_id = table_id;
	foreach (lc, indexes)
	{
		Relation index = index_open(lfirst_oid(lc), AccessShareLock);

		if (can_be_referenced(index))
			identity->unique = lappend(identity->unique, columns_of_index(index));
		index_close(index, AccessShareLock);
	}
	list_free(indexes);
	list_sort(identity->unique, compare_columns);

	identity->whole = columns_of_row(rel, false);
	if (identity->whole->n == 0)
		identity->whole = columns_of_row(rel, true);

	identity->output = paxos_outputs(desc);
	identity->folded = palloc0(sizeof(Oid) * Max(desc->natts, 1));
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (!att->attisdropped && paxos_key_tells_apart(getBaseType(att->atttypid)))
			identity->folded[i] = getBaseType(att->atttypid);
	}
	return identity;
}

static bool
has_null(const PaxosIdentityColumns *columns, TupleTableSlot *row)
{
	for (int i = 0; i < columns->n; i++)
	{
		if (slot_attisnull(row, columns->attnum[i]))
			return true;
	}
	return false;
}

const PaxosIdentityColumns *
paxos_identity_columns(const PaxosIdentity *identity, TupleTableSlot *row)
{
	ListCell *lc;

	foreach (lc, identity->unique)
	{
		if (!has_null(lfirst(lc), row))
			return lfirst(lc);
	}
	return identity->whole;
}

uint64
paxos_identity_key(const PaxosIdentity *identity, TupleTableSlot *row)
{
	const PaxosIdentityColumns *columns = paxos_identity_columns(identity, row);
	/* The 0, which is no column, sets it apart from the keys of unique values. */
	uint64 digest = paxos_digest_fold(paxos_digest_fold(0, (uint64) identity->table_id), 0);

	for (int i = 0; i < columns->n; i++)
	{
		AttrNumber attnum = columns->attnum[i];
		Oid type = identity->folded[attnum - 1];
		bool isnull;
		Datum value = slot_getattr(row, attnum, &isnull);

		if (isnull)
			continue;
		digest = paxos_digest_fold(digest, (uint64) attnum);
		if (OidIsValid(type))
			digest = paxos_key_fold(digest, type, value);
		else
			digest =
				paxos_digest_text(digest, paxos_fixed_output(&identity->output[attnum - 1], value));
	}
	return Max(digest, 1);
}
