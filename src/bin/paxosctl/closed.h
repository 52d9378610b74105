/*
 * closed.h
 *	  Keeping clients out of a replicated database whose data this server lacks.
 */
#ifndef PAXOSCTL_CLOSED_H
#define PAXOSCTL_CLOSED_H

#include "database.h"

/* The first goes before the restart that loads the library, and the second after it.  The name must outlive the plan. */
extern void plan_closing(const char *database);
extern void finish_closing(void);

/* If the current database is closed, prints the command that opens it. */
extern void note_if_closed(void);

/* Has the database of that connection the mark? */
extern bool database_is_closed(PGconn *conn);

#endif /* PAXOSCTL_CLOSED_H */
