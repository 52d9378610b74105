/*
 * closed.h
 *	  The mark of a database that this server must not serve (replicated/closed.c).
 */
#ifndef PAXOS_REPLICATED_CLOSED_H
#define PAXOS_REPLICATED_CLOSED_H

#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "port/atomics.h"

#define PAXOS_CLOSED_SETTING "paxos.closed"

/* The setting as this process has got it: from a configuration file, and after the login also from its database. */
extern bool paxos_closed_setting;
extern const char *paxos_show_closed(void);

/* The copy of a mark in shared memory is one of these, or the TimestampTz at which the database was opened. */
#define PAXOS_MARK_UNKNOWN 0
#define PAXOS_MARK_CLOSED 1
#define PAXOS_MARK_NEVER_CLOSED 2

extern pg_atomic_uint64 *paxos_closed_mark_of(int cluster);

/* Is the database of this process's cluster closed?  Takes no lock. */
extern bool paxos_is_closed(void);

/* Does this process's further database, while it is closed, admit superusers and monitors as the root does? */
extern bool paxos_closed_admits_administrators(void);

/* Has the current database the mark?  It need not have a cluster. */
extern bool paxos_has_mark(void);

/* Sets or removes the mark of the current database.  That takes effect with the transaction, which is flushed if it changes. */
extern void paxos_set_closed(bool closed);

/* Closes the current database if it is replicated, because it is about to lose its data, or its cluster. */
extern void paxos_close_if_replicated(void);

/* Makes the copy for this process's cluster known.  Needs a transaction in that database. */
extern void paxos_closed_load(void);

extern void paxos_closed_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
								void *arg);
extern void paxos_closed_before_commit(bool prepares);
extern void paxos_closed_at_end(bool committed);

extern Size paxos_closed_shmem_size(void);
extern void paxos_closed_shmem_init(void);

#endif /* PAXOS_REPLICATED_CLOSED_H */
