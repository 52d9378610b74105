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

typedef struct PaxosApiColumn
{
	char name[NAMEDATALEN];
	int name_len;
	Oid relid;
	AttrNumber attnum;
	Oid type;
	Oid base; /* the same without domains */
	int32 typmod;
	Oid collation;
	bool dropped;
	bool is_key;
	bool generated;
	bool may_have_default; /* of its own, or of its type */
	bool default_has_effect;
	char identity;
	bool has_json; /* it is json or jsonb, or has them within */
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
	Oid *
		operand; /* NULL, or for each: the type of a value that the column cannot hold, or InvalidOid */
} PaxosApiList;

/* What else a list can say.  Commands have other ways to say it (keyed/call.c). */
#define PAXOS_SET_DEFAULT 0xff
#define PAXOS_COND_JSON_EQ 0xfe /* compared as JSON, in which SQL's null is null */
#define PAXOS_COND_JSON_NE 0xfd

/* Replaces the calls in a default that the planner hook would replace (hooks/call_rewrite.c). */
extern Node *(*paxos_api_replace_calls)(Node *expression);

/*
 * Look up a consensus table; *rel comes back open with AccessShareLock.  42809
 * if it is something else.  What is returned lives to the end of the transaction.
 */
extern PaxosApiTable *paxos_api_open(Oid relid, Relation *rel);

/* Would a learner have to fire a trigger for any operation on it, or to run code that only the origin may? */
extern bool paxos_api_needs_origin(Relation rel);

/* A column by its name, which need not end with a zero; NULL, or 42703: there is none. */
extern PaxosApiColumn *paxos_api_column(PaxosApiTable *t, const char *name, int len);
extern void paxos_api_no_column(PaxosApiTable *t, const char *name, int len)
	pg_attribute_noreturn();

/* The column as conditions, += and -= see it: only stored values have to satisfy the constraints of a domain. */
extern PaxosApiColumn *paxos_api_without_domain(PaxosApiColumn *c);

/* What a list says of a column; NULL: nothing. */
extern PaxosColumn *paxos_api_find(const PaxosApiList *list, const PaxosApiColumn *c);

/* Appends a column with this text.  The list may be all zeros. */
extern void paxos_api_add(PaxosApiList *list, PaxosApiColumn *c, uint8 op, char *text);

/* Reads a value of a built-in type.  Returns false if the text is none. */
extern bool paxos_api_try_input(Oid type, int32 typmod, const char *text, Datum *value);

/* A value; what it says besides, as a condition or as a set, is the caller's. */
extern void paxos_api_put_null(PaxosColumn *out, PaxosApiColumn *c);
extern void paxos_api_put_text(PaxosColumn *out, PaxosApiColumn *c, char *text);
extern void paxos_api_put_value(PaxosColumn *out, PaxosApiColumn *c, Datum value);

/* The column's default: evaluated, or the expression of what is given at the slot, and then 'op' is
 * PAXOS_VALUE_EXPRESSION.
 */
extern void paxos_api_put_default(PaxosColumn *out, PaxosApiTable *t, PaxosApiColumn *c);

/* 428C9 if the column cannot be given a value. */
extern void paxos_api_refuse_unassignable(PaxosApiColumn *c, bool insert);

/* Raises an error unless the caller may insert these columns. */
extern void paxos_api_need_row(PaxosApiTable *t, const PaxosApiList *given);

/*
 * All of a row to insert: defaults evaluated, here and once; generated columns left to every node.  And its
 * key: 23502 if a column of that is null.
 */
extern PaxosApiList paxos_api_new_row(PaxosApiTable *t, Relation rel, const PaxosApiList *given);
extern PaxosApiList paxos_api_key_of_row(PaxosApiTable *t, const PaxosApiList *row);
extern void paxos_api_refuse_null_key(PaxosApiTable *t, PaxosApiColumn *c) pg_attribute_noreturn();

/* 42501 unless the caller may do this with these columns, or with the table. */
extern void paxos_api_need_columns(PaxosApiTable *t, const PaxosApiList *list, AclMode mode);
extern void paxos_api_need_table(PaxosApiTable *t, AclMode mode);

/* To change columns so: += and -= read the column they change. */
extern void paxos_api_need_sets(PaxosApiTable *t, const PaxosApiList *sets);

#endif /* PAXOS_KEYED_COLUMNS_H */
