/*
 * bootstrap.h
 *	  What is replicated of the bootstrap superuser (roles/bootstrap.c).
 */
#ifndef PAXOS_ROLES_BOOTSTRAP_H
#define PAXOS_ROLES_BOOTSTRAP_H

#include "utils/snapshot.h"

#include "net/connection.h"

/* In the following, 'part' is the name of an attribute, or NULL for the settings. */
extern bool paxos_bootstrap_can_share(const char *part);
extern bool paxos_bootstrap_is_shared(const char *part, Snapshot snapshot);

/* A change of the part is being applied.  The caller keeps other changes of the role out. */
extern void paxos_bootstrap_share(const char *part);

/* The name of a member that the nodes may reach with its bootstrap superuser's password; or NULL. */
extern const char *paxos_bootstrap_password_user(void);

/* Before a server is added, whose password the snapshot is going to replace: warns, or raises 55000. */
extern void paxos_bootstrap_check_newcomer(PaxosConn *conn);

#endif /* PAXOS_ROLES_BOOTSTRAP_H */
