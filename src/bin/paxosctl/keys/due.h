/*
 * due.h
 *	  Whether the cluster's keys have to be replaced, or have been.
 */
#ifndef PAXOSCTL_KEYS_DUE_H
#define PAXOSCTL_KEYS_DUE_H

#include "cluster.h"

/* The row of paxos.certificates().  Its fields are NULL if the member cannot be asked. */
extern PGresult *certificates_of(PGconn *conn);

/* Before a member is removed: tells all members that can be reached, or one, that it has their keys.  Never exits. */
extern void mark_keys_due(const char *name);
extern void mark_keys_due_on(PGconn *conn, const char *name);
extern bool has_marked_keys_due(void);

/* For the end of a sentence. */
extern const char *how_to_rekey(void);

/* Reports such a mark as a problem of "doctor". */
extern void check_keys_due(const Cluster *cluster);

/* A member whose authority has replaced this server's, and that this server has not logged in to; or NULL. */
extern const Member *member_with_newer_keys(const Cluster *cluster);

/* Exits with the hint if there is one. */
extern void require_current_keys(const Cluster *cluster, const char *hint);

#endif /* PAXOSCTL_KEYS_DUE_H */
