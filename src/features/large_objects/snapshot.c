/*
 * snapshot.c
 *	  Large objects in a snapshot.
 *
 * They are the rows of the part paxos.large_object, which a snapshot has only if there are any.  A piece is encoded like a
 * part of a write set, and applied like one.  The sender keeps no lock on the catalogs between pieces.
 *
 * No state.
 */
#include "postgres.h"

#include "fmgr.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "base/error.h"
#include "large_objects/apply.h"
#include "large_objects/rows.h"
#include "large_objects/snapshot.h"

static void
put_pages(PaxosLargeObjectCursor *cursor, const PaxosLargeObjectRows *to, Snapshot snapshot)
{
	PaxosPageScan pages = paxos_pages_begin(cursor->object, cursor->page, PG_INT32_MAX, snapshot);

	while ((cursor->in_pages = paxos_pages_next(&pages)) && to->rows->bytes < PAXOS_PART_BYTES)
		paxos_large_object_put_page(to, &pages, false);
	cursor->page = pages.page;
	paxos_pages_end(&pages);
}

static void
put_objects(PaxosLargeObjectCursor *cursor, const PaxosLargeObjectRows *to, Snapshot snapshot)
{
	while (to->rows->bytes < PAXOS_PART_BYTES)
	{
		if (!cursor->in_pages)
		{
			Oid next = paxos_large_object_next(cursor->object, snapshot);

			if (!OidIsValid(next))
				return;
			*cursor = (PaxosLargeObjectCursor){.object = next};
			paxos_large_object_put(to, next, snapshot);
		}
		put_pages(cursor, to, snapshot);
	}
}

bytea *
paxos_large_objects_piece(PaxosLargeObjectCursor *cursor, Snapshot snapshot, int64 *count)
{
	PaxosSetTable table = {PAXOS_LARGE_OBJECT_TABLE_ID, PAXOS_TABLE_CHANGED};
	PaxosCommand command = {.kind = PAXOS_COMMAND_PART, .u.part = {.set = 1, .number = 1}};
	PaxosPartRows rows;
	bytea *piece;
	char *bytes;
	Size len;

	paxos_part_begin_rows(&rows, CurrentMemoryContext);
	put_objects(cursor, &(PaxosLargeObjectRows){&rows}, snapshot);
	*count = rows.body.n_rows;
	if (*count == 0)
		return NULL;
	command.u.part.body = rows.body;
	command.u.part.body.n_tables = 1;
	command.u.part.body.tables = &table;
	bytes = paxos_command_encode(&command, &len);
	piece = palloc(VARHDRSZ + len);
	SET_VARSIZE(piece, VARHDRSZ + len);
	memcpy(VARDATA(piece), bytes, len);
	return piece;
}

void
paxos_large_objects_load_piece(const char *bytes, int len)
{
	PaxosCommand command;

	if (!paxos_command_decode(bytes, len, &command) || command.kind != PAXOS_COMMAND_PART)
		ereport(ERROR, (errcode(ERRCODE_PROTOCOL_VIOLATION),
						errmsg("the large objects of the snapshot are malformed")));
	paxos_large_objects_apply(&command.u.part.body);
}
