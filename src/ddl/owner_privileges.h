/*
 * owner_privileges.h
 *	  Could a command need a privilege that its trial has not needed (ddl/owner_privileges.c)?
 */
#ifndef PAXOS_DDL_OWNER_PRIVILEGES_H
#define PAXOS_DDL_OWNER_PRIVILEGES_H

#include "command/command.h"

extern bool paxos_owner_may_lack_privilege(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_OWNER_PRIVILEGES_H */
