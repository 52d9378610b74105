/*
 * command.h
 *	  The commands that travel in origin batches, and their results: structs,
 *	  encoding, decoding.  Versioned, bounds-checked, independent of the
 *	  machine and of the PostgreSQL version; columns travel as attribute
 *	  numbers and text (type output under the fixed settings of
 *	  paxos_fix_worker_settings), NULL as length -1.
 *
 * Decoders trust nothing and return false on malformed bytes.
 */
#ifndef PAXOS_COMMAND_COMMAND_H
#define PAXOS_COMMAND_COMMAND_H

#include "access/attnum.h"
#include "nodes/pg_list.h"
#include "utils/uuid.h"

#include "base/compat.h"
#include "core/px_table.h"

typedef enum PaxosCommandKind
{
	PAXOS_COMMAND_KEYED = 1,
	PAXOS_COMMAND_DDL = 2,
	PAXOS_COMMAND_VERIFY = 3,
	PAXOS_COMMAND_LIST = 4,
	PAXOS_COMMAND_SET = 5,
	PAXOS_COMMAND_TXN = 6,
	PAXOS_COMMAND_PART = 7,
	PAXOS_COMMAND_ANALYZE = 8, /* from version 5 on */
	PAXOS_COMMAND_MISSED = 9,  /* these from version 6 on */
	PAXOS_COMMAND_PREPARE = 10,
	PAXOS_COMMAND_FINISH = 11,
	PAXOS_COMMAND_SERVER = 16
} PaxosCommandKind;

static inline bool
paxos_kind_is_keyed(PaxosCommandKind kind)
{
	return kind == PAXOS_COMMAND_KEYED || kind == PAXOS_COMMAND_LIST || kind == PAXOS_COMMAND_TXN;
}

/*
 * What a keyed operation does with the row its key names:
 *
 *	verb		row absent				row present
 *	INSERT		insert 'row'			not applied
 *	UPDATE		not applied				if all conditions hold: apply 'sets'
 *	DELETE		not applied				if all conditions hold: delete
 *	UPSERT		insert 'row'			apply 'sets'
 *	INSERT_NEW	insert 'row'			fail: 23505
 *	INSERT_NOTHING	insert 'row'		not applied
 *	INSERT_UPDATE	insert 'row'		if all conditions hold: apply 'sets'
 *	EXISTS		not applied				applied if all conditions hold
 *	ABSENT		applied					not applied
 *	GET			not applied				applied
 *	HOLDS		applied if the key, a token of paxos.lock, holds its lock
 *
 * INSERT_* are INSERT as SQL has it: 'row' must be one that the table could take, by
 * its CHECK constraints and the like, also where it is not stored.  The last four
 * change nothing, and stand only in a transaction (PaxosTxn): EXISTS, ABSENT and, from version 3
 * on, HOLDS as its comparisons, GET, whose result is the row, in its lists.
 */
typedef enum PaxosVerb
{
	PAXOS_VERB_INSERT = 1,
	PAXOS_VERB_UPDATE,
	PAXOS_VERB_DELETE,
	PAXOS_VERB_UPSERT,
	PAXOS_VERB_INSERT_NEW,
	PAXOS_VERB_INSERT_NOTHING,
	PAXOS_VERB_INSERT_UPDATE,
	PAXOS_VERB_EXISTS,
	PAXOS_VERB_ABSENT,
	PAXOS_VERB_GET,
	PAXOS_VERB_HOLDS
} PaxosVerb;

#define PaxosVerbWrites(verb) ((verb) < PAXOS_VERB_EXISTS)

/* The table lock of the equivalent SQL statement. */
#define PaxosVerbLockMode(verb) (PaxosVerbWrites(verb) ? RowExclusiveLock : AccessShareLock)

/* EQ and NE treat NULL as a value (IS [NOT] DISTINCT FROM); the others are false
 * when either side is NULL.  Comparison by the default btree operator class of
 * the column's type under the column's collation.  EXPRESSION is an expression over
 * the row (values/expression_write.h) and holds when it is true; its attnum says nothing.
 *
 * KNOWN_TRUE and KNOWN_FALSE stand in groups, each for a comparison that not every node would
 * decide alike: with this value of the column (paxos_known_digest()) it is true, or false.  The
 * last of a group says so of a null.  With any other value the command has no effect and is to
 * be made anew (PaxosCommandResult). */
typedef enum PaxosConditionOp
{
	PAXOS_COND_EQ = 1,
	PAXOS_COND_NE,
	PAXOS_COND_LT,
	PAXOS_COND_LE,
	PAXOS_COND_GT,
	PAXOS_COND_GE,
	PAXOS_COND_EXPRESSION,
	PAXOS_COND_KNOWN_TRUE,
	PAXOS_COND_KNOWN_FALSE
} PaxosConditionOp;

/* Values in a group, beside the null. */
#define PAXOS_MAX_KNOWN 8

/* What a column of a key or a row says, from version 3 on: a value, or an expression without columns
 * that is evaluated at the slot (values/position.h); the key then says it as the row does. */
typedef enum PaxosValueOp
{
	PAXOS_VALUE_GIVEN = 0,
	PAXOS_VALUE_EXPRESSION
} PaxosValueOp;

/* ASSIGN takes the value; ADD and SUBTRACT use the type's own + and - (pg_catalog,
 * both arguments and result of the column's type); EXPRESSION is one over the row
 * as it was found and, with INSERT_UPDATE, the one proposed (values/expression_write.h), of the
 * column's type. */
typedef enum PaxosSetOp
{
	PAXOS_SET_ASSIGN = 1,
	PAXOS_SET_ADD,
	PAXOS_SET_SUBTRACT,
	PAXOS_SET_EXPRESSION
} PaxosSetOp;

typedef struct PaxosColumn
{
	AttrNumber attnum;
	uint8 op; /* PaxosConditionOp, PaxosSetOp or, in keys and rows, PaxosValueOp */
	bool isnull;
	char *text; /* NUL-terminated; "" when isnull */
} PaxosColumn;

/* Whose privileges were checked for an operation, and what they were just before (keyed/recheck.c). */
typedef struct PaxosChecked
{
	Oid role;       /* InvalidOid: nobody's */
	uint64 to_read; /* digests */
	uint64 to_write;
} PaxosChecked;

/*
 * definition: what the table's columns and key were when the operation was written
 * (paxos_definition_of()); 0: it does not say.
 *
 * known: what is sent for the conditions where all members read it (keyed/known.c); NULL: they
 * are sent as they are.  What has been decoded has them all in 'conditions'.
 */
typedef struct PaxosKeyedOp
{
	int64 table_id;
	uint32 definition;
	PaxosVerb verb;
	bool as_record; /* the result's images are text of a record, not JSON */
	int n_key;      /* the primary key's columns */
	PaxosColumn *key;
	int n_row; /* every column to insert, key included */
	PaxosColumn *row;
	int n_sets;
	PaxosColumn *sets;
	int n_conditions;
	PaxosColumn *conditions;
	int n_known;
	PaxosColumn *known;
	uint64 known_for; /* not sent: the generation of the table's description (keyed/columns.h) */
	int64 role;       /* from version 4 on, who writes a subscription (feed/subscription.c); or 0 */
	int64 acts_for;   /* and the owner whose privileges that role has */
	PaxosChecked checked; /* not sent */

	/* From version 7 on.  The origin reads only these columns of the images (apply/row_image.c). */
	bool abridged;
	struct Bitmapset *returned; /* NULL unless 'as_record' */
} PaxosKeyedOp;

/* In this order, and all of them or none. */
typedef struct PaxosKeyedList
{
	int n;
	PaxosKeyedOp *ops;
} PaxosKeyedList;

/*
 * Comparisons over rows of any tables; if all of them hold, the one list, else the other,
 * which are as above but may be empty.
 */
typedef struct PaxosTxn
{
	PaxosKeyedList comparisons;
	PaxosKeyedList then_ops;
	PaxosKeyedList else_ops;
} PaxosTxn;

typedef enum PaxosDdlKind
{
	PAXOS_DDL_CREATE_TABLE = 1,
	PAXOS_DDL_DROP_TABLE,
	PAXOS_DDL_CREATE_INDEX,
	PAXOS_DDL_DROP_INDEX,
	PAXOS_DDL_CREATE_TRIGGER,
	PAXOS_DDL_DROP_TRIGGER,
	PAXOS_DDL_FOREIGN_KEY,   /* ALTER TABLE: one added, or dropped */
	PAXOS_DDL_ALTER,         /* changes definitions (ddl/origin/alter.c) */
	PAXOS_DDL_NOTE,          /* says something about them: COMMENT, GRANT */
	PAXOS_DDL_CREATE_OBJECT, /* what is no table (tables/object.c) */
	PAXOS_DDL_ALTER_OBJECT,  /* the first of its objects */
	PAXOS_DDL_NOTE_OBJECT,
	PAXOS_DDL_DROP_OBJECT, /* all of them */
	PAXOS_DDL_LEAVE,       /* SET ACCESS METHOD heap */

	/* from version 3 on */
	PAXOS_DDL_ALTER_KEYS, /* as ALTER, and adds foreign keys to those of its tables behind the first */
	PAXOS_DDL_RAISE,      /* a sequence goes on behind a number (sequences/setval.c) */
	PAXOS_DDL_RECORD,     /* changes of a table are recorded, or no more (feed/origin.c) */

	/* from version 4 on */
	PAXOS_DDL_REPLICATE, /* the whole database, or no more (replicated/database.c) */
	PAXOS_DDL_ROLE,      /* roles and settings (roles/change.h) */
	PAXOS_DDL_EXTENSION, /* ALTER or DROP EXTENSION (extensions/apply.c) */
	PAXOS_DDL_FREEZE,    /* local tables of the origin become read-only (convert/apply.c) */
	PAXOS_DDL_CONVERT    /* its local objects become replicated */
} PaxosDdlKind;

/* PaxosDdlOp.flags */
#define PAXOS_DDL_AS_OWNER 0x01 /* run as 'owner', else as the learner itself */
#define PAXOS_DDL_EMPTY 0x02    /* refused at the slot if a table has rows */
#define PAXOS_DDL_REPLACE \
	0x04 /* OR REPLACE; of ALTER: a sequence of all nodes becomes the column's */
#define PAXOS_DDL_IF_NOT_EXISTS 0x08
#define PAXOS_DDL_ROWS 0x10   /* CREATE TABLE: its rows have come, in parts */
#define PAXOS_DDL_VALUES 0x20 /* its tables are those that have values of a type it changes */

/*
 * Its statements know their tables, of 'table_ids', by name.  CREATE TABLE of no such tables:
 * an empty partitioned table of a node's own gives way to it.
 */
#define PAXOS_DDL_TREE 0x40
#define PAXOS_DDL_BESIDE 0x80 /* sessions may go on using the first of its tables */
#define PAXOS_DDL_ALL_FLAGS 0xff

/* Stands for the bootstrap superuser, whose name can differ between nodes.  Version 1.1 does not know it. */
#define PAXOS_DDL_SUPERUSER ""

typedef struct PaxosDdlOp
{
	PaxosDdlKind kind;
	uint8 flags;
	char *sql;        /* one statement, or several, as they are run on every node */
	char *schema;     /* of what it makes; or the name of the object it changes */
	char *owner;      /* role it runs as, or PAXOS_DDL_SUPERUSER */
	int n_tables;     /* consensus tables it touches, by id */
	int64 *table_ids; /* (none for CREATE TABLE) */
	int64 *altered;   /* the definitions it was tried on: paxos_table_altered(); or NULL */
	int n_settings;
	char **settings; /* names and values that shape its meaning, in turn */
	int n_objects;   /* that it is about or needs (tables/object.c) */
	int64 *object_ids;
	int64 *objects_altered;  /* what they were */
	struct List *extensions; /* that it needs, by OID; asked for where it is issued, and not sent */
	struct List *collations; /* the same for collations of the system */
	struct List *object_extensions; /* that its objects use; members can have other versions */
	uint64 parts_of;                /* PAXOS_DDL_ROWS: the number of the parts with its rows */
	uint32 n_parts;

	/* from version 4 on, a digest of the roles that it was tried on (roles/replicated.c); or 0 */
	uint64 roles;

	/* from version 4 on, the lowest number that its trial may not have seen (ddl/bindings/resolution.c); or 0 */
	int64 unseen;

	/* known where it is issued, and not sent */
	bool runs_code;     /* see gate/index_code.c */
	bool may_take_long; /* for each row (ddl/origin/heavy.c) */
	Oid names_in; /* ALTER: the schema in which it creates or renames a relation as a superuser */
	struct List *schemas;   /* of its tables, as 'sql' names them (ddl/catalog/schema_names.c) */
	struct List *sequences; /* ddl/bindings/named_sequences.c */

	/* A function issues it, whose caller can rely on its table locks.  The learner shares only the modes that the command takes. */
	bool uses_locks;
} PaxosDdlOp;

typedef enum PaxosVerifyStep
{
	PAXOS_VERIFY_READ, /* the learner reads the table */

	/* from version 4 on */
	PAXOS_VERIFY_SNAPSHOT, /* another process takes a snapshot after this slot, and reads the table */
	PAXOS_VERIFY_COMPARE   /* the results of those processes */
} PaxosVerifyStep;

typedef struct PaxosVerifyReport
{
	px_node node;
	bool unreadable;
	uint64 rows;
	uint64 digest;
} PaxosVerifyReport;

/* Changes nothing: count and digest the rows of a table (admin/verify.c). */
typedef struct PaxosVerifyOp
{
	int64 table_id;
	PaxosVerifyStep step;
	uint64 key;    /* SNAPSHOT: of the lock that the process holds; COMPARE: the snapshot's slot */
	int n_reports; /* COMPARE: the first stands for the nodes that have not reported */
	PaxosVerifyReport *reports;
} PaxosVerifyOp;

/* Changes nothing: the other nodes analyze these tables in the background (analyze/origin.c). */
typedef struct PaxosAnalyzeOp
{
	int n_tables;
	char **names; /* the schema and the name of each, in turn; see there for an empty schema */
} PaxosAnalyzeOp;

typedef struct PaxosMissingMember
{
	px_node node;
	bool announced; /* it has confirmed that it knows of the DDL */
} PaxosMissingMember;

/* DDL up to 'slot' is about to return, although these members may not have applied it (protocol.md § 9.4). */
typedef struct PaxosMissedOp
{
	px_slot slot;
	int n_members;
	PaxosMissingMember *members;
} PaxosMissedOp;

/* replicated/server.c has what each does. */
typedef enum PaxosServerStep
{
	PAXOS_SERVER_BEGIN = 1,
	PAXOS_SERVER_CREATE,
	PAXOS_SERVER_CONVERT,
	PAXOS_SERVER_READY,
	PAXOS_SERVER_ALTER,
	PAXOS_SERVER_ABANDON,
	PAXOS_SERVER_DROP,
	PAXOS_SERVER_PAUSE,
	PAXOS_SERVER_ORDER,
	PAXOS_SERVER_RELEASE,
	PAXOS_SERVER_RENAME /* from version 7 */
} PaxosServerStep;

/* A change of the databases of a replicated server, or of the order of its roles (protocol.md § 7.1). */
typedef struct PaxosServerOp
{
	PaxosServerStep step;
	int64 number; /* of the database; from PAUSE to RELEASE, the epoch */
	const char *name;
	const char *options;
	bool is_template;
	int32 connection_limit;
	int room;        /* CREATE, CONVERT: for so many databases */
	int n_awaited;   /* ORDER */
	uint64 *awaited; /* the number of a database and a stamp of its log, in turn */
} PaxosServerOp;

/*
 * How a transaction holds a row: the first four are PostgreSQL's row locks, in their
 * order (LockTupleMode), a change among them.  READ is what a serializable
 * transaction has merely read.
 */
typedef enum PaxosHold
{
	PAXOS_HOLD_KEY_SHARE,
	PAXOS_HOLD_SHARE,
	PAXOS_HOLD_NO_KEY_UPDATE,
	PAXOS_HOLD_UPDATE,
	PAXOS_HOLD_READ
} PaxosHold;

#define PAXOS_HOLDS 5

/* How it holds a table: bits. */
#define PAXOS_TABLE_LOCKED PX_TABLE_LOCKED       /* rows of it, and no more */
#define PAXOS_TABLE_CHANGED PX_TABLE_CHANGED     /* rows of it */
#define PAXOS_TABLE_READ 0x04                    /* depends on every row, as of 'snapshot' */
#define PAXOS_TABLE_SHARE PX_TABLE_SHARE         /* LOCK TABLE: nobody else changes a row */
#define PAXOS_TABLE_EXCLUSIVE PX_TABLE_EXCLUSIVE /* LOCK TABLE: nobody else changes or locks one */

/* What the set does to it as a whole: so many rows of it are changed that the window
 * notes the table instead; its sequences begin again; its old rows go, first of all. */
#define PAXOS_TABLE_MANY PX_TABLE_MANY
#define PAXOS_TABLE_RESTARTED 0x40
#define PAXOS_TABLE_TRUNCATED PX_TABLE_TRUNCATED

#define PAXOS_TABLE_LOOKED_UP 0x100 /* rows of it were read by their keys, as of 'snapshot' */

/* In a part: from here on nobody else changes it, as long as the set is alive (replicated/held.c). */
#define PAXOS_TABLE_HELD 0x200

/*
 * (Since format 3) Nothing has been done to its rows but to insert them: none that the set brings was
 * there before, and each comes once.
 */
#define PAXOS_TABLE_NEW_ROWS 0x400

/*
 * (Since format 5) The set has each change of its rows, in the order in which they were made, instead of their net effect
 * (writeset/in_order.c).  The key of an update is the one before it.
 */
#define PAXOS_TABLE_IN_ORDER 0x800

/*
 * (Since format 6) In a step: the table is emptied, or gets its rows back, only because they are stored again.  Logical
 * decoding skips that, and nothing else depends on it (ddl/origin/rewrite.c).
 */
#define PAXOS_TABLE_REWRITTEN 0x1000
#define PAXOS_TABLE_ALL 0x1fff

/* A table with no other part has nothing done to it. */
#define PAXOS_TABLE_ONLY_READ (PAXOS_TABLE_READ | PAXOS_TABLE_LOOKED_UP)

typedef struct PaxosSetTable
{
	int64 table_id;
	uint16 hold; /* PAXOS_TABLE_..., at least one */
} PaxosSetTable;

/* What is said of a row: afterwards there is none with this key; it is this one; or
 * (LOCKED + a PaxosHold below READ) it was locked. */
#define PAXOS_ROW_GONE 0
#define PAXOS_ROW_PRESENT 1
#define PAXOS_ROW_LOCKED 2
#define PaxosRowIsLock(what) \
	((what) >= PAXOS_ROW_LOCKED && (what) < PAXOS_ROW_LOCKED + PAXOS_HOLD_READ)

/* From version 5 on.  The net effect on a row of a table with PAXOS_TABLE_IN_ORDER, only for its change feed. */
#define PAXOS_ROW_FEED_GONE 8
#define PAXOS_ROW_FEED_PRESENT 9

/* From version 5 on.  These have no table and no key; their columns are numbered from 1 (logical/apply.h). */
#define PAXOS_ROW_MESSAGE 10
#define PAXOS_ROW_PROGRESS 11
#define PAXOS_MESSAGE_COLUMNS 3
#define PAXOS_PROGRESS_COLUMNS 7
#define PAXOS_NO_TABLE PG_UINT16_MAX

/* The same from version 6 on (logical/subscription_rows.h). */
#define PAXOS_ROW_SUBSCRIPTION 12
#define PAXOS_SUBSCRIPTION_ROW_COLUMNS 7

/* From version 4 on: what has become of the row that had the key before, if there was one. */
typedef enum PaxosRowFate
{
	PAXOS_FATE_SAME_KEY, /* or it is not known */
	PAXOS_FATE_DELETED,
	PAXOS_FATE_NEW_KEY,
	PAXOS_FATE_NEW_PARTITION
} PaxosRowFate;

typedef struct PaxosSetRow
{
	uint16 table; /* in 'tables' */
	uint8 what;   /* PAXOS_ROW_... */
	int n_key;    /* without a primary key: 0 if the row is new, else its identity before */
	PaxosColumn *key;
	int n_row; /* when it is present: every column, generated ones too */
	PaxosColumn *row;
	PaxosRowFate fate;
	PaxosColumn *new_key; /* n_key columns, for PAXOS_FATE_NEW_KEY */

	/* With PAXOS_TABLE_IN_ORDER and no primary key: names of versions that the set creates and changes again; or 0. */
	uint64 old_version;
	uint64 new_version;
} PaxosSetRow;

/* What a transaction notifies of (notify/apply.c). */
typedef struct PaxosNotification
{
	char *channel;
	char *payload; /* "": none */
} PaxosNotification;

/* PostgreSQL's limits: the table that keeps them until they are said has room for no more. */
#define PAXOS_MAX_CHANNEL 63
#define PAXOS_MAX_PAYLOAD 7999

/* From version 7 on.  What a call in the transaction has answered, to be remembered (writeset/requests.c). */
typedef struct PaxosSetRequest
{
	pg_uuid_t id;
	uint64 retention_us;
	struct PaxosCommandResult *result;
} PaxosSetRequest;

struct PaxosSetStep;

typedef struct PaxosWriteSet
{
	px_slot base;     /* the origin had applied so much when it was proposed */
	px_slot snapshot; /* serializable: what was read is the state behind this slot; or 0 */
	int n_tables;
	PaxosSetTable *tables;
	int n_keys[PAXOS_HOLDS]; /* of rows, before and after (tables/row_key.h), by PaxosHold */
	uint64 *keys[PAXOS_HOLDS];
	int n_rows;
	PaxosSetRow *rows;
	uint64 parts_of; /* the number of the parts that have come before; 0: none */
	uint32 n_parts;
	uint32 first_part;  /* from this one on they have its rows; 0: they are here */
	uint32 first_steps; /* from this one to the other they have steps, before those here; or 0 */
	uint32 last_steps;
	int n_steps; /* what comes before its rows, in this order */
	struct PaxosSetStep *steps;
	uint32
		first_notifying; /* from this one to the other they have notifications, before those here; or 0 */
	uint32 last_notifying;
	int n_notifications;
	PaxosNotification *notifications;
	int n_requests;
	PaxosSetRequest *requests;
} PaxosWriteSet;

/* Has the transaction changed definitions? */
#define PaxosSetDefines(set) ((set)->n_steps > 0 || (set)->first_steps > 0)

/*
 * A definition that the transaction has changed; or rows as they were when it came to the next
 * one: of 'rows' tables and rows count, or the parts from first_part to n_parts.  Keys and locks
 * stand in the set.
 */
typedef struct PaxosSetStep
{
	bool defines;
	PaxosDdlOp ddl;
	PaxosWriteSet rows;
} PaxosSetStep;

/* A part of a set that is too large for one command (replicated/parts.c). */
#define PAXOS_PARTS_FORGET 0
#define PAXOS_PARTS_KEEP UINT32_MAX

typedef struct PaxosSetPart
{
	uint64 set;
	uint32 number;      /* from 1; or what becomes of those that have come */
	PaxosWriteSet body; /* tables, keys and rows of it */

	/*
	 * From version 4 on, a part that exceeds one command is encoded, and its bytes are sent as the fragments
	 * of consecutive parts.  These have an empty body.
	 */
	const char *fragment; /* NULL: this is an ordinary part */
	Size fragment_len;
	uint32 first_fragment; /* in the last fragment the number of the first; otherwise 0 */
} PaxosSetPart;

/* What PREPARE TRANSACTION adds to a write set (prepared/prepare.c). */
typedef struct PaxosPreparation
{
	char *gid;
	char *owner;    /* or PAXOS_DDL_SUPERUSER */
	int64 owner_id; /* 0: the role is not replicated */
	int64 time;     /* a TimestampTz */
	int n_tables;   /* on which the transaction has any lock */
	int64 *tables;
} PaxosPreparation;

typedef struct PaxosPrepareOp
{
	PaxosWriteSet set; /* first, so that it is also the command's 'set'; it may be empty */
	PaxosPreparation *as;
} PaxosPrepareOp;

/* COMMIT PREPARED or ROLLBACK PREPARED. */
typedef struct PaxosFinishOp
{
	char *gid;
	px_slot prepared_at;
	bool commits;
	bool has_ddl; /* for witnesses, which do not have the set */
} PaxosFinishOp;

typedef struct PaxosCommand
{
	PaxosCommandKind kind;
	int version; /* of its format, when it has been decoded */
	bool has_request_id;
	pg_uuid_t request_id;
	uint64 request_retention_us; /* in log time, from the origin's setting */
	uint64 call; /* unless 0, from version 7 on: a digest of the call that has the request id */
	struct PaxosCommandResult *failure; /* with that, or NULL: the result; nothing is executed */
	int64 lease;   /* unless 0: no effect if this row of paxos.session has ended */
	px_slot as_of; /* unless 0, from version 6 on: no effect if the origin has missed DDL since */
	uint64 after; /* when decoded, unless 0: a stamp of the root's log that must be applied first */
	union
	{
		PaxosKeyedOp keyed;
		PaxosKeyedList list;
		PaxosDdlOp ddl;
		PaxosVerifyOp verify;
		PaxosWriteSet set;
		PaxosTxn txn;
		PaxosSetPart part;
		PaxosAnalyzeOp analyze;
		PaxosMissedOp missed;
		PaxosPrepareOp prepare;
		PaxosFinishOp finish;
		PaxosServerOp server;
	} u;
} PaxosCommand;

/* The result of a command whose lease had ended at its slot (leases/advisory_fence.c). */
#define PAXOS_ERRCODE_LEASE_ENDED ERRCODE_ADMIN_SHUTDOWN

/* And of one whose 'as_of' has failed, or could not be checked.  No client sees it. */
#define PAXOS_ERRCODE_MISSED_DDL ERRCODE_SNAPSHOT_TOO_OLD

/*
 * The least that a column can take in a command: attnum, op and the length of its text; and a keyed
 * operation, with a key of one column.
 */
#define PAXOS_COLUMN_MIN_BYTES (2 + 1 + 4)
#define PAXOS_KEYED_MIN_BYTES (8 + 1 + 4 * 2 + PAXOS_COLUMN_MIN_BYTES)

/* palloc'd; *len in bytes. */
extern char *paxos_command_encode(const PaxosCommand *command, Size *len);

/* What the text of a column takes in a command; as much as it has, or half if it is a bytea's. */
extern Size paxos_command_text_bytes(const char *text);

/* Strings and arrays palloc'd in the current context. */
extern bool paxos_command_decode(const char *bytes, Size len, PaxosCommand *command);

/* By its header alone: keyed operations, or no command at all.  False of one that is packed. */
extern bool paxos_command_says_keyed(const char *bytes, Size len);

#endif /* PAXOS_COMMAND_COMMAND_H */
