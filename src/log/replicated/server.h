/*
 * server.h
 *	  The databases of a replicated server, as the root's log has listed them (replicated/server.c).
 */
#ifndef PAXOS_REPLICATED_SERVER_H
#define PAXOS_REPLICATED_SERVER_H

#include "utils/snapshot.h"

#include "base/clusters.h"
#include "command/command.h"
#include "command/result.h"

typedef enum PaxosListedState
{
	PAXOS_LISTED_CREATING,
	PAXOS_LISTED_CONVERTING,
	PAXOS_LISTED_READY
} PaxosListedState;

extern const char *const paxos_listed_states[];

typedef struct PaxosListed
{
	int64 number;
	NameData name;
	PaxosListedState state;
	px_node origin;
	uint64
		awaited; /* a stamp of its log, up to which its definitions precede the last change of roles */
} PaxosListed;

/* Those of ALTER DATABASE. */
typedef struct PaxosDatabaseOptions
{
	bool is_template;
	int32 connection_limit;
	bool allows_connections;
} PaxosDatabaseOptions;

/* The row of paxos.role_order (roles/order.c). */
typedef struct PaxosEpochs
{
	int64 announced; /* in the root by ORDER, in a further database by PAUSE */
	int64 released;  /* in the root */
} PaxosEpochs;

typedef struct PaxosListing
{
	bool whole; /* paxos_replicate_server() has been called */
	PaxosEpochs epochs;
	int n;
	PaxosListed rows[PAXOS_MAX_PLACES];
} PaxosListing;

typedef enum PaxosFate
{
	PAXOS_NOT_GONE,
	PAXOS_ABANDONED, /* it has never been ready */
	PAXOS_DROPPED    /* by a user */
} PaxosFate;

/* Its rows are the business of roles/decision.c. */
#define PAXOS_DECISION_TABLE "role_decision"

/* In schema paxos; a snapshot brings those that have rows.  The last is NULL. */
extern const char *const paxos_server_tables[];
extern bool paxos_is_server_table(const char *name);

/* From the tables of this database.  A snapshot of NULL shows the latest state. */
extern void paxos_listing_read(PaxosListing *listing);
extern char *paxos_listed_options(int64 number);
extern PaxosFate paxos_fate_of(int64 number);
extern PaxosEpochs paxos_epochs_read(Snapshot snapshot);

/* False if the database is not listed, or is a root that has never been altered.  The second needs the lock of the root database. */
extern bool paxos_listed_database_options(int64 number, PaxosDatabaseOptions *options);
extern void paxos_listed_alter(int64 number, PaxosDatabaseOptions options);

/* By number, or by name; NULL if it is not there. */
extern const PaxosListed *paxos_listed(const PaxosListing *listing, int64 number, const char *name);

/* From any database, what is committed in the root.  False, with an empty listing, if nobody has read that since the start. */
extern bool paxos_listing_copy(PaxosListing *listing);
extern bool paxos_server_is_whole(void);

/* By that copy, has the further database a name that the launcher has not given it yet? */
extern bool paxos_place_is_misnamed(int cluster);

/* The last PAUSE that is committed in that further database, as far as it has been noted since the start. */
extern int64 paxos_ddl_pause_of(int cluster);

/* The current transaction has changed those tables, or is the first to look: the copy follows when it commits. */
extern void paxos_listing_changed(void);
extern void paxos_replicated_server_before_commit(void);
extern void paxos_replicated_server_at_outcome(bool committed);

/* For the launcher, which starts even where no learner does.  In a transaction. */
extern void paxos_listing_publish_first(void);

/* Applies the command.  Returns whether it has changed anything. */
extern bool paxos_server_apply(const PaxosServerOp *op, px_node origin);
extern void paxos_server_apply_on_witness(const char *bytes, Size len, px_node origin);

/* This node leaves its cluster, or is about to load the rows of a snapshot. */
extern void paxos_server_clear(void);

extern void paxos_listing_shmem_request(void);
extern void paxos_listing_shmem_init(void);

#endif /* PAXOS_REPLICATED_SERVER_H */
