/*
 * root.h
 *	  What a statement about a database does in the root (server/root.c).  All but the first start a database worker there, and wait.
 */
#ifndef PAXOS_SERVER_ROOT_H
#define PAXOS_SERVER_ROOT_H

#include "replicated/server.h"
#include "server/further.h"

/* In the root itself.  Returns whether the step has changed anything. */
extern bool paxos_root_submit(PaxosServerOp op);

/* This node applies what the root has acknowledged. */
extern void paxos_root_catch_up(PaxosRootView *root);

/* Lists the database of that place, which exists here.  42P04, 53400.  Returns how many voters can be reached. */
extern int paxos_root_list(int cluster);

/* Each of these returns when the members that can be reached have followed. */
extern void paxos_root_ready(int64 number);
extern void paxos_root_rename(int64 number, const char *name);
extern void paxos_root_drop(int64 number, bool force);

/* In the root itself: the same for what this node has applied; and an error unless all members have room for so many. */
extern void paxos_root_await_members(int64 number);
extern int paxos_root_require_room(int wanted, const char *name, bool converts, int *voters);

#endif /* PAXOS_SERVER_ROOT_H */
