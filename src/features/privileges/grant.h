/*
 * grant.h
 *	  GRANT and REVOKE on consensus tables, their sequences and replicated objects, where they are issued; and
 *	  the statements that would take or give such privileges on this node only, refused.
 */
#ifndef PAXOS_PRIVILEGES_GRANT_H
#define PAXOS_PRIVILEGES_GRANT_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "base/utility.h"

/*
 * GRANT and REVOKE (privileges/grant.c).  False: about nothing that goes through the log.  What
 * DROP OWNED would take back on this node only is an error.
 */
extern bool paxos_grant_statement(PaxosUtility *u);
extern void paxos_grant_check_drop_owned(const DropOwnedStmt *stmt);

/* In an attempt: GRANT or REVOKE on replicated objects, a list of ObjectAddress *.  False, as paxos_ddl_submit(). */
extern bool paxos_grant_on_objects(PaxosUtility *u, List *objects);

#endif /* PAXOS_PRIVILEGES_GRANT_H */
