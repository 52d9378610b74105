/*
 * change_feed.h
 *	  paxos_record_changes() at its slot (apply/change_feed.c).
 */
#ifndef PAXOS_APPLY_CHANGE_FEED_H
#define PAXOS_APPLY_CHANGE_FEED_H

#include "command/command.h"

/* PAXOS_DDL_RECORD. */
extern void paxos_record_apply(const PaxosDdlOp *op);

#endif /* PAXOS_APPLY_CHANGE_FEED_H */
