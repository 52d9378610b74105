/*
 * lineage.h
 *	  Which cluster has been recovered from which.
 */
#ifndef PAXOS_ACCEPTOR_LINEAGE_H
#define PAXOS_ACCEPTOR_LINEAGE_H

#include "utils/uuid.h"

/* The error for a message of a superseded cluster.  Other nodes recognize it by this text. */
#define PAXOS_SUPERSEDED_ERROR "the cluster has been superseded by a recovery"

/* The reason for the quarantine.  It is stored in paxos.node, and recognized by this text. */
#define PAXOS_SUPERSEDED_REASON \
	"its cluster has been superseded by paxos_recover_from_majority_loss() on another node"

/* Turns a random ID into that of a cluster that is recovered from 'former'. */
extern void paxos_lineage_continue(pg_uuid_t *id, const pg_uuid_t *former);

/* Do both go back to the same paxos_create_cluster()? */
extern bool paxos_lineage_shared(const pg_uuid_t *a, const pg_uuid_t *b);

/* And has 'id' been through more recoveries than 'other'? */
extern bool paxos_lineage_supersedes(const pg_uuid_t *id, const pg_uuid_t *other);

#endif /* PAXOS_ACCEPTOR_LINEAGE_H */
