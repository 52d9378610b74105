/*
 * suspect.h
 *	  Definitions of consensus tables that need not come to the same on every node.
 */
#ifndef PAXOS_DDL_DEPARSE_SUSPECT_H
#define PAXOS_DDL_DEPARSE_SUSPECT_H

#include "nodes/pg_list.h"
#include "utils/relcache.h"

/*
 * Why a row of this table may not be completed and judged by every node for itself; NULL:
 * it may.  Then a keyed operation may change it; else write sets do, whose values travel.
 */
extern const char *paxos_portable_row_trouble(Relation rel);

/*
 * 0A000 if a table on trial has got a definition from which nodes would store different
 * values, or accept different rows; what it had before, 'old', may stay.
 */
extern void paxos_portable_check_table(Oid relid, const List *old);
extern List *paxos_portable_suspects_of(Oid relid);

/* The same for the constraints of a domain that tables use. */
extern void paxos_portable_check_domain(Oid domain);

/* Do the constraints of the domains that this expression converts to give the same result on every node? */
extern bool paxos_portable_domains_in(Node *expr);

/* All of them: PaxosSuspect *.  Needs a transaction. */
extern List *paxos_portable_suspects(void);

/*
 * Raise the alarm about them, or clear it.  Needs a transaction; waits for nobody.  True: look
 * again, later, for it stands or a table was locked.
 */
extern bool paxos_portable_alarm(void);

/* Can one of the expressions that every node evaluates for a row of this locked table take long? */
extern bool paxos_portable_table_takes_long(Oid relid);

#endif /* PAXOS_DDL_DEPARSE_SUSPECT_H */
