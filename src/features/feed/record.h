/*
 * record.h
 *	  paxos.change: what became of the rows of recorded tables (feed/record.c).
 */
#ifndef PAXOS_FEED_RECORD_H
#define PAXOS_FEED_RECORD_H

#include "executor/tuptable.h"

#include "command/command.h"

/* What is said of a change: a row came, was changed or went; all rows went; the definition, and
 * perhaps rows, changed. */
#define PAXOS_CHANGE_INSERT 'I'
#define PAXOS_CHANGE_UPDATE 'U'
#define PAXOS_CHANGE_DELETE 'D'
#define PAXOS_CHANGE_TRUNCATE 'T'
#define PAXOS_CHANGE_ALTER 'A'

/* Not a change: those of a transaction stand elsewhere. */
#define PAXOS_CHANGE_SET 'S'

/* Columns of paxos.change; src/sql/1.1/90-change.sql. */
#define PAXOS_CHANGE_TABLE_ID 1
#define PAXOS_CHANGE_POSITION 2
#define PAXOS_CHANGE_NUMBER 3
#define PAXOS_CHANGE_OP 4
#define PAXOS_CHANGE_LOG_TIME 5
#define PAXOS_CHANGE_OLD 6
#define PAXOS_CHANGE_NEW 7
#define PAXOS_CHANGE_ROWS 8 /* beside images: their PaxosLayout; null if version 1.1 wrote them */
#define PAXOS_CHANGE_COLUMNS 8

/* Learner: what the next command changes is recorded at this position; 0: it is not. */
extern void paxos_change_begin(int64 position, uint64 log_time_us);
extern int64 paxos_change_position(void);

/*
 * Session: what follows is recorded under a number of the transaction.  In its turn, when the position
 * is known, that is said for each of its tables.
 */
extern void paxos_change_begin_here(void);
extern void paxos_change_decided(int64 position, uint64 log_time_us);

/*
 * Of a table that is recorded: a row before, or NULL, and after; or 'op' alone.  Nothing comes of a row
 * that neither was nor is.
 */
extern void paxos_change_row(int64 table_id, TupleTableSlot *old, TupleTableSlot *new);
extern void paxos_change_note(int64 table_id, char op);

/* Of the tables that are recorded: those that the set truncates; those of a definition; those of a
 * set with definitions, and unless 'rows_listed' also those whose rows it has changed. */
extern void paxos_change_truncates(const PaxosWriteSet *set);
extern void paxos_change_defines(const PaxosDdlOp *op);
extern void paxos_change_set_defines(const PaxosWriteSet *set, bool rows_listed);

#endif /* PAXOS_FEED_RECORD_H */
