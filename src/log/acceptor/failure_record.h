/*
 * failure_record.h
 *	  This node's durable records of commands that cannot be applied (acceptor/failure_record.c).
 */
#ifndef PAXOS_ACCEPTOR_FAILURE_RECORD_H
#define PAXOS_ACCEPTOR_FAILURE_RECORD_H

#include "nodes/pg_list.h"

#include "base/shmem.h"
#include "core/px_failure.h"

typedef struct PaxosFailureRecord
{
	px_slot slot;
	uint32 command; /* its index in the slot */
	px_record state;
	int sqlstate;                   /* PROMISED: this node's error; otherwise the result */
	px_node set_origin;             /* for a write set; 0: any other command, or not known */
	char message[PAXOS_ERROR_TEXT]; /* of this node's error; empty if it has had none */
} PaxosFailureRecord;

/*
 * In a transaction: the record of a command as committed now, and the first promise for an earlier
 * command of its slot.  The state is NONE where there is none.
 */
extern void paxos_failure_record_read(px_slot slot, uint32 command, PaxosFailureRecord *record,
									  PaxosFailureRecord *earlier);

/*
 * The rest is for the learner, outside of a transaction.  It is the only writer, and keeps in
 * memory the records that it may still need: a list of PaxosFailureRecord.
 */
extern List *paxos_failure_records;

/* Read them anew.  Returns what paxos_failure_store_lost() has stored, or 0. */
extern px_slot paxos_failure_records_load(px_slot applied);

/* From the table, for a slot that may have been applied. */
extern void paxos_failure_record_reread(px_slot slot, uint32 command, PaxosFailureRecord *record);

/* In memory; NULL: there is none. */
extern PaxosFailureRecord *paxos_failure_record_find(px_slot slot, uint32 command);

/* Insert or replace a record, or delete it if its state is NONE.  Flushed on return. */
extern void paxos_failure_record_store(const PaxosFailureRecord *record, px_slot applied);

/* Slots up to this one may have been applied before a crash.  Flushed on return. */
extern void paxos_failure_store_lost(px_slot up_to);

#endif /* PAXOS_ACCEPTOR_FAILURE_RECORD_H */
