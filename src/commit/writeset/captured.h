/*
 * captured.h
 *	  What writeset/capture.c, announce.c and changed_rows.c share.  Other files use writeset/capture.h.
 */
#ifndef PAXOS_WRITESET_CAPTURED_H
#define PAXOS_WRITESET_CAPTURED_H

#include "writeset/capture.h"

/* Of the running transaction, or NULL. */
extern PaxosCapture *paxos_captured;

/* Room for one more in an array of the set. */
#define PAXOS_MAKE_ROOM(n, room, array)                                                      \
	do                                                                                       \
	{                                                                                        \
		if ((n) == (room))                                                                   \
		{                                                                                    \
			int more = Max(16, 2 * (room));                                                  \
			(array) = (array) == NULL                                                        \
						  ? MemoryContextAlloc(paxos_captured->cxt, sizeof(*(array)) * more) \
						  : repalloc_huge((array), sizeof(*(array)) * more);                 \
			(room) = more;                                                                   \
		}                                                                                    \
	} while (0)

static inline PaxosCaptureTable *
paxos_capture_find(Oid relid)
{
	for (int i = 0; paxos_captured != NULL && i < paxos_captured->n_tables; i++)
	{
		if (paxos_captured->tables[i].relid == relid)
			return &paxos_captured->tables[i];
	}
	return NULL;
}

/* writeset/capture.c.  Keys and entries are added after a mark, which notes their subtransaction. */
extern void paxos_capture_make(void);
extern void paxos_require_uncertified(void);
extern void paxos_capture_take(PaxosCaptureTable *t, uint16 what);
extern void paxos_capture_mark(void);
extern void paxos_capture_key(uint64 key, PaxosHold hold);
extern void paxos_capture_entry(int table, uint8 what, char *bytes, uint32 len);

/* writeset/announce.c */
extern void paxos_capture_begin(bool changes);
extern PaxosCaptureTable *paxos_capture_table(Oid relid);

/* writeset/changed_rows.c */
extern void paxos_note_emptied(void);

#endif /* PAXOS_WRITESET_CAPTURED_H */
