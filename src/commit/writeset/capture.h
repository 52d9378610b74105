/*
 * capture.h
 *	  What an ordinary transaction does to consensus tables, noted while it runs
 *	  (architecture.md § 6, protocol.md § 6).
 */
#ifndef PAXOS_WRITESET_CAPTURE_H
#define PAXOS_WRITESET_CAPTURE_H

#include "access/attnum.h"
#include "access/tupdesc.h"
#include "executor/tuptable.h"
#include "nodes/pg_list.h"
#include "storage/itemptr.h"
#include "storage/lockdefs.h"
#include "utils/hsearch.h"
#include "utils/palloc.h"
#include "utils/relcache.h"

#include "command/command.h"
#include "replicated/set_feature.h"
#include "tables/row_identity.h"
#include "tables/row_key.h"
#include "writeset/spill.h"

/* Is the transaction one? */
extern bool paxos_is_serializable(void);

/*
 * A statement of this session is about to change rows of a consensus table, to lock some,
 * or to lock it as a whole; or changes a permanent table that is none, or a foreign one (or has
 * just done so).  Errors where that cannot be.
 */
extern void paxos_writeset_changes(Oid relid);
extern void paxos_writeset_locks(Oid relid);
extern void paxos_writeset_whole(Oid relid, LOCKMODE mode);
extern void paxos_writeset_local(void);
extern void paxos_writeset_local_by(const char *hint); /* NULL: what to do is said in general */

/* The error of the former, if the transaction may change no consensus table any more. */
extern void paxos_writeset_check_local(void);
extern void paxos_writeset_foreign(void);

/*
 * In a SERIALIZABLE transaction a statement reads all of a consensus table; or it looks up
 * rows by unique keys (true: if it is worth while to say which).  For each lookup it then gets the
 * table, or NULL if all of it has been read meanwhile, and names the keys (writeset/lookup.c).
 */
extern void paxos_writeset_read_all(Oid relid);
extern bool paxos_writeset_reads(Oid relid);
extern const struct PaxosCaptureTable *paxos_writeset_looks_up(Oid relid);
extern void paxos_writeset_read_key(Oid relid, uint64 key);

/* At any isolation level: the transaction commits only if the row with this key is still as it was at that slot. */
extern void paxos_writeset_relies_on(Oid relid, uint64 key, px_slot since);

/*
 * INSERT ... ON CONFLICT in such a transaction reads the rows that have the unique keys of those it
 * proposes.  False: they cannot be told; it reads the table.
 */
extern bool paxos_writeset_upserts(Oid relid);
extern void paxos_writeset_proposes(Oid relid, TupleTableSlot *row);

/* It has locked this row, of a table announced so. */
extern void paxos_writeset_row_lock(Oid relid, TupleTableSlot *row, PaxosHold hold);

/* From now on, every lock on a row of that table counts (row_locks/locking_clause.c). */
extern void paxos_writeset_want_all_locks(Oid relid);
extern bool paxos_writeset_wants_all_locks(Oid relid);

/*
 * A TRUNCATE statement will empty the table after its BEFORE triggers; and that statement has ended.  'depth' tells
 * nested statements apart.
 */
extern void paxos_writeset_will_truncate(Oid relid, int depth);
extern void paxos_writeset_truncate_done(int depth);

/* A function in a trial is about to write.  Its rows are not captured, but leave pages in a table that has just been emptied. */
extern void paxos_writeset_trial_writes(void);

/*
 * A consensus table is emptied now, without triggers; and whether the statement that
 * runs now says RESTART IDENTITY (returns what was said before).
 */
extern void paxos_writeset_truncates(Oid relid);
extern bool paxos_writeset_restarts(bool restarts);

/* An existing row of the table, which has been announced, is about to be changed or locked. */
extern void paxos_writeset_needs_key(Oid relid);

/* The access method has changed a row; see paxos_row_change_hook. */
extern void paxos_capture_row_change(Relation rel, CommandId command, ItemPointer before,
									 TupleTableSlot *after);

/* A row has been stored by the heap directly, in a table that has been announced. */
extern void paxos_writeset_inserted(Oid relid, TupleTableSlot *row);

/*
 * A change that is not one of a table's row (large_objects/capture.c): its key, and what it is described by later.  After
 * that, the set can be made to lose if another key changes.
 */
extern void paxos_capture_other(Oid catalog, int64 table_id, uint64 key, void *bytes, uint32 len);
extern void paxos_capture_depends_on(uint64 key);

/* May the row change go on that the backstop has met? */
extern bool paxos_writeset_captures(Oid relid);

/*
 * The backstop would let pass whatever a statement that has been announced does to the rows, and has nothing
 * to note: no keys that are read (SERIALIZABLE), no row without a primary key.
 */
extern bool paxos_writeset_needs_no_backstop(Oid relid);

/* The same of new rows, which need no primary key. */
extern bool paxos_writeset_inserts_need_no_backstop(Oid relid);

/* Has this transaction begun to change consensus tables? */
extern bool paxos_writeset_active(void);

/* 40001 if the transaction had to make way. */
extern void paxos_writeset_check(void);

typedef struct PaxosCaptureTable
{
	Oid relid;
	int64 table_id;
	uint16 hold;     /* PAXOS_TABLE_READ, _LOOKED_UP, _SHARE, _EXCLUSIVE */
	bool changes;    /* rows of it may have been changed */
	bool upserts;    /* what an INSERT proposes is compared with rows that are there */
	PaxosKeys *keys; /* NULL: no row of it has been changed or locked */
	bool plain_keys;
	bool has_trigger;  /* which captures its changes, instead of the access method */
	bool all_locks;    /* every row lock is captured, also one that no plan node reports */
	MemoryContext cxt; /* of what describe() finds out */
	SubTransactionId described_in;
	bool stale;             /* the lock under which it was described may have gone */
	uint16 rows;            /* PAXOS_TABLE_CHANGED, _LOCKED: one has been captured */
	bool more_than_new;     /* not all that was done to rows was to insert them */
	bool more_than_deleted; /* rows have been inserted or updated */
	bool noted_empty;       /* by the running TRUNCATE, and no row has been captured since */
	bool has_inserted;      /* these three are for writeset/moved_rows.c */
	bool has_deleted;
	bool has_moved;
	Oid pk;
	int n_key;
	AttrNumber key[INDEX_MAX_KEYS];
	TupleDesc key_desc;
	PaxosIdentity *identity;        /* NULL if it has a primary key */
	bool identifies;                /* existing rows have been changed or locked by that */
	const PaxosSetFeature *feature; /* that describes its changes, if it is no real table */
	List *lease_keys;               /* writeset/lease_keys.c */
} PaxosCaptureTable;

/* In a table without a primary key.  What stood there before another TRUNCATE has gone. */
typedef struct PaxosCapturePlace
{
	ItemPointerData before; /* the row version that was removed or locked; or invalid */
	ItemPointerData after;  /* the one that was created; or invalid */
	int n_truncations;      /* of the table, until then */
} PaxosCapturePlace;

/*
 * A row by its primary key: the bytes of a minimal tuple of key columns; or by its place.
 * What goes to 'more_changes' has table and what in its tag, the one in the low 16 bits.
 */
typedef struct PaxosCaptureChange
{
	int table;
	uint8 what; /* PAXOS_ROW_LOCKED + a hold; or PAXOS_ROW_PRESENT, for changed */
	uint32 len;
	char *bytes;
} PaxosCaptureChange;

/* A further 'what': one change, by a PaxosOrderedChange (writeset/in_order.h). */
#define PAXOS_CAPTURED_IN_ORDER 0x80

/* Since when a bit of a table's 'hold' or 'rows' is set: it goes with that savepoint. */
typedef struct PaxosCaptureTaken
{
	SubTransactionId subid;
	int table;
	uint16 what;
} PaxosCaptureTaken;

typedef struct PaxosCaptureTruncation
{
	SubTransactionId subid;
	int table;
	bool restarts;
} PaxosCaptureTruncation;

/* Of a TRUNCATE statement that is running. */
typedef struct PaxosCaptureTruncating
{
	PaxosCaptureTruncation truncation;
	int depth;
} PaxosCaptureTruncating;

/* Changes and truncations up to here are in this step or in one before it. */
typedef struct PaxosCaptureStep
{
	SubTransactionId subid;
	int n_changes;
	int n_truncations;
	PaxosSpillMark more_changes;
	Size bytes; /* what it takes in a command */
	PaxosSetStep step;
	CommandId command;            /* the first one whose changes are not in it */
	const PaxosDdlOp *name_parts; /* of DDL (ddl/catalog/name_parts.c), else NULL */
	struct PaxosStepRole *role;   /* of DDL (privileges/step_role.c), or NULL */
	const char *rebuilt_calls;    /* of DDL (ddl/bindings/rebuilt_calls.c), or NULL */
} PaxosCaptureStep;

typedef struct PaxosCaptureHeld
{
	int64 table_id;
	SubTransactionId subid; /* whose rollback releases it, if any */
} PaxosCaptureHeld;

typedef struct PaxosCaptureRequest
{
	SubTransactionId subid;
	PaxosSetRequest request;
} PaxosCaptureRequest;

/* A token that must still hold its lock at the commit (leases/fence.c). */
typedef struct PaxosCaptureToken
{
	SubTransactionId subid;
	int64 token;
	int64 lease;
} PaxosCaptureToken;

struct PaxosCaptureMark;

typedef struct PaxosCapture
{
	MemoryContext cxt;
	MemoryContext row_cxt; /* reset after each row */
	bool in_order;         /* each change is also captured by itself, for logical decoding */
	int n_tables;
	int tables_room;
	PaxosCaptureTable *tables;
	int n_changes;
	int changes_room;
	PaxosCaptureChange *changes;
	HTAB *known_changes;
	List *trees; /* partitioned tables whose partitions may be changed: those at the top */
	int n_keys[PAXOS_HOLDS];
	int keys_room[PAXOS_HOLDS];
	uint64 *keys[PAXOS_HOLDS];
	HTAB *known_keys;
	PaxosSpill *more_changes; /* beyond what is held in memory, or NULL */
	PaxosSpill *more_keys;    /* with their hold as tag */
	int n_marks;
	int marks_room;
	struct PaxosCaptureMark *marks;
	int n_taken;
	int taken_room;
	PaxosCaptureTaken *taken;
	int n_truncations;
	int truncations_room;
	PaxosCaptureTruncation *truncations;
	int n_truncating;
	int truncating_room;
	PaxosCaptureTruncating *truncating;
	int n_steps;
	int steps_room;
	PaxosCaptureStep *steps;
	int n_held;
	int held_room;
	PaxosCaptureHeld *held; /* tables that others do not change until it ends (replicated/held.c) */
	List *requests;         /* PaxosCaptureRequest */
	List *tokens;           /* PaxosCaptureToken */
	px_slot read_at; /* below SERIALIZABLE: the slot that reads show, if any have been captured */
} PaxosCapture;

/* Of the running transaction; NULL: nothing has been captured. */
extern PaxosCapture *paxos_capture_current(void);

/*
 * Gives the transaction a set that it may propose for the sake of its notifications.  Returns NULL if it has
 * changed local or foreign tables.
 */
extern PaxosCapture *paxos_capture_for_notifications(void);

/* Nothing, or only that a statement has begun which may change or lock rows: it has not yet. */
extern bool paxos_capture_is_empty(void);

/* Have its statements changed permanent tables of this node? */
extern bool paxos_capture_local(void);

/* What a row captured so makes of its table: PAXOS_TABLE_CHANGED or _LOCKED. */
extern uint16 paxos_capture_held(uint8 what);

/* How often has the table been emptied? */
extern int paxos_capture_truncations(int table);

/*
 * A definition is about to be changed (ddl/origin/transaction.c): the transaction's set, which takes it, and
 * to which steps can be added.  It has been: what rows of the table are known by is looked up anew.
 */
extern PaxosCapture *paxos_capture_defines(void);
extern void paxos_capture_add_step(const PaxosSetStep *step, Size bytes);
extern void paxos_capture_holds(int64 table_id, bool by_lock);
extern void paxos_capture_defined(int64 table_id);

/* The transaction has nothing to propose, and has released locks on tables.  Their definitions can change. */
extern void paxos_capture_unlocked(void);

/* Before a step ends: captures the changes of running statements for which the capture trigger has not fired yet. */
extern void paxos_capture_pending_changes(void);

/* The last step, behind which the changes are in none; zeros if there is none. */
extern PaxosCaptureStep paxos_capture_last_step(const PaxosCapture *set);

/* Look up what the table's rows are known by, if that may have changed.  The current user need not be their writer. */
extern void paxos_capture_describe(PaxosCaptureTable *t);

/* A subtransaction is rolled back. */
extern void paxos_capture_cut_off(SubTransactionId subid);

/* The files must be closed before the commit. */
extern void paxos_capture_close_files(PaxosCapture *set);

/* The transaction has ended. */
extern void paxos_capture_forget(void);

/* Takes back the caller's paxos_writeset_local(), unless something else has changed a local table, too. */
extern bool paxos_writeset_take_back_local(void);

/* Is the primary key stored differently in the two versions of a row? */
extern bool paxos_capture_key_differs(const PaxosCaptureTable *t, TupleTableSlot *before,
									  TupleTableSlot *after);

#endif /* PAXOS_WRITESET_CAPTURE_H */
