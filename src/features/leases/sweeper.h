/*
 * sweeper.h
 *	  The processes "paxos sweeper" (leases/sweeper.c), and the jobs that the keeper gives them.
 */
#ifndef PAXOS_LEASES_SWEEPER_H
#define PAXOS_LEASES_SWEEPER_H

#include "port/atomics.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "leases/removal.h"

/* A sweeper terminates itself if one transaction, or taking the owner's settings, takes longer. */
#define PAXOS_SWEEP_LIMIT_MS 10000

/* After this time it begins no further transaction, and may be terminated to make room for another role. */
#define PAXOS_SWEEP_SLICE_US UINT64CONST(1000000)

typedef enum PaxosSweepResult
{
	PAXOS_SWEEP_NOT_BEGUN,
	PAXOS_SWEEP_RUNNING, /* if the process has ended: it was terminated */
	PAXOS_SWEEP_DONE,
	PAXOS_SWEEP_CONFLICT, /* with another transaction; worth a quick retry */
	PAXOS_SWEEP_FAILED
} PaxosSweepResult;

/* The progress of a pass over the expired rows of a table (leases/expiry.c). */
typedef struct PaxosExpiryPass
{
	Oid table;
	NameData column;
	Oid policy;           /* which names the column; none for paxos.kv_expiry */
	bool may_be_restored; /* pg_restore may not have created all that a deletion must affect */
	int batch;            /* rows in the next transaction */
	px_usec batch_us;     /* what the last one took */
	int64 passed;         /* rows that stay, and are skipped until the next pass */
	bool has_failed;      /* some stay because of an error */
	bool has_deleted;     /* in this job */
	bool is_over;
} PaxosExpiryPass;

/* In a dynamic shared memory segment, whose handle is the argument of the process. */
typedef struct PaxosSweepJob
{
	/* written by the keeper before the process starts */
	int cluster;
	Oid owner;   /* of the tables to sweep; InvalidOid: delete the sessions themselves */
	bool singly; /* one transaction for each session */
	int n;
	int64 sessions[PAXOS_SWEEP_AT_ONCE]; /* sorted, unless singly */

	/* If it has a table, the job is this, and has one result.  The sweeper advances it. */
	PaxosExpiryPass pass;

	/* written by the sweeper, and read when it has ended */
	PaxosSweepResult results[PAXOS_SWEEP_AT_ONCE];
	char error[PAXOS_ERROR_TEXT]; /* of the last transaction that failed, or empty */

	pg_atomic_uint64 began_us; /* when it had connected; 0: not yet */
} PaxosSweepJob;

/* Executes a statement, and only queues its AFTER triggers.  Returns the number of rows. */
extern int64 paxos_sweeper_execute(const char *sql, int n, Oid *types, Datum *values);

extern PGDLLEXPORT void paxos_sweeper_main(Datum arg);

#endif /* PAXOS_LEASES_SWEEPER_H */
