/*
 * session_key.h
 *	  Foreign keys to paxos.session, and the rows that use them (leases/session_key.c).
 */
#ifndef PAXOS_LEASES_SESSION_KEY_H
#define PAXOS_LEASES_SESSION_KEY_H

#include "access/attnum.h"
#include "nodes/pg_list.h"

typedef struct PaxosSessionKey
{
	Oid constraint; /* InvalidOid for paxos.kv_expiry, which is treated as if it had one */
	Oid table;
	Oid owner; /* of the table */
	AttrNumber column;
	bool sets_null; /* ON DELETE SET NULL, and not CASCADE */

	/* Version 1.1 accepted a column that is no integer if it had an implicit cast. */
	bool needs_cast;
} PaxosSessionKey;

/* Is it smallint, integer or bigint, or a domain over one of them? */
extern bool paxos_is_session_type(Oid type);

/* All foreign keys to paxos.session that have been committed, oldest first.  Locks none of their tables. */
extern List *paxos_session_keys(void);

/* After the table has been locked: is the key still as it was listed? */
extern bool paxos_session_key_is_current(const PaxosSessionKey *key);

/*
 * Set found[i] if a row refers to sessions[i]; 'sessions' is sorted.  The table must be locked.  Returns false,
 * without an answer, if that would take a cast; or if 'quickly' is set and the table is large and has no suitable
 * index, or the index leads to many dead rows.
 */
extern bool paxos_session_key_find(const PaxosSessionKey *key, const int64 *sessions, int n,
								   bool quickly, bool *found);

/* Call 'visit' for the session of each row.  The table must be locked, and the key must need no cast. */
extern void paxos_session_key_scan(const PaxosSessionKey *key,
								   void (*visit)(int64 session, void *arg), void *arg);

/* May a row have a time that has passed in this column?  True if that cannot be told quickly.  The table must be locked. */
extern bool paxos_may_have_passed_time(Oid table, const char *column);

/* For qsort() and bsearch() of int64. */
extern int paxos_compare_sessions(const void *a, const void *b);

#endif /* PAXOS_LEASES_SESSION_KEY_H */
