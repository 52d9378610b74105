/*
 * cells.h
 *	  The cells of the queue, for the files that work on them: queue.c (learner and proposer), wait.c
 *	  (sessions).  With paxos_queue_lock held, exclusively where something changes.
 */
#ifndef PAXOS_SESSION_CELLS_H
#define PAXOS_SESSION_CELLS_H

#include "port/atomics.h"
#include "utils/dsa.h"

#include "core/px_base.h"
#include "session/queue.h"

/* Commands and results up to this size live in the cell itself. */
#define PAXOS_CELL_BYTES 1024

/* Forwarded messages that may wait for the proposer. */
#define PAXOS_FORWARD_RING 1024

typedef enum PaxosCellState
{
	PAXOS_CELL_FREE = 0,
	PAXOS_CELL_QUEUED,
	PAXOS_CELL_NUMBERED,
	PAXOS_CELL_TURN,
	PAXOS_CELL_COMMITTING,
	PAXOS_CELL_READ_WANTED,
	PAXOS_CELL_READ_SENT,
	PAXOS_CELL_WAIT_APPLIED,
	PAXOS_CELL_DONE
} PaxosCellState;

typedef enum PaxosCellList
{
	PAXOS_LIST_COMMANDS, /* QUEUED */
	PAXOS_LIST_READS,    /* READ_WANTED, READ_SENT */
	PAXOS_LIST_APPLIED,  /* WAIT_APPLIED */
	PAXOS_N_LISTS
} PaxosCellList;

typedef struct PaxosCell
{
	PaxosCellState state;
	int next; /* in the list of the state; -1: none */
	int prev;
	uint64 generation; /* of the present use; 0 is never used */

	/* the command when QUEUED, the result when DONE */
	uint32 len;
	bool alone;        /* shares its batch with no other, and wants its turn */
	bool urgent;       /* overtakes the commands that wait because of a backlog */
	bool abandoned;    /* its session has gone on, and will not come for the answer */
	dsa_pointer bytes; /* InvalidDsaPointer: in 'here' */

	/* NUMBERED */
	uint64 incarnation;
	uint64 sequence;
	uint32 index;

	/* DONE */
	PaxosReplyKind reply;
	px_slot decided_at;

	/* from one command to the next (session/group_commit.c) */
	px_usec answered_at; /* when it got its last result */
	int credit;          /* for having come back at once */
	uint64 crowd;        /* it is expected as part of this one; 0: it is not */

	/* reads */
	uint64 read_seq; /* READ_SENT: the request that covers it */
	px_slot mark;    /* READ_*: the read may also end when this is applied; 0: there is no lease */
	px_slot target;  /* WAIT_APPLIED and after */

	char here[PAXOS_CELL_BYTES];
} PaxosCell;

typedef struct PaxosQueue
{
	int n_cells;
	int head[PAXOS_N_LISTS];
	int tail[PAXOS_N_LISTS];

	/*
	 * How many cells are QUEUED, READ_WANTED, WAIT_APPLIED: changed under the
	 * lock, read without it as a hint whether taking the lock is worth while.
	 * Safe because whoever raises one sets a latch, or looks at the condition,
	 * afterwards.
	 */
	pg_atomic_uint32 n_queued;
	pg_atomic_uint32 n_urgent; /* of those */
	pg_atomic_uint64 queued_bytes;
	pg_atomic_uint32 n_read_wanted;
	pg_atomic_uint32 n_wait_applied; /* includes the reads with a mark */
	pg_atomic_uint32 n_waiting;      /* cells neither FREE nor DONE */

	/*
	 * The request for a read index that was sent last, and when; the newest index
	 * that came, and a moment before it was asked for (0: none).
	 */
	uint64 asked_seq;
	px_usec asked_at;
	px_slot fresh_index;
	px_usec fresh_at;

	/* Sessions that have their results and are about to come back (session/group_commit.c). */
	uint64 crowd; /* their number, which no others had before */
	int n_expected;
	px_usec expected_until;
	px_usec wake_us; /* mean time from a result until its session has it */

	/* Highest watermark the learner told paxos_queue_applied(); its writer. */
	pg_atomic_uint64 applied;

	/*
	 * Highest slot at which the learner has changed a definition; its writer.  It is written
	 * before the slot's transaction commits: who sees the change finds the slot here.  0 again
	 * when the node has left its cluster.
	 */
	pg_atomic_uint64 defined;

	/* forwarded messages, oldest at 'forward_first' */
	uint32 forward_first;
	pg_atomic_uint32 n_forwards;
	Size forward_bytes;
	dsa_pointer forwards[PAXOS_FORWARD_RING];
	uint32 forward_len[PAXOS_FORWARD_RING];

	Size area_bytes;
	Size area_offset; /* of the dsa area, from the start of this */
	PaxosCell cells[FLEXIBLE_ARRAY_MEMBER];
} PaxosQueue;

extern PaxosQueue *paxos_queue;
extern dsa_area *paxos_queue_area;

/* Free what the cell's bytes occupy outside of it. */
extern void paxos_cell_drop_bytes(PaxosCell *cell);

/* Its command or result. */
extern const char *paxos_cell_bytes(const PaxosCell *cell);

/* The one place where a cell's state changes: lists and counters follow. */
extern void paxos_cell_move(int number, PaxosCellState to);

/* The session is done with its cell: late answers to this use find nobody. */
extern void paxos_cell_release(int number);

/* Its session is told. */
extern void paxos_cell_finish(int number, PaxosReplyKind reply);

/* Before the bytes of cells are touched: this process has its part of the memory. */
extern void paxos_queue_attach(void);

/* Let the cell wait until the watermark has come to 'target'; done at once if it has. */
extern void paxos_cell_wait_applied(int number, px_slot target);

#endif /* PAXOS_SESSION_CELLS_H */
