/*
 * change_built_in.h
 *	  GRANT, REVOKE, COMMENT and OWNER TO for what every node has by itself (privileges/change_built_in.c).
 */
#ifndef PAXOS_PRIVILEGES_CHANGE_BUILT_IN_H
#define PAXOS_PRIVILEGES_CHANGE_BUILT_IN_H

#include "base/utility.h"
#include "command/command.h"

/* True: the statement has been replicated.  False: it is another one, or cannot be sent yet. */
extern bool paxos_built_in_change(PaxosUtility *u);

/* The command that gives all nodes the changes that this one has.  False if a member cannot read it. */
extern bool paxos_built_ins_command(PaxosDdlOp *op);

#endif /* PAXOS_PRIVILEGES_CHANGE_BUILT_IN_H */
