/*
 * open_table.h
 *	  Consensus tables open over one transaction of the learner, with what is costly to find out about
 *	  them.
 */
#ifndef PAXOS_APPLY_OPEN_TABLE_H
#define PAXOS_APPLY_OPEN_TABLE_H

#include "access/attnum.h"
#include "access/skey.h"
#include "executor/tuptable.h"
#include "fmgr.h"
#include "nodes/bitmapset.h"
#include "nodes/execnodes.h"
#include "nodes/pg_list.h"
#include "storage/block.h"
#include "storage/lockdefs.h"
#include "utils/relcache.h"
#include "utils/typcache.h"

#include "base/next_row.h"
#include "command/command.h"
#include "sequences/follow.h"
#include "tables/row_key.h"

/* Equality with each column of a primary key's index; the arguments are the caller's to add. */
extern void paxos_primary_key_scan(Relation pk, ScanKeyData *keys);

/*
 * Learner only: one keyed operation, executed as its table's owner.  The
 * relations it needs are kept open in an apply context until
 * paxos_apply_end() (before DDL, and before the transaction commits); after an
 * error the context is forgotten with paxos_apply_forget().  Errors are thrown;
 * what the replicated catalogue decides by itself (no such table) comes back as
 * a failed result.  Texts of the result are palloc'd in the current context;
 * 'want_previous' false leaves out result->previous where the row survives.
 */
typedef struct PaxosApply PaxosApply;

struct PaxosApply
{
	MemoryContext cxt;         /* deleted at the end */
	MemoryContext command_cxt; /* reset before each command */
	EState *estate;
	List *tables; /* of PaxosApplyTable * */
	int version;  /* of the format of the command at hand */
	bool in_list;
	uint64 position;      /* of the operation at hand; 0: its format has none (values/position.h) */
	CommandId list_began; /* what the list did itself has this command id or a later one */
	bool owner_was_denied; /* see paxos_execute_set_denied() */
};

extern PaxosApply *paxos_apply_begin(void);

/* Closes them, before the transaction ends. */
extern void paxos_apply_end(PaxosApply *apply);

/* After any error: whatever was cached from a moment before it is built anew. */
extern void paxos_apply_forget(void);

/* What is costly to find out about a table. */
typedef struct PaxosColumnInfo
{
	bool settable; /* neither dropped nor generated */
	bool is_domain;
	bool text_loses_content;
	Oid type;
	Oid base_type;
	int32 typmod;
	int32 base_typmod;
	Oid collation;
	Oid ioparam;
	FmgrInfo input;
	Oid base_ioparam;
	FmgrInfo base_input;

	/* looked up when first needed; fn_oid 0 until then */
	FmgrInfo add;
	FmgrInfo subtract;
	FmgrInfo fit; /* cast to the type's own modifier */
	bool fit_known;
	void *domain_extra;
	TypeCacheEntry *order;
} PaxosColumnInfo;

typedef struct PaxosRelInfo
{
	Oid relid;         /* hash key */
	bool valid;        /* cleared by invalidation */
	bool struck;       /* by one, since it began to be built */
	MemoryContext cxt; /* holds everything below */
	uint64 serial;     /* another one each time it is built */
	Oid owner;
	bool has_domain;
	bool has_limited_index;
	int natts;
	PaxosColumnInfo *columns;
	Oid pk_index;
	int n_key;
	AttrNumber key[INDEX_MAX_KEYS];
	ScanKeyData scankey[INDEX_MAX_KEYS]; /* without arguments */
	uint32 definition;                   /* paxos_definition_of() */
	PaxosKeys *keys;
	bool triggers;                 /* or foreign keys: changed by write sets alone */
	Bitmapset *referred;           /* but for these columns, and DELETE, if there are any */
	bool plain_keys;               /* whether a unique key changes is seen from 'keys' */
	Bitmapset *key_columns;        /* what the heap takes for such */
	Bitmapset *shared_key_columns; /* the same without pending indexes, and so on all nodes */
	bool only_key;                 /* no other unique key than the primary one */
	bool recorded;                 /* its changes are (feed/record.h) */
} PaxosRelInfo;

struct PaxosFinder;
struct PaxosNewRows;

/* Relations open over one transaction. */
typedef struct PaxosApplyTable
{
	int64 table_id;
	LOCKMODE lock; /* RowExclusiveLock, or RowShareLock where rows are merely locked */
	PaxosRelInfo *info;
	Relation rel;
	Relation pk;           /* open beside those of 'result' */
	ResultRelInfo *result; /* its indexes: paxos_apply_open_indexes() */
	bool with_indexes;
	List *pending;                 /* a ResultRelInfo for each index that 'result' leaves out */
	TupleTableSlot *found;         /* the row as it stands */
	TupleTableSlot *proposed;      /* the row to insert */
	TupleTableSlot *fresh;         /* the row to put in the place of that found */
	TupleTableSlot *other;         /* one in the way of it */
	uint64 sought;                 /* key of the row last looked for, or 0 (apply/row_hint.c) */
	BlockNumber known_blocks;      /* it has so many at least */
	PaxosNextRow next;             /* begun only while a large set is applied */
	bool all_new;                  /* so are all rows that the set at hand says of it */
	int insert_options;            /* TABLE_INSERT_NO_LOGICAL while that set rewrites it */
	struct PaxosNewRows *new_rows; /* that wait to be stored (apply/new_rows.c) */
	bool replaces;                 /* the row that is inserted is the second half of an update */
	PaxosFollower *follower;       /* NULL: no column draws from a sequence */
	struct PaxosFinder *finder; /* without a primary key: the rows of the set (apply/find_rows.c) */
} PaxosApplyTable;

/* Open, with this lock at least.  NULL: the replicated catalogue has no such table. */
extern PaxosApplyTable *paxos_apply_open(PaxosApply *apply, int64 table_id, LOCKMODE lock);

/* Before the indexes of t->result are looked at; most commands need none but the primary key's. */
extern void paxos_apply_open_indexes(PaxosApply *apply, PaxosApplyTable *t);

/* The value that a command gives. */
extern Datum paxos_column_value(PaxosColumnInfo *column, const PaxosColumn *c);

/*
 * The same for a value, not null, that a write set has taken from a stored row.  The constraints of
 * a domain are not checked: the row may be older than one that is NOT VALID.
 */
extern Datum paxos_column_stored_value(PaxosColumnInfo *column, const PaxosColumn *c);

#endif /* PAXOS_APPLY_OPEN_TABLE_H */
