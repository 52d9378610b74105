/*
 * utility.h
 *	  The next hook for utility statements, and errors for those that consensus tables do not have.
 */
#ifndef PAXOS_BASE_UTILITY_H
#define PAXOS_BASE_UTILITY_H

#include "base/compat.h"
#include "base/hook_call.h"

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
 * What goes through the log without a trial is not seen by the hooks behind the dispatcher: the dispatcher says
 * which text it looks at, and asks whether they have been shown it.
 */
extern void paxos_utility_looks_at(const char *query_string);
extern bool paxos_utility_was_shown(void);

#endif /* PAXOS_BASE_UTILITY_H */
