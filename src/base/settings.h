/*
 * settings.h
 *	  Settings (prefix paxos.) and small things every file of the glue needs.
 *	  Defined in init.c, which holds _PG_init and no logic.
 */
#ifndef PAXOS_BASE_SETTINGS_H
#define PAXOS_BASE_SETTINGS_H

#define PAXOS_EXTENSION "paxos_ext"
#define PAXOS_SCHEMA "paxos"

/* postmaster level */
extern char *paxos_databases; /* paxos.database, default 'postgres' */
extern char *paxos_database;  /* of these, the one whose cluster this process works for */
extern int paxos_max_databases;
extern int paxos_queue_memory_kb; /* paxos.queue_memory, default 64MB: commands and

									 * results of waiting sessions */
/* SIGHUP level */
extern int paxos_heartbeat_interval_ms; /* 100 */
extern int paxos_election_timeout_ms;   /* 1000 */
extern int paxos_lag_timeout_ms;        /* 1000 */
extern int paxos_pipeline_depth;        /* slots in flight, 8 */
extern bool paxos_journal_on;           /* on; acceptor/journal.c */
extern bool paxos_direct_calls;         /* on; acceptor/direct_call.c */
extern bool paxos_early_learning;       /* on; core/px_early.c */
extern bool paxos_apply_ahead;          /* on; learner/ahead.c */
extern double paxos_gather_time_ms;     /* 0.5; session/group_commit.c */
extern int paxos_batch_size_kb;         /* most bytes of one value, 256kB; a larger single

									 * command still travels alone */
extern int paxos_connect_timeout_ms;    /* between nodes, 2000 */
extern int paxos_max_unsent_kb;         /* per peer, 16MB */
extern int paxos_log_retention_slots;   /* kept of the log for members that are away */
extern int paxos_log_hold_mb;           /* most that a slow member may hold; 0: all */
extern int paxos_change_hold_mb;        /* most that subscriptions hold; 0: all */
extern int paxos_log_retention_kb;      /* the same in bytes, whichever is less */
extern int paxos_request_retention_s;   /* how long results of request ids are kept,

										 * in log time; proposed, never read locally
										 * when applying */
extern int paxos_trace_level;           /* enum off, roles, messages */
extern int paxos_yield_timeout_ms;      /* who is in the learner's way hears a cancel for so

										 * long, then is terminated; 200 */
extern bool paxos_allow_unsafe_fsync;   /* paxos.allow_fsync_off, tests only */

extern int paxos_max_sessions;          /* postmaster level: kept by this node at once */
extern int paxos_max_sessions_per_role; /* SUSET; -1: nine tenths of what others leave */

/* USERSET */
extern int paxos_session_ttl_ms;       /* of sessions that do not say theirs */
extern char *paxos_leader_priorities;  /* base/database_settings.h, as the next */
extern char *paxos_witnesses;          /* postmaster level */
extern bool paxos_witness;             /* of this process's cluster: votes, and has no tables */
extern int paxos_session_loss;         /* PaxosSessionLoss */
extern int paxos_statement_timeout_ms; /* 5000; 0: wait for ever */
extern bool paxos_notify;              /* on: NOTIFY is heard on all nodes */
extern bool paxos_report_read_only;    /* on; reads/read_only_report.c */
extern int paxos_local_writes;         /* PaxosLocalWrites, writeset/capture.h */

typedef enum PaxosTrace
{
	PAXOS_TRACE_OFF,
	PAXOS_TRACE_ROLES,
	PAXOS_TRACE_MESSAGES
} PaxosTrace;

/* paxos.compression */
typedef enum PaxosCompression
{
	PAXOS_COMPRESSION_OFF,
	PAXOS_COMPRESSION_LZ4
} PaxosCompression;

extern int paxos_compression;

/* paxos.ddl */
typedef enum PaxosDdlScope
{
	PAXOS_DDL_TABLES,
	PAXOS_DDL_ALL,
	PAXOS_DDL_DATABASE /* also every table that does not say USING heap itself */
} PaxosDdlScope;

extern int paxos_ddl_scope;

/* paxos.row_locks: on which nodes a row or table lock makes other transactions wait */
typedef enum PaxosLockScope
{
	PAXOS_LOCKS_LOCAL,
	PAXOS_LOCKS_CLUSTER
} PaxosLockScope;

extern int paxos_row_locks;

/* paxos.sequences */
typedef enum PaxosSequenceMode
{
	PAXOS_SEQUENCES_INTERLEAVED, /* each node counts in steps of 32 */
	PAXOS_SEQUENCES_ORDERED      /* all nodes draw from one counter */
} PaxosSequenceMode;

extern int paxos_sequences;

typedef enum PaxosReadConsistency
{
	PAXOS_READ_LOCAL,
	PAXOS_READ_SESSION,
	PAXOS_READ_BOUNDED,
	PAXOS_READ_LINEARIZABLE
} PaxosReadConsistency;

/* paxos.local_writes */
typedef enum PaxosLocalWrites
{
	PAXOS_LOCAL_REFUSE,
	PAXOS_LOCAL_ALLOW
} PaxosLocalWrites;

/* paxos.session_loss: what becomes of a connection whose session nobody can vouch for */
typedef enum PaxosSessionLoss
{
	PAXOS_LOSS_DISCONNECT,
	PAXOS_LOSS_KEEP
} PaxosSessionLoss;

/* PostgreSQL's record of a setting that exists, with the source of its value. */
extern struct config_generic *paxos_setting_record(const char *name);

/* A token, or empty (leases/fence.c). */
extern char *paxos_fence;
#define PaxosFenceIsSet() (paxos_fence[0] != '\0')

#endif /* PAXOS_BASE_SETTINGS_H */
