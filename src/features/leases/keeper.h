/*
 * keeper.h
 *	  The process "paxos keeper" (leases/keeper.c).
 */
#ifndef PAXOS_LEASES_KEEPER_H
#define PAXOS_LEASES_KEEPER_H

#include "base/compat.h"
#include "command/command.h"
#include "core/px_keeper.h"

extern PGDLLEXPORT void paxos_keeper_main(Datum arg);

/* Adds a heartbeat of that node to a command.  'initial' is its counter if it has none yet. */
extern void paxos_keeper_add_beat(PaxosTxn *txn, px_node node, int64 initial);

/* Adds the end of a session that the node has struck out. */
extern void paxos_keeper_add_gone(PaxosTxn *txn, px_node node, const px_kept *session);

#endif /* PAXOS_LEASES_KEEPER_H */
