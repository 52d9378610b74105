/*
 * send_parts.h
 *	  Rows on their way into the log, in parts, where a session sends them: those of a write
 *	  set (writeset/assemble.c), and those of a table that becomes a consensus table
 *	  (convert/become.c).
 */
#ifndef PAXOS_SESSION_SEND_PARTS_H
#define PAXOS_SESSION_SEND_PARTS_H

#include "access/attnum.h"
#include "executor/tuptable.h"
#include "fmgr.h"
#include "utils/relcache.h"

#include "command/command.h"
#include "values/row_size.h"

/* No set has more of them: before version 4, and since. */
#define PAXOS_MAX_PARTS_1_1 8192
#define PAXOS_MAX_PARTS PG_INT32_MAX

/* A set of more than this goes in parts of about so much. */
#define PAXOS_PART_BYTES (PX_MAX_COMMAND_BYTES / 2)

/* Rows that have been described and are not sent. */
typedef struct PaxosPartRows
{
	MemoryContext cxt;  /* holds what they refer to; reset when they have been sent */
	PaxosWriteSet body; /* the tables in it are the caller's */
	int room;
	Size bytes;
} PaxosPartRows;

/* A number for a set of this node. */
extern uint64 paxos_part_new_set(void);

/*
 * A column, or all columns of a row, as they travel, in the current context, by
 * paxos_outputs() of the table; return what they take.  A row that another node might be unable
 * to read or to index raises an error.  'parsed' is paxos_parsed_arguments() of the table.  The
 * values of the columns in 'kept' are left out (command/kept_value.h).
 */
extern Size paxos_part_put_column(PaxosColumn *out, AttrNumber attnum, FmgrInfo *outputs,
								  Datum value, bool isnull);
extern Size paxos_part_put_row(PaxosSetRow *out, Relation rel, TupleTableSlot *row,
							   FmgrInfo *outputs, List *parsed, const Bitmapset *kept);

/* The same error for a key column of a row that a write set changes, deletes or locks.  It runs no user's function. */
extern void paxos_part_check_key(const FormData_pg_attribute *att, Datum value, const char *text);

/* Raises an error if a row that takes so many bytes, with its key, cannot be sent. */
extern void paxos_part_check_row(Relation rel, TupleTableSlot *row, const PaxosSetRow *described,
								 Size bytes);

/* Raises an error if a command of so many bytes, or a row in its operations, is too large. */
extern void paxos_part_check_command(const PaxosCommand *command, Size len);

/*
 * Begin to gather rows; is there room for one more; add it, described in rows->cxt (which must
 * be the current context); they have been sent, and what described them is gone.
 */
extern void paxos_part_begin_rows(PaxosPartRows *rows, MemoryContext parent);
extern bool paxos_part_has_room(const PaxosPartRows *rows, Size bytes);
extern void paxos_part_add_row(PaxosPartRows *rows, const PaxosSetRow *row, Size bytes);
extern void paxos_part_empty(PaxosPartRows *rows);

/* Send one part, and wait until it is applied here; its errors, and paxos_submit_part()'s.  False:
 * PX_PART_MET. */
extern bool paxos_part_send(uint64 set, uint32 number, const PaxosWriteSet *body);

/* Sends an empty part, and waits for it.  It has no effect if a part with that number has arrived. */
extern void paxos_part_fill(uint64 set, uint32 number);

/* Returns the number of the next part, after '*n_sent' others, and counts it.  Raises an error at the limit. */
extern uint32 paxos_part_count(uint32 *n_sent);

/*
 * Sends a part that holds no table, without waiting: the next one can be put together while it is
 * on its way.  Its errors come with the next one, or when the last one is waited for, as it has to be
 * before anything else is sent.  A large row takes several parts; '*n_sent' counts them.
 */
extern void paxos_part_send_ahead(uint64 set, uint32 *n_sent, const PaxosWriteSet *body);
extern void paxos_part_settle(void);

/* Sends a copy of a write set as its last part, and counts that in the set.  Waits until it is applied here. */
extern void paxos_part_announce(PaxosCommand *set);

/* The parts need not be kept; or are to be, for another while.  Raise nothing and do not wait. */
extern void paxos_part_give_up(uint64 set);
extern void paxos_part_keep(uint64 set);

#endif /* PAXOS_SESSION_SEND_PARTS_H */
