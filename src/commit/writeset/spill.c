/*
 * spill.c
 *	  Records in a temporary file, in the order in which they came: what a large
 *	  transaction has captured and memory should not hold (writeset/capture.c).
 *
 * Only put at the end, cut off at the end (a savepoint is rolled back), and read in
 * order.  Nothing is looked up: a row that is changed twice may stand here
 * twice, which costs work and changes nothing, for what is sent of it is what it is at the
 * end.
 *
 * The file belongs to the top transaction's resource owner, whatever subtransaction made
 * it: with its own, a savepoint that is rolled back would take along what was
 * captured before it.  A crash leaves a file that the server's start removes.
 *
 * It is not a BufFile, which writes its buffer when it seeks or is closed.  After a failed write, the rollback
 * would fail in the same way.  Here only paxos_spill_put() writes, and readers have their own position.
 *
 * A record: u32 tag | u32 length | bytes, as they are in memory here.
 */
#include "postgres.h"

#include "commands/tablespace.h"
#include "pgstat.h"
#include "storage/fd.h"
#include "utils/resowner.h"

#include "writeset/spill.h"

#define WRITTEN_AT_ONCE 32768

typedef struct Head
{
	uint32 tag;
	uint32 len;
} Head;

struct PaxosSpill
{
	File file;
	int64 n;             /* records */
	off_t written;       /* what the file has beyond this offset is not valid */
	StringInfoData tail; /* the records that follow */
};

struct PaxosSpillReader
{
	const PaxosSpill *spill;
	int64 n;      /* records before the next one */
	off_t offset; /* of what follows the buffer */
	int len;
	int at;
	char buffer[BLCKSZ];
};

PaxosSpill *
paxos_spill_create(MemoryContext cxt)
{
	MemoryContext old = MemoryContextSwitchTo(cxt);
	ResourceOwner owner = CurrentResourceOwner;
	PaxosSpill *spill = palloc0(sizeof(PaxosSpill));

	initStringInfo(&spill->tail);
	PrepareTempTablespaces();
	CurrentResourceOwner = TopTransactionResourceOwner;
	spill->file = OpenTemporaryFile(false);
	CurrentResourceOwner = owner;
	MemoryContextSwitchTo(old);
	return spill;
}

static void
write_tail(PaxosSpill *spill)
{
	for (int done = 0, n; done < spill->tail.len; done += n)
	{
		n = (int) FileWrite(spill->file, spill->tail.data + done, spill->tail.len - done,
							spill->written + done, WAIT_EVENT_BUFFILE_WRITE);
		if (n <= 0)
			ereport(ERROR,
					(errcode_for_file_access(), errmsg("could not write to a temporary file: %m")));
	}
	spill->written += spill->tail.len;
	resetStringInfo(&spill->tail);
}

void
paxos_spill_put(PaxosSpill *spill, uint32 tag, const void *bytes, uint32 len)
{
	StringInfo tail = &spill->tail;
	Head head = {tag, len};
	int size = (int) (sizeof(head) + len);

	if (tail->len + size >= WRITTEN_AT_ONCE)
		write_tail(spill);
	enlargeStringInfo(tail, size);
	memcpy(tail->data + tail->len, &head, sizeof(head));
	memcpy(tail->data + tail->len + sizeof(head), bytes, len);
	tail->len += size;
	spill->n++;
}

int64
paxos_spill_count(const PaxosSpill *spill)
{
	return spill->n;
}

PaxosSpillMark
paxos_spill_tell(PaxosSpill *spill)
{
	return (PaxosSpillMark){spill->n, spill->written + spill->tail.len};
}

void
paxos_spill_cut(PaxosSpill *spill, PaxosSpillMark mark)
{
	spill->n = mark.n;
	spill->written = Min(spill->written, mark.offset);
	spill->tail.len = (int) (mark.offset - spill->written);
}

PaxosSpillReader *
paxos_spill_read_from(const PaxosSpill *spill, PaxosSpillMark mark)
{
	PaxosSpillReader *reader = palloc0(sizeof(PaxosSpillReader));

	reader->spill = spill;
	reader->n = mark.n;
	reader->offset = mark.offset;
	return reader;
}

static void
fill_buffer(PaxosSpillReader *reader)
{
	const PaxosSpill *spill = reader->spill;

	if (reader->offset < spill->written)
		reader->len = (int) FileRead(spill->file, reader->buffer,
									 (int) Min(BLCKSZ, spill->written - reader->offset),
									 reader->offset, WAIT_EVENT_BUFFILE_READ);
	else
	{
		int from = (int) (reader->offset - spill->written);

		reader->len = Min(BLCKSZ, spill->tail.len - from);
		memcpy(reader->buffer, spill->tail.data + from, reader->len);
	}
	if (reader->len <= 0)
		ereport(ERROR,
				(errcode_for_file_access(), errmsg("could not read from a temporary file: %m")));
	reader->offset += reader->len;
	reader->at = 0;
}

static void
read_exactly(PaxosSpillReader *reader, void *to, int len)
{
	for (int done = 0, n; done < len; done += n)
	{
		if (reader->at == reader->len)
			fill_buffer(reader);
		n = Min(len - done, reader->len - reader->at);
		memcpy((char *) to + done, reader->buffer + reader->at, n);
		reader->at += n;
	}
}

bool
paxos_spill_next(PaxosSpillReader *reader, uint32 *tag, StringInfo into)
{
	Head head = {0};

	if (reader->n == reader->spill->n)
	{
		pfree(reader);
		return false;
	}
	read_exactly(reader, &head, sizeof(head));
	resetStringInfo(into);
	enlargeStringInfo(into, (int) head.len);
	read_exactly(reader, into->data, (int) head.len);
	into->len = (int) head.len;
	reader->n++;
	*tag = head.tag;
	return true;
}

void
paxos_spill_close(PaxosSpill *spill)
{
	FileClose(spill->file);
	pfree(spill->tail.data);
	pfree(spill);
}
