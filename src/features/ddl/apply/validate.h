/*
 * validate.h
 *	  VALIDATE CONSTRAINT at its slot, after the origin has checked the rows (ddl/apply/validate.c).
 */
#ifndef PAXOS_DDL_APPLY_VALIDATE_H
#define PAXOS_DDL_APPLY_VALIDATE_H

#include "command/command.h"

/* Returns false, and does nothing, for any other ALTER TABLE.  The table is locked. */
extern bool paxos_validated_apply(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_APPLY_VALIDATE_H */
