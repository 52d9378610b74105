/*
 * apply.c
 *	  What applying a write set needs for logical replication, besides its rows (apply/write_set.c).
 *
 * In a table without a primary key, all old rows are found before the first is changed (apply/find_rows.c).  A version that the
 * set itself creates and changes again therefore has a name, and its place is kept between the two changes.
 *
 * A message that is not transactional is emitted again if the slot is retried.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xlog.h"
#include "fmgr.h"
#include "replication/message.h"
#include "utils/fmgrprotos.h"

#include "base/compat.h"
#include "logical/apply.h"
#include "logical/progress.h"

typedef struct VersionName
{
	int64 table_id;
	uint64 version;
} VersionName;

typedef struct Version
{
	VersionName name; /* hash key */
	ItemPointerData tid;
} Version;

static void
emit_message(const PaxosColumn *columns)
{
	bytea *content = DatumGetByteaPP(
		DirectFunctionCall1(byteain, CStringGetDatum(columns[PAXOS_MESSAGE_CONTENT].text)));

	(void) PaxosLogMessage(columns[PAXOS_MESSAGE_PREFIX].text, VARDATA_ANY(content),
						   VARSIZE_ANY_EXHDR(content),
						   columns[PAXOS_MESSAGE_TRANSACTIONAL].text[0] == 't');
}

void
paxos_apply_extra_row(const PaxosSetRow *row)
{
	if (row->what == PAXOS_ROW_PROGRESS)
		paxos_logical_progress_apply(row);
	else if (XLogLogicalInfoActive())
		emit_message(row->row);
}

void
paxos_versions_put(HTAB **versions, MemoryContext cxt, int64 table_id, uint64 version,
				   ItemPointerData tid)
{
	HASHCTL ctl = {.keysize = sizeof(VersionName), .entrysize = sizeof(Version), .hcxt = cxt};
	VersionName name = {table_id, version};

	if (*versions == NULL)
		*versions =
			hash_create("paxos named versions", 16, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	((Version *) hash_search(*versions, &name, HASH_ENTER, NULL))->tid = tid;
}

bool
paxos_versions_take(HTAB *versions, int64 table_id, uint64 version, ItemPointer tid)
{
	VersionName name = {table_id, version};
	const Version *found = versions != NULL ? hash_search(versions, &name, HASH_FIND, NULL) : NULL;

	if (found == NULL)
		return false;
	*tid = found->tid;
	(void) hash_search(versions, &name, HASH_REMOVE, NULL);
	return true;
}
