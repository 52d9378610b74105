/*
 * policy.h
 *	  Row-level security of consensus tables: CREATE, ALTER, DROP and RENAME of policies
 *	  through the log, where they are issued.  (ENABLE ROW LEVEL SECURITY and its kin
 *	  are clauses of ALTER TABLE: ddl/origin/alter.c, ddl/origin/alter_clauses.c.)
 */
#ifndef PAXOS_DDL_ORIGIN_POLICY_H
#define PAXOS_DDL_ORIGIN_POLICY_H

#include "base/utility.h"

/* The same of CREATE, ALTER, DROP and RENAME of a policy (ddl/origin/policy.c). */
extern bool paxos_policy_statement(PaxosUtility *u);

#endif /* PAXOS_DDL_ORIGIN_POLICY_H */
