/*
 * require.h
 *	  Errors for who asks for something that this server cannot do: it is no member, or not yet, or the
 *	  library is not preloaded.  And the same as a question.
 */
#ifndef PAXOS_BASE_REQUIRE_H
#define PAXOS_BASE_REQUIRE_H

/*
 * A server takes sessions before its workers have read who this node is.  Who would act on that waits here; error 55000
 * after paxos.statement_timeout.  Returns at once where no workers are to be expected.
 */
extern void paxos_require_started(void);

/* Is the extension's script too old for this library?  False outside a transaction, and while its scripts run. */
extern bool paxos_script_is_outdated(void);

/* Error 55000 in that case. */
extern void paxos_require_script(void);

/* Is this the database of a member?  Waits as the former does. */
extern bool paxos_member_here(void);

/* Does shared memory describe another database?  It does in a copy, made with TEMPLATE, of one that has the extension. */
extern bool paxos_cluster_is_elsewhere(void);

/* Error 55000 in that case, or if the library is not preloaded.  For SQL functions that use shared memory. */
extern void paxos_require_database(void);

/* Error 55000 saying what is missing, unless this node is a member. */
extern void paxos_require_member(void);

/* The same, and unless it has the tables: a witness has none. */
extern void paxos_require_tables(void);

/* Called before paxos_require_member() fails.  It can raise an error of its own. */
extern void (*paxos_no_member_hook)(void);

/* Set once in each transaction (hooks/user_session.c). */
extern bool paxos_is_user_session;

/* Does this process run users' statements on a server that is, or has been, part of a cluster? */
extern bool paxos_session_uses_cluster(void);

/* Does this session lock rows across nodes now? */
extern bool paxos_row_locks_wanted(void);

/* Does it lock tables on all nodes? */
extern bool paxos_locks_tables_everywhere(void);

#endif /* PAXOS_BASE_REQUIRE_H */
