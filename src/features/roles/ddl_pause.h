/*
 * ddl_pause.h
 *	  Who waits for the order of roles on a replicated server (roles/ddl_pause.c).
 */
#ifndef PAXOS_ROLES_DDL_PAUSE_H
#define PAXOS_ROLES_DDL_PAUSE_H

#include "utils/snapshot.h"

#include "command/command.h"

#define PAXOS_DROPPED_ROLES "dropped_role"

/* For a session that waits. */
extern px_usec paxos_order_deadline(void);
extern void paxos_order_sleep(void);

/* Is this node a member of that cluster, and has its tables?  It may be -1. */
extern bool paxos_has_data_of(int cluster);

/* In a further database: until this node has applied the release of its last DDL pause.  Returns that epoch; 57P03. */
extern int64 paxos_await_release(void);

/* In a further database, before the trial of DDL.  Returns the roles for paxos_roles_digest(). */
extern List *paxos_roles_before_trial(void);

/* At its slot, the same without waiting. */
extern List *paxos_roles_of_pause(void);

/* The learner, before a command.  It waits a little for another log, and then raises an error that lets it try again. */
extern void paxos_order_await(const PaxosCommand *command, px_slot slot);

/* Set with that error.  Such an attempt has been pause enough. */
extern bool paxos_order_has_waited;

/* The learner of a member, in each round.  Further databases do not serve until their root has once been up to date. */
extern void paxos_order_look_after_start(void);

/* What a snapshot of a further database says of the roles that it names; and the same check where it is loaded. */
extern List *paxos_order_describe(List *changes, Snapshot snapshot);
extern void paxos_order_await_snapshot(const char *description);

/* A role that the root's log has dropped is still needed by a further database here. */
extern void paxos_role_drop_later(Oid role);

#endif /* PAXOS_ROLES_DDL_PAUSE_H */
