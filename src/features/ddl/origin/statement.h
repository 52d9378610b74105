/*
 * statement.h
 *	  What the statements about definitions have in common where they are issued: who may do it, under
 *	  which names, what is said when there is nothing to do.
 */
#ifndef PAXOS_DDL_ORIGIN_STATEMENT_H
#define PAXOS_DDL_ORIGIN_STATEMENT_H

#include "access/attnum.h"
#include "lib/stringinfo.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"
#include "nodes/primnodes.h"
#include "tcop/cmdtag.h"
#include "utils/relcache.h"

#include "base/utility.h"
#include "command/command.h"
#include "ddl/trial/effect.h"

typedef struct PaxosAlter
{
	PaxosUtility *u;
	Oid table;
	Oid nsp;
	Oid owner;
	char *schema;
	char *name;
	int64 table_id;
	int64 altered;
	StringInfoData sql;
	PaxosDdlOp op;
	PaxosEffect *effect;   /* of its trial */
	List *names;           /* that it takes in the table's schema */
	List *partition_names; /* and in those of its partitions */
	Oid *new_types; /* by column number of the table: the type whose conversion has been examined */
	char **substitutes; /* likewise: what is sent in place of the default of a new column */
	Oid reads_rows_of;  /* the table that it scans, with those below it; or InvalidOid */
	Bitmapset
		*late_columns; /* whose sequence CREATE TABLE could not express before the statement */
	Bitmapset *nullable_columns; /* whose NOT NULL constraint it drops by name */
	bool creates_index;          /* possibly under a name that the statement frees */
	bool creates_sequence;
	List *were_valid; /* names of constraints, as String *, that VALIDATE CONSTRAINT finds so */
	List *
		validated; /* names of constraints that the origin has to validate (ddl/origin/rewrite.c) */
	List *users;   /* the tables whose values it changes (ddl/catalog/row_type.c) */
	List *outdated; /* and their indexes that have to be rebuilt */
} PaxosAlter;

/*
 * The table, locked ACCESS SHARE.  relid: the same, or an index or sequence of it that the
 * statement names.  Who drops that has the table locked meanwhile: it is looked at again behind
 * the lock, for it may have gone while we waited.  False: table or part is gone.  'what' is the
 * statement's name in messages: 25001, 25006, who is no member, and the table of the key-value
 * functions.
 */
extern bool paxos_alter_begin(PaxosAlter *s, PaxosUtility *u, Oid table, Oid relid,
							  const char *what);

/* A schema that it needs: if it is one of all nodes, it must be there as it is now. */
extern void paxos_alter_need_schema(PaxosAlter *s, Oid nsp);

/* Runs in a trial.  'u' is a copy of the statement, which may be changed. */
typedef void (*PaxosAlterTrial)(PaxosAlter *s, PaxosUtility *u, void *arg);

/*
 * Calls the function in a trial on the table itself, whose rows are hidden.  'mode' is the lock that PostgreSQL is going to
 * take, also on the tables 'below'.  The caller has checked that the user may take it.  False: the table has been changed
 * meanwhile, and is no longer locked.
 */
pg_nodiscard extern bool paxos_alter_try(PaxosAlter *s, LOCKMODE mode, bool below,
										 PaxosAlterTrial trial, void *arg);

/* In that function: executes the statement, and sets s->effect.  'name' is in it, and stands for the table or a part of it. */
extern void paxos_alter_execute(PaxosAlter *s, PaxosUtility *u, RangeVar *name);

/* The table's name with its schema, quoted. */
extern char *paxos_alter_qualified(const PaxosAlter *s);

/*
 * Send s->sql and wait.  False: the definition has changed meanwhile; all is to be looked at
 * anew.
 */
extern bool paxos_alter_send(PaxosAlter *s, CommandTag tag);

/* The same where there is nothing to do.  Always true. */
extern bool paxos_alter_nothing(PaxosAlter *s, CommandTag tag);

/* The number of a column that must be there. */
extern AttrNumber paxos_alter_column(Relation rel, const char *name);

/* NOTICE: a relation "already exists, skipping". */
extern void paxos_ddl_notice_exists(const char *name);

/* That a statement reads the rows of a table of this size is said beforehand. */
#define PAXOS_LARGE_BYTES (8 * 1024 * 1024)

extern void paxos_ddl_notice_large(const char *table, int64 bytes);

/* 42501 unless the user owns the table. */
extern void paxos_ddl_check_owner(Oid table);
extern void paxos_ddl_check_may_create(Oid nsp);

/* 0A000 if it is the table of the key-value functions. */
extern void paxos_ddl_refuse_own(Oid table, const char *what);

/* The advance check for a statement that takes these names, in the schema of the table or in its new one. */
extern void paxos_alter_ask_members(PaxosAlter *s, Oid nsp, List *names);

/*
 * Makes the command fail if its tables are altered from now on.  The check of their owner must follow, or be made under the
 * same lock: the statement can still have to wait, and the tables can get another owner meanwhile.
 */
extern void paxos_ddl_need_unaltered(PaxosDdlOp *op);

/* An error unless the user owns the relation, or its schema. */
extern void paxos_ddl_check_may_drop(Oid relid, ObjectType type);

#endif /* PAXOS_DDL_ORIGIN_STATEMENT_H */
