/*
 * apply.h
 *	  paxos_record_changes() at its slot (feed/apply.c).
 */
#ifndef PAXOS_FEED_APPLY_H
#define PAXOS_FEED_APPLY_H

#include "command/command.h"

/* PAXOS_DDL_RECORD. */
extern void paxos_record_apply(const PaxosDdlOp *op);

#endif /* PAXOS_FEED_APPLY_H */
