/*
 * plan.h
 *	  Plain INSERT, UPDATE and DELETE of one row as keyed operations
 *	  (architecture.md § 6, protocol.md § 6).
 */
#ifndef PAXOS_KEYED_PLAN_H
#define PAXOS_KEYED_PLAN_H

#include "nodes/pg_list.h"

#include "base/hook_call.h"
#include "command/command.h"

/* Plain statements as keyed operations. */
extern void paxos_keyed_install(void); /* keyed/plan.c */
extern PaxosPlannerHandler paxos_keyed_plan;
extern PaxosExecutorHandler paxos_keyed_choose_plan;

/*
 * What the planner found, kept in custom_private: a list of integers (verb,
 * returning, excluded, never, settings), one of the table, and the lists in this order.
 * At its end stands PostgreSQL's own plan.
 */
typedef struct PaxosKeyedForm
{
	PaxosVerb verb;
	bool returning;
	int excluded; /* range table entry of EXCLUDED, whose Vars become PAXOS_EXPR_PROPOSED */
	bool never;   /* no row can be meant: WHERE is false whatever the row */
	int settings; /* on which the expressions at the slot depend (tables/setting_use.h) */
	Oid relid;
	List *key;        /* UPDATE, DELETE: expressions, in the primary key's order */
	List *row;        /* INSERT: TargetEntry, resno is the attribute number */
	List *rows;       /* of VALUES: for each row a list of expressions */
	List *sets;       /* UPDATE, DO UPDATE: as 'row' */
	List *conditions; /* UPDATE, DELETE, DO UPDATE */

	Bitmapset *referred;   /* the columns that they refer to; not kept */
	const char *why;       /* it is none; NULL: no more can be said */
	NullableDatum *values; /* during execution: of the last new row, by column */
} PaxosKeyedForm;

#endif /* PAXOS_KEYED_PLAN_H */
