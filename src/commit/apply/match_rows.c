/*
 * match_rows.c
 *	  Matching wanted rows with the rows of a table, in bounded memory.
 *
 * This is a merge join on the rows' digests.  A third sort puts its result back into the order of the requests.  Each
 * sort uses work_mem, and then temporary files.  Entries are compared as bytea, so their numbers are big-endian.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "utils/tuplesort.h"

#include "apply/match_rows.h"
#include "base/compat.h"

typedef struct Entry
{
	uint64 position;       /* of the request, in answers; otherwise 0 */
	PaxosRowDigest digest; /* so requests and rows are sorted by this */
	uint64 number;         /* of the request; 0 for a row */
	ItemPointerData tid;   /* invalid for a request, and in the answer for a missing row */
} Entry;

#define ENTRY_BYTES (offsetof(Entry, tid) + sizeof(ItemPointerData))

struct PaxosMatcher
{
	bool reuse;
	uint64 n_requests;
	Tuplesortstate *requests;
	Tuplesortstate *rows;
	Tuplesortstate *answers;
};

static Tuplesortstate *
begin_sort(void)
{
	return tuplesort_begin_datum(BYTEAOID, ByteaLessOperator, InvalidOid, false, work_mem, NULL,
								 TUPLESORT_NONE);
}

static void
put(Tuplesortstate *sort, const Entry *entry)
{
	union
	{
		struct varlena header;
		int32 alignment;
		char bytes[VARHDRSZ + ENTRY_BYTES];
	} value;

	SET_VARSIZE(&value, sizeof(value.bytes));
	memcpy(value.bytes + VARHDRSZ, entry, ENTRY_BYTES);
	tuplesort_putdatum(sort, PointerGetDatum(&value), false);
}

static bool
get(Tuplesortstate *sort, Entry *entry)
{
	Datum value;
	bool isnull;

	CHECK_FOR_INTERRUPTS();
	if (!PaxosSortCopyNext(sort, &value, &isnull))
		return false;
	memcpy(entry, VARDATA_ANY(DatumGetPointer(value)), ENTRY_BYTES);
	pfree(DatumGetPointer(value));
	return true;
}

static int
compare(const PaxosRowDigest *a, const PaxosRowDigest *b)
{
	return memcmp(a->bytes, b->bytes, sizeof(a->bytes));
}

PaxosMatcher *
paxos_match_begin(bool reuse)
{
	PaxosMatcher *m = palloc(sizeof(PaxosMatcher));

	*m = (PaxosMatcher){reuse, 0, begin_sort(), begin_sort(), begin_sort()};
	return m;
}

void
paxos_match_want(PaxosMatcher *m, const PaxosRowDigest *digest)
{
	m->n_requests++;
	put(m->requests, &(Entry){.digest = *digest, .number = pg_hton64(m->n_requests)});
}

void
paxos_match_offer(PaxosMatcher *m, const PaxosRowDigest *digest, ItemPointerData tid)
{
	if (m->n_requests > 0)
		put(m->rows, &(Entry){.digest = *digest, .tid = tid});
}

void
paxos_match_run(PaxosMatcher *m)
{
	Entry request;
	Entry row;
	Entry last = {0}; /* the row that was taken last */
	bool has_row;

	tuplesort_performsort(m->requests);
	tuplesort_performsort(m->rows);
	has_row = get(m->rows, &row);
	while (get(m->requests, &request))
	{
		while (has_row && compare(&row.digest, &request.digest) < 0)
			has_row = get(m->rows, &row);
		if (has_row && compare(&row.digest, &request.digest) == 0)
		{
			request.tid = row.tid;
			last = row;
			has_row = get(m->rows, &row);
		}
		else if (m->reuse && compare(&last.digest, &request.digest) == 0)
			request.tid = last.tid;
		request.position = request.number;
		put(m->answers, &request);
	}
	tuplesort_performsort(m->answers);
}

bool
paxos_match_next(PaxosMatcher *m, const PaxosRowDigest *digest, ItemPointer tid)
{
	Entry answer;

	if (!get(m->answers, &answer) || compare(&answer.digest, digest) != 0)
		elog(ERROR, "the rows of a write set were not taken in the order of their requests");
	*tid = answer.tid;
	return ItemPointerIsValid(tid);
}

void
paxos_match_end(PaxosMatcher *m)
{
	tuplesort_end(m->requests);
	tuplesort_end(m->rows);
	tuplesort_end(m->answers);
	pfree(m);
}
