/*
 * grant.h
 *	  GRANT and REVOKE on consensus tables and their sequences, where they are issued; and
 *	  the statements that would take or give such privileges on this node only, refused.
 */
#ifndef PAXOS_PRIVILEGES_GRANT_H
#define PAXOS_PRIVILEGES_GRANT_H

#include "lib/stringinfo.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "base/utility.h"

/*
 * GRANT and REVOKE (privileges/grant.c).  False: about nothing that goes through the log.  What
 * DROP OWNED would take back on this node only is an error.
 */
extern bool paxos_grant_statement(PaxosUtility *u);
extern void paxos_grant_check_drop_owned(const DropOwnedStmt *stmt);

/* The same without what they are about, and tried. */
extern void paxos_deparse_privileges(StringInfo out, const GrantStmt *stmt);
extern void paxos_deparse_grantees(StringInfo out, const GrantStmt *stmt, List **roles);
extern void paxos_ddl_try_grant(PaxosUtility *u);

#endif /* PAXOS_PRIVILEGES_GRANT_H */
