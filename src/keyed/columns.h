/*
 * columns.h
 *	  Tables as the functions that users call know them: columns and key, defaults, what the
 *	  caller may do with them.
 */
#ifndef PAXOS_KEYED_COLUMNS_H
#define PAXOS_KEYED_COLUMNS_H

#include "access/attnum.h"
#include "fmgr.h"
#include "nodes/execnodes.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"

#include "base/compat.h"
#include "command/command.h"

/* How a JSON value becomes text that the type's input function takes. */
typedef enum PaxosApiShape
{
	PAXOS_SHAPE_PLAIN, /* strings as they are, numbers and booleans as text */
	PAXOS_SHAPE_JSON,  /* the value's own JSON text */
	PAXOS_SHAPE_ARRAY  /* JSON arrays become array literals */
} PaxosApiShape;

typedef struct PaxosApiColumn
{
	char name[NAMEDATALEN];
	int name_len;
	AttrNumber attnum;
	Oid type;
	int32 typmod;
	Oid collation;
	bool dropped;
	bool is_key;
	bool generated;
	bool may_have_default; /* of its own, or of its type */
	char identity;
	PaxosApiShape shape;
	char delimiter; /* between the elements of an array */
	bool json_elements;
	Oid ioparam;
	FmgrInfo input;
	FmgrInfo output;
	bool comparable;  /* the type has a default btree operator class */
	bool equal_alike; /* "=" of it, and "<", are the same on every node (values/portable.h) */
	bool ordered_alike;
	bool can_add; /* pg_catalog has type + type = type, for the base type */
	bool can_subtract;
} PaxosApiColumn;

typedef struct PaxosApiTable
{
	Oid relid;
	MemoryContext context; /* holds this and everything below */
	char *name;
	int64 table_id;
	uint32 definition;
	uint64 generation; /* differs for each description that this process builds */
	int n_columns;
	PaxosApiColumn *columns;
	int n_key;
	PaxosApiColumn **key; /* in the primary key's order */
	List *sequences;      /* owned by the table's columns */
	List *composites;     /* the relations of the composite types within them */
} PaxosApiTable;

/* Columns with what is said of each. */
typedef struct PaxosApiList
{
	int n;
	PaxosColumn *at;
	PaxosApiColumn **column; /* of each */
} PaxosApiList;

/* Replaces the calls in a default that the planner hook would replace (hooks/call_rewrite.c). */
extern Node *(*paxos_api_replace_calls)(Node *expression);

/*
 * Look up a consensus table; *rel comes back open with AccessShareLock.  42809
 * if it is something else.  What is returned lives to the end of the transaction.
 */
extern PaxosApiTable *paxos_api_open(Oid relid, Relation *rel);

/* A column by its name, which need not end with a zero; NULL, or 42703: there is none. */
extern PaxosApiColumn *paxos_api_column(PaxosApiTable *t, const char *name, int len);
extern void paxos_api_no_column(PaxosApiTable *t, const char *name, int len)
	pg_attribute_noreturn();

/* The column as += and -= see it: only their result has to satisfy the constraints of a domain. */
extern PaxosApiColumn *paxos_api_without_domain(PaxosApiColumn *c);

/* What a list says of a column; NULL: nothing. */
extern PaxosColumn *paxos_api_find(const PaxosApiList *list, const PaxosApiColumn *c);

/* A value; what it says besides, as a condition or as a set, is the caller's. */
extern void paxos_api_put_null(PaxosColumn *out, PaxosApiColumn *c);
extern void paxos_api_put_text(PaxosColumn *out, PaxosApiColumn *c, char *text);
extern void paxos_api_put_value(PaxosColumn *out, PaxosApiColumn *c, Datum value);

/* The column's default: evaluated, or the expression of what is given at the slot, and then 'op' is
 * PAXOS_VALUE_EXPRESSION.  Raises 42501 unless the caller may update the column.
 */
extern void paxos_api_put_default(PaxosColumn *out, PaxosApiTable *t, PaxosApiColumn *c);

/* 428C9 if the column cannot be given a value. */
extern void paxos_api_refuse_unassignable(PaxosApiColumn *c, bool insert);

/*
 * A row to insert: what the caller gave, with its privileges, and all of it: defaults
 * evaluated, here and once; generated columns left to every node.  And its key: 23502 if a
 * column of that is null.
 */
extern PaxosApiList paxos_api_new_row(PaxosApiTable *t, Relation rel, PaxosApiList given);
extern PaxosApiList paxos_api_key_of_row(PaxosApiTable *t, const PaxosApiList *row);
extern void paxos_api_refuse_null_key(PaxosApiTable *t, PaxosApiColumn *c) pg_attribute_noreturn();

/* 42501 unless the caller may do this with these columns, or with the table. */
extern void paxos_api_need_columns(PaxosApiTable *t, const PaxosApiList *list, AclMode mode);
extern void paxos_api_need_table(PaxosApiTable *t, AclMode mode);

/* To change columns so: += and -= read the column they change. */
extern void paxos_api_need_sets(PaxosApiTable *t, const PaxosApiList *sets);

/* 0A000 if policies apply to the caller. */
extern void paxos_api_refuse_row_security(PaxosApiTable *t);

#endif /* PAXOS_KEYED_COLUMNS_H */
