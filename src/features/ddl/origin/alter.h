/*
 * alter.h
 *	  ALTER TABLE and ALTER INDEX on consensus tables, where they are issued; and which of
 *	  the statements that change a definition one is.
 */
#ifndef PAXOS_DDL_ORIGIN_ALTER_H
#define PAXOS_DDL_ORIGIN_ALTER_H

#include "base/utility.h"

/*
 * ALTER, RENAME, COMMENT, GRANT and REVOKE on consensus tables and what belongs to
 * them (ddl/origin/alter.c).  False: it is about something else, and for others to do.
 */
extern bool paxos_alter_statement(PaxosUtility *u);

#endif /* PAXOS_DDL_ORIGIN_ALTER_H */
