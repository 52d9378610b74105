/*
 * utility.h
 *	  The next hook for utility statements, and errors for those that consensus tables do not have.
 */
#ifndef PAXOS_BASE_UTILITY_H
#define PAXOS_BASE_UTILITY_H

#include "nodes/nodes.h"
#include "nodes/params.h"
#include "nodes/plannodes.h"
#include "tcop/cmdtag.h"
#include "tcop/dest.h"
#include "tcop/utility.h"
#include "utils/queryenvironment.h"

#include "base/compat.h"

/* A statement as ProcessUtility_hook gets it. */
typedef struct PaxosUtility
{
	PlannedStmt *pstmt;
	const char *query_string;
	bool read_only_tree;
	ProcessUtilityContext context;
	ParamListInfo params;
	QueryEnvironment *query_env;
	DestReceiver *dest;
	QueryCompletion *qc;
	bool follows_writes; /* the transaction had an ID before the statement began */
} PaxosUtility;

/* Carry it out as if this library were not there. */
extern void paxos_utility_next(PaxosUtility *u);

/* As log_statement sees it, but never EXECUTE.  A prepared utility statement passes the hook by itself. */
extern bool paxos_utility_is_ddl(Node *stmt);

/* paxos_utility_next() in a trial of its own, for PostgreSQL's errors and notices.  Nothing is changed, wherever its names lead. */
extern void paxos_utility_try(PaxosUtility *u);

/* Called when that function has executed a whole statement of a trial. */
extern void (*paxos_utility_tried)(void);

/* Before a statement is sent: if it has had no trial, fires its event triggers in one, so that they can reject it. */
extern void paxos_utility_try_events(const PaxosUtility *u);

/* The same for a statement that is replaced by others. */
extern void paxos_utility_fire_events(Node *stmt);

/* Give it a statement of its own, a copy to be changed; returns that. */
extern Node *paxos_utility_copy(PaxosUtility *u);

/* 0A000: what is not supported on a consensus table; hint may be NULL. */
extern void paxos_refuse(Oid table, const char *what, const char *hint) pg_attribute_noreturn();

/*
 * The guard's hook, inside of which paxos_utility_next() calls the next one.  What goes through the
 * log without a trial is not seen by those behind us: the guard says which text it looks at, and
 * asks whether they have been shown it.
 */
extern void paxos_utility_install(ProcessUtility_hook_type hook);
extern void paxos_utility_looks_at(const char *query_string);
extern bool paxos_utility_was_shown(void);

#endif /* PAXOS_BASE_UTILITY_H */
