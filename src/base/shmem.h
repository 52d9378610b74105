/*
 * shmem.h
 *	  What the processes of one server share: the acceptor's state, what the
 *	  proposer and the learner publish, and counters.  The queue of waiting
 *	  sessions is beside it (session/queue.h).
 *
 * No pointer lives in shared memory; processes are named by their number in
 * ProcGlobal->allProcs.  A crash of any server process makes the postmaster
 * reinitialise all of it: everything here is volatile by design, and what must
 * survive is in tables (acceptor/node.c, acceptor/log.c, replicated/watermark.c) or in the
 * journal's file (acceptor/journal.c).
 */
#ifndef PAXOS_BASE_SHMEM_H
#define PAXOS_BASE_SHMEM_H

#include "datatype/timestamp.h"
#include "port/atomics.h"
#include "storage/lwlock.h"
#include "utils/uuid.h"

#include "base/failure_state.h"
#include "core/px_memory.h"
#include "core/px_missed.h"
#include "core/px_proposer.h"

#define PAXOS_ERROR_TEXT 256

/* Tables held at once that sessions can be told of one by one. */
#define PAXOS_MAX_HELD 64

/* This node's membership in a cluster; the word is shown in paxos.status. */
typedef enum PaxosMembership
{
	PAXOS_NO_DATABASE, /* workers have not connected yet */
	PAXOS_NO_EXTENSION,
	PAXOS_NO_CLUSTER,
	PAXOS_FORMING, /* configuration recorded, not begun */
	PAXOS_JOINING, /* identity recorded, in no configuration known here yet */
	PAXOS_MEMBER,
	PAXOS_QUARANTINED, /* identity in doubt or fsync off: see why_quarantined */
	PAXOS_REMOVED      /* was a member; its acceptor answers on its merits, no more */
} PaxosMembership;

/* What can be wrong on a node (base/alarm.c). */
typedef enum PaxosAlarmKind
{
	PAXOS_ALARM_FSYNC_OFF,
	PAXOS_ALARM_AMNESIA,
	PAXOS_ALARM_SUPERSEDED,
	PAXOS_ALARM_TWIN,
	PAXOS_ALARM_SPLIT_BRAIN,
	PAXOS_ALARM_STUCK,
	PAXOS_ALARM_CORRUPT_VALUE,
	PAXOS_ALARM_DIVERGENCE,
	PAXOS_ALARM_NO_LEARNER,
	PAXOS_ALARM_LIBRARY,
	PAXOS_ALARM_DEFINITION,
	PAXOS_ALARM_NO_PROPOSER,
	PAXOS_ALARM_LOG,
	PAXOS_ALARM_NO_KEEPER,
	PAXOS_ALARM_HELD,
	PAXOS_ALARM_FAILED,
	PAXOS_ALARM_ZONES,
	PAXOS_ALARM_UNFIT,
	PAXOS_ALARM_UNREACHABLE,
	PAXOS_ALARM_LOGIN,
	PAXOS_ALARM_NO_TOLERANCE,
	PAXOS_ALARM_HELD_UP,
	PAXOS_ALARM_DRAINING,
	PAXOS_ALARM_CERTIFICATE,
	PAXOS_ALARM_SETTING,
	PAXOS_ALARM_PREPARED,
	PAXOS_ALARM_EXTENSION_TABLES,
	PAXOS_ALARM_NOT_NULL,
	PAXOS_ALARM_NOT_DELETED,
	PAXOS_ALARM_NOT_EXPIRED,
	PAXOS_ALARM_WITNESS,
	PAXOS_ALARM_DATABASE,
	PAXOS_ALARM_TRIGGER_FUNCTIONS
} PaxosAlarmKind;

/* The library that orders text, beside the one the indexes were built with. */
typedef enum PaxosLibraryState
{
	PAXOS_LIBRARY_UNKNOWN, /* no learner has looked yet */
	PAXOS_LIBRARY_SAME,
	PAXOS_LIBRARY_CHANGED
} PaxosLibraryState;

#define PAXOS_MAX_ALARMS 32
typedef struct PaxosAlarm
{
	PaxosAlarmKind kind;
	px_slot subject; /* the slot it is about; 0: none in particular */
	TimestampTz since;
	char detail[2 * PAXOS_ERROR_TEXT];
} PaxosAlarm;

/* The two workers look after each other: one that is gone for so long is an alarm.  One
 * that has ended is back after a second. */
#define PAXOS_WORKER_GONE_US UINT64CONST(5000000)

/* Slots whose running digest is kept for comparison (acceptor/divergence.c). */
#define PAXOS_DIGESTS 1024

/* Where a member that has come to this node is to be found (acceptor/address.c). */
typedef struct PaxosAddress
{
	px_node node; /* 0: free */
	char conninfo[PX_MAX_CONNINFO];
} PaxosAddress;

/* What this node remembers of a member (acceptor/memory.c). */
typedef px_memory PaxosMemory;

/* Does this node take part: keep a log and apply it? */
static inline bool
paxos_takes_part(PaxosMembership m)
{
	return m == PAXOS_MEMBER || m == PAXOS_JOINING;
}

/* Latency and size counters: sum and count, and a histogram of powers of two. */
#define PAXOS_HISTOGRAM_BUCKETS 32
typedef struct PaxosHistogram
{
	pg_atomic_uint64 count;
	pg_atomic_uint64 sum;
	pg_atomic_uint64 bucket[PAXOS_HISTOGRAM_BUCKETS]; /* [i]: 2^(i-1) <= v < 2^i */
} PaxosHistogram;

/* What a member says of itself, now and then. */
typedef struct PaxosLook
{
	bool known; /* it has said anything */
	bool witness;
	bool quarantined;
	int leader_priority;
	px_slot applied;
	px_slot durable;
	int room_used; /* its witness_room_used */
} PaxosLook;

/* Per member as this node's proposer sees it; published by the proposer. */
typedef struct PaxosPeerStatus
{
	px_node node;
	uint32 conninfo_hash;
	int postgres; /* major version when it was connected last; 0: not yet */
	bool voter;
	bool connected;
	bool open;
	px_slot next;
	px_slot applied;
	px_slot durable;
	TimestampTz last_contact; /* 0: never */
	px_usec rtt_us;
	PaxosLook look;
	char last_error[PAXOS_ERROR_TEXT]; /* of the connection, "" if none */
} PaxosPeerStatus;

/* The snapshot this node loads, or loaded last; shown in paxos.snapshot_progress. */
typedef enum PaxosSnapshotState
{
	PAXOS_SNAPSHOT_NONE,
	PAXOS_SNAPSHOT_ASKING,
	PAXOS_SNAPSHOT_COPYING,
	PAXOS_SNAPSHOT_FINISHING,
	PAXOS_SNAPSHOT_LOADED,
	PAXOS_SNAPSHOT_FAILED
} PaxosSnapshotState;

typedef struct PaxosSnapshotProgress
{
	PaxosSnapshotState state;
	px_node source;
	px_slot slot;
	int tables;
	int tables_done;
	uint64 rows;
	uint64 bytes;
	uint64 bytes_expected;
	TimestampTz started;
	TimestampTz ended;
	uint64 attempts;
	char last_error[PAXOS_ERROR_TEXT];
} PaxosSnapshotProgress;

/* A change of the configuration that a session asks this leader for; admin/leader_side.c. */
typedef enum PaxosConfigureState
{
	PAXOS_CONFIGURE_NONE,
	PAXOS_CONFIGURE_WANTED,
	PAXOS_CONFIGURE_TAKEN,
	PAXOS_CONFIGURE_ANSWERED
} PaxosConfigureState;

typedef struct PaxosConfigure
{
	PaxosConfigureState state;
	uint64 request; /* its number; the answer to an earlier one is dropped */
	int waiter;     /* procno of the session */
	bool force;
	px_slot base;            /* of the configuration it was made from */
	px_change_result result; /* ANSWERED */
	px_slot slot;
	uint32 len; /* 0: only confirm that 'base' is recorded by a majority */
	uint8 value[PX_MAX_CONFIG_BYTES];
} PaxosConfigure;

/* What a member answered when DDL was announced to it (ddl/origin/propagate.c). */
typedef struct PaxosMemberProgress
{
	px_node node; /* 0: the entry is free */
	px_slot applied;
	px_slot announced; /* the highest slot that it has confirmed to know of */
	bool stale;
	px_usec asked_at; /* of a question that has no answer yet, or 0 */
} PaxosMemberProgress;

typedef struct PaxosDdlProgress
{
	px_missed missed;
	px_slot announced; /* the highest slot that has been announced to this node */
	px_node announcer; /* is to be told when that slot has been applied, or 0 */
	px_slot awaited;   /* the slot of the session that has last announced one, and its latch */
	struct Latch *waiter;
	PaxosMemberProgress members[PX_MAX_MEMBERS];
} PaxosDdlProgress;

/* What the proposer waits for before it takes more commands. */
typedef enum PaxosGathers
{
	PAXOS_GATHERS_NOT,
	PAXOS_GATHERS_FOR_ANSWER, /* of a member */
	PAXOS_GATHERS_FOR_CROWD   /* sessions that are about to come back (session/group_commit.c) */
} PaxosGathers;

/* The row of paxos.conversion_progress (convert/convert.c). */
typedef struct PaxosConversionProgress
{
	int pid; /* 0: there is none */
	bool dry_run;
	TimestampTz started;
	int phase;
	int objects;
	int objects_checked;
	int tables;
	int tables_sent;
	int64 rows_sent;
	int64 bytes_sent;
} PaxosConversionProgress;

typedef struct PaxosShared
{
	/*
	 * identity_lock: who this node is.  Written when workers start and when a
	 * cluster is formed, read by everything.
	 */
	PaxosMembership membership;
	char why_quarantined[PAXOS_ERROR_TEXT];
	pg_uuid_t cluster_id;
	px_node node_id;
	Oid database_oid;
	px_config config;               /* governs now, as far as this node knows */
	uint64 identity_generation;     /* raised at each change */
	bool unsafe_fsync_seen;         /* fsync or full_page_writes was off since the
									 * start: quarantined until the next start */
	PaxosAlarmKind quarantine_kind; /* while quarantined: why, as an alarm */
	bool identity_judged;           /* the data directory was found to be this
									 * node's own since the start */
	bool twin_seen;                 /* this node's address led to another server */
	bool from_base_backup;          /* quarantined, and started from a base backup */
	uint64 node_incarnation;        /* as in paxos.node, durable */

	/* A random number of this start of the server: tells two servers apart that
	 * are equal in everything durable.  Never changes. */
	uint64 instance;

	/* Random, and unlike 'instance' never sent or shown to anybody.  The same for all clusters.  Never changes. */
	uint64 secret[3]; /* two for base/secret_hash.c, and a multiplier for digests of keys */

	/* Forming a cluster (admin/form.c): the attempt that holds this server's
	 * forming lock, and which of its nodes this server is; identity_lock. */
	pg_uuid_t form_attempt;
	int form_index;

	/*
	 * acceptor_lock: protects 'acceptor' as a value.  Transitions that write
	 * anything durable additionally hold the transaction-long acceptor lock
	 * (acceptor/transition.c) from before they copy until after they publish.
	 */
	px_acceptor acceptor;
	bool acceptor_loaded;

	/* No row of paxos.configuration is above this slot; perhaps none is there. */
	pg_atomic_uint64 config_last;
	Oid acceptor_relid;     /* paxos.log_entry as it was when loaded: a new
								 * one means the extension was created anew */
	uint64 next_owner;      /* numbers acceptor connections */
	uint64 preparing_owner; /* a Prepare of this connection is being made
									 * durable: no lease may be granted meanwhile;
									 * 0: none */

	px_slot accepted; /* highest slot this node has ever accepted and
								 * answered for; durable */
	px_slot log_end;  /* no entry of the log is above it; 0: not known.  For who holds the
								 * transaction-long acceptor lock */

	/* Who holds the transaction-long acceptor lock, for a waiter that must end
	 * it: process id and CLOCK_BOOTTIME us; 0: nobody.  Written by the holder. */
	pg_atomic_uint64 lock_holder_pid;
	pg_atomic_uint64 lock_held_since_us;

	/* A backend is inside an Accept of the open stream (flushing perhaps) since
	 * this CLOCK_BOOTTIME time in us; 0: none.  Written by
	 * that backend, and wiped out by it only if it is still its own mark. */
	pg_atomic_uint64 accept_busy_since_us;

	/* proposer_lock: published by the proposer only. */
	int proposer_procno; /* -1: not running */
	px_role role;
	px_ballot ballot;
	px_node leader;
	px_slot leader_chosen;
	px_read_offer read_offer; /* for requests of other nodes (acceptor/forward.c) */
	bool ready;
	bool reaches_leader; /* a command would be taken to a leader now, or taken by this one */
	uint64 incarnation;
	uint64 elections_started;
	uint64 elections_won;
	uint64 batches_resent;
	int n_peers;
	PaxosPeerStatus peers[PX_MAX_MEMBERS];

	/* Written under the integrity lock, and read by the proposer without it: how many members have greeted for the first time. */
	uint32 first_greetings;

	/* Only the launcher writes them, each in one store (net/node_ids.c). */
	uint32 shown_ids[PX_MAX_MEMBERS];

	/* One writer each, and no lock: a stale value moves the limit by some writes (acceptor/truncate.c). */
	int witness_room_used; /* learner: percent of this witness's room that the log for absent data nodes takes */
	px_node full_witness; /* proposer: a witness that has no more room, or 0 */

	/*
	 * PaxosGathers: the proposer sleeps until that has come, or until a moment it has set
	 * its timer to, and could do nothing with a command before; it is the only
	 * writer.  See paxos_wake_proposer_for_commands().
	 */
	pg_atomic_uint32 proposer_gathers;

	/* proposer_lock: what sessions ask of it (admin/leader_side.c). */
	PaxosConfigure configure;
	bool transfer_wanted;
	px_node transfer_to; /* 0: whoever is furthest */

	/* learner_lock: published by the learner only, after its transaction (and
	 * reset by paxos_node_load when this node has left its cluster). */
	int learner_procno; /* -1: not running */

	/* It has found out about this node and goes on from there.  And how often in a row
	 * learners have ended while this slot was to be applied; written as they go. */
	bool learner_works;
	uint32 learner_ends;
	px_slot learner_ended_at;

	/*
	 * The learner lets chosen slots gather and will look by itself in a few
	 * milliseconds; it is the only writer.  Safe to read without a lock: see
	 * paxos_wake_learner_for_chosen().
	 */
	pg_atomic_uint32 learner_gathers;
	pg_atomic_uint32 learner_reads; /* a hint for sessions (prefetch/look.h) */
	pg_atomic_uint64 used_at;       /* base/idle_node.c */
	px_slot applied;
	px_slot durable; /* applied and flushed */
	uint64 digest;
	uint64 log_time_us; /* stamp of the last applied value */

	/*
	 * learner_lock: how new the tables are (acceptor/staleness.c; CLOCK_BOOTTIME us, 0: not
	 * known).  What was known to be decided at fresh_at is applied; told_slot was the last of
	 * that at told_at.
	 */
	px_usec fresh_at;
	px_slot told_slot;
	px_usec told_at;
	px_origins origins;
	px_origin
		own_chosen;   /* own batches that are chosen and will be executed (leases/renew_ahead.c) */
	uint64 gaps_seen; /* own batches skipped as PX_GAP */
	bool stuck;
	char stuck_why[PAXOS_ERROR_TEXT];
	px_slot stuck_slot;

	/* learner_lock: commands that cannot be applied (learner/failure.c). */
	PaxosFailureState failure;

	/* learner_lock: DDL that the other members must know of (ddl/origin/propagate.c). */
	PaxosDdlProgress ddl_progress;

	/* learner_lock: tables that transactions hold (replicated/held.c); there may be more than room. */
	int n_held;
	int64 held[PAXOS_MAX_HELD];

	/*
	 * learner_lock.  An operator wants the log cut up to cut_ordered.  Until
	 * serving_until (CLOCK_BOOTTIME us) the log stays above serving_slot, for a
	 * member that is loading a snapshot of that slot from here.
	 */
	px_slot cut_ordered;
	px_slot serving_slot;
	px_usec serving_until;

	/* learner_lock: snapshots this node loads; one is asked for although it lacks
	 * nothing. */
	PaxosSnapshotProgress snapshot;
	bool snapshot_ordered;

	/* keeper_lock: the process that keeps sessions (leases/keeper.c); -1: not running */
	int keeper_procno;

	/* learner_lock: the process that notifies of what other nodes have said (learner/notifier.c); -1: not
	 * running.  And whether it has been there since the server was started. */
	int notifier_procno;
	bool notifier_seen;

	/* learner_lock, of the root: the process that looks after further databases (server/launcher.c); -1: not running */
	int launcher_procno;

	/* No role that is visible here has been changed after this slot, which is chosen (roles/order.c). */
	pg_atomic_uint64 defined_at;

	/* On a replicated server: a session of another database has changed this one's owner or privileges on this node. */
	bool privileges_changed;

	/* What the proposer asks of the learner (PX_DO_FETCH), learner_lock. */
	px_slot fetch_to;
	px_node fetch_from;

	/* integrity_lock: what is wrong here, and what is remembered of others. */
	int n_alarms;
	PaxosAlarm alarms[PAXOS_MAX_ALARMS];
	int n_memories;
	PaxosMemory memories[PX_MAX_MEMBERS];
	PaxosMemory claims; /* the most that any has said of this node */
	PaxosAddress addresses[PX_MAX_MEMBERS];

	/* Running digests of slots digests_from .. digests_to, as a ring; written by the
	 * learner, integrity_lock. */
	px_slot digests_from;
	px_slot digests_to;
	uint64 digests[PAXOS_DIGESTS];

	/* When the acceptor could not write its log last (CLOCK_BOOTTIME us); 0: it could since. */
	pg_atomic_uint64 log_failed_at_us;

	/* PaxosLibraryState; written by the learner (tables/library.c). */
	pg_atomic_uint32 library;

	/* 0: nothing is in paxos.becoming for certain (convert/access_method.c). */
	pg_atomic_uint32 becoming;

	/* The learner, while it applies a slot that has failed before; else 0 (session/unblock.c). */
	pg_atomic_uint32 retrying_pid;
	pg_atomic_uint32 loading_pid; /* the same while it loads a snapshot */

	pg_atomic_uint32 lease_wish; /* paxos.lease_reads of the last reader (session/read_lease.c) */

	pg_atomic_uint32 priority_table; /* session/row_priority.c */

	/* The last transaction that has renamed a schema or changed its owner (snapshot/schemas.c). */
	pg_atomic_uint32 schema_altered_by;

	/* The learner keeps failing because the lock table is full.  Cleared by session/watchdog.c. */
	pg_atomic_uint32 lacks_lock_space;

	PaxosConversionProgress conversion; /* under paxos_learner_lock */

	/* Counts DDL statements while the database is not replicated (convert/conversion_lock.c). */
	pg_atomic_uint64 local_ddl;

	/* Of the server's first cluster: before that (CLOCK_BOOTTIME us) no other cluster asks for
	 * leadership so that this server has its share (proposer/leader_priority.c). */
	pg_atomic_uint64 spreading_until;

	/* Workers hold back from the database while a DROP DATABASE runs. */
	bool hold_off; /* identity_lock */

	/* counters, lock-free */
	pg_atomic_uint64 n_proposals; /* slots proposed by this node as leader */
	pg_atomic_uint64 n_chosen;    /* of those, chosen */
	pg_atomic_uint64 n_applied_slots;
	pg_atomic_uint64 n_applied_commands;
	pg_atomic_uint64 n_conditions_not_met;
	pg_atomic_uint64 n_command_errors;
	pg_atomic_uint64 n_unknown_outcomes;
	pg_atomic_uint64 n_read_indexes;
	pg_atomic_uint64 n_lease_reads;
	pg_atomic_uint64 n_lease_misses; /* reads that a lease did not cover */
	pg_atomic_uint64 n_apply_retries;
	pg_atomic_uint64 n_fetched_entries;
	pg_atomic_uint64 n_not_sent;     /* calls that gave up before their command was sent */
	pg_atomic_uint64 n_conflicts;    /* transactions that another change was quicker than */
	pg_atomic_uint64 n_repeated;     /* statements carried out again for that reason */
	pg_atomic_uint64 n_members_lost; /* connections to members that ended */
	pg_atomic_uint64 n_partitions;   /* times that no majority was connected any more */
	PaxosHistogram decide_us;        /* leader: a slot proposed to its decision */
	PaxosHistogram accept_us;        /* leader: Accept sent to answer, per peer message */
	PaxosHistogram flush_us;         /* acceptor: making one Accept durable */
	PaxosHistogram apply_us;         /* learner: one apply transaction */
	PaxosHistogram commit_us;        /* sessions: queued to result */
	PaxosHistogram batch_commands;   /* commands per value proposed */
} PaxosShared;

/* NULL when the library is not in shared_preload_libraries. */
extern PaxosShared *paxos_shared;

/* The same of any cluster of this server (base/clusters.h), for who looks at it from outside. */
extern PaxosShared *paxos_shared_of(int cluster);

typedef enum PaxosLWLock
{
	PAXOS_LWLOCK_IDENTITY,
	PAXOS_LWLOCK_ACCEPTOR,
	PAXOS_LWLOCK_PROPOSER,
	PAXOS_LWLOCK_LEARNER,
	PAXOS_LWLOCK_QUEUE,
	PAXOS_LWLOCK_INTEGRITY,
	PAXOS_LWLOCK_KEEPER,
	PAXOS_LWLOCK_LINE,
	PAXOS_LWLOCK_JOURNAL,
	PAXOS_LWLOCK_MAILBOX,
	PAXOS_LWLOCK_ROW_LOCKS,
	PAXOS_LWLOCK_SEQUENCES,
	PAXOS_LWLOCK_DEADLOCKS,
	PAXOS_LWLOCK_PINS,
	PAXOS_N_LWLOCKS
} PaxosLWLock;

extern LWLock *paxos_lock_of(int cluster, PaxosLWLock which);

/* The locks of this process's cluster, from one named tranche. */
extern LWLock *paxos_identity_lock;
extern LWLock *paxos_acceptor_lock;
extern LWLock *paxos_proposer_lock;
extern LWLock *paxos_learner_lock;
extern LWLock *paxos_queue_lock;
extern LWLock *paxos_integrity_lock;
extern LWLock *paxos_keeper_lock;
extern LWLock *paxos_lock_wait_lock;
extern LWLock *paxos_journal_lock;

/* Error 55000 with the line to add, if the library is not preloaded. */
extern void paxos_require_preload(void);

/*
 * PAXOS_NO_DATABASE unless the workers have loaded the database of this process.  Shared memory can still describe
 * a former database of that name.  Needs no transaction.
 */
extern PaxosMembership paxos_membership_here(void);

/* Is this the cluster's database?  It reads no catalog, so a background worker gets false until the node is loaded. */
extern bool paxos_in_cluster_database(void);

/* The same, by the catalog if there is a transaction to read it in.  Between a client's requests there is none. */
extern bool paxos_in_named_database(void);

/* Who this node is; when the server has just started, as soon as its workers have read it, for
 * paxos.statement_timeout at most. */
extern PaxosMembership paxos_await_membership(void);

/*
 * CLOCK_BOOTTIME in microseconds: every px_usec of this server.  It starts at 100 years, so that a time that
 * is still 0 is longer ago than any interval, even right after a boot.  Async-signal-safe.
 */
#define PAXOS_CLOCK_AT_BOOT_US (UINT64CONST(100) * 365 * 24 * 3600 * 1000000)
extern px_usec paxos_now_us(void);

/* The last slot that this node has applied: what a session sees from now on is no older. */
extern px_slot paxos_applied_here(void);

extern void paxos_histogram_add(PaxosHistogram *h, uint64 v);

/* Wake a worker by setting its latch; harmless when it does not run. */
extern void paxos_wake_proposer(void);
extern void paxos_wake_learner(void);
extern void paxos_wake_keeper(void);
extern void paxos_wake_notifier(void);
extern void paxos_wake_launcher(void);

/*
 * The same, because commands have been queued: not while the proposer gathers
 * them, when it will look by itself.
 */
extern void paxos_wake_proposer_for_commands(void);

/* The same for commands that wait for no session of this node: a crowd is complete, or another node has sent them. */
extern void paxos_wake_proposer_for_crowd(void);

/* Request and startup hooks' work; called from init.c. */
extern void paxos_shmem_request(void);
extern void paxos_shmem_startup(void);

#endif /* PAXOS_BASE_SHMEM_H */
