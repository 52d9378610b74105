/*
 * beginning.h
 *	  How a server begins to vote in a further database that another has founded (server/beginning.c).
 */
#ifndef PAXOS_SERVER_BEGINNING_H
#define PAXOS_SERVER_BEGINNING_H

#include "replicated/server.h"
#include "server/further.h"

/* The three steps, for the launcher.  The second is durable when its transaction commits. */
extern void paxos_beginning_record(int cluster, const PaxosRootView *root);
extern void paxos_beginning_note(int64 number, px_node self);
extern void paxos_beginning_finish(int cluster, const PaxosRootView *root);

/* In the root: an error if this node has taken the second step before. */
extern void paxos_beginning_require_first(const PaxosListed *row, px_node self);

/* In the root: the database is gone for good. */
extern void paxos_beginning_forget(int64 number);

/* In a further database that has the root's ids, an error that says how the server gets a new one. */
extern void paxos_refuse_own_id(void);

#endif /* PAXOS_SERVER_BEGINNING_H */
