/*
 * definition.h
 *	  Statements through the log at their slot, in the learner; and tables as a
 *	  snapshot brings them.
 */
#ifndef PAXOS_DDL_APPLY_DEFINITION_H
#define PAXOS_DDL_APPLY_DEFINITION_H

#include "apply/command.h"
#include "replicated/watermark.h"

/*
 * Execute a DDL command at its slot, as its owner, in the learner (ddl/origin/table.c).
 * Errors are thrown; apply/command.c decides whether they are a result.
 */
extern void paxos_ddl_apply(const PaxosDdlOp *op, px_slot at_slot, uint32 index,
							const PaxosReplicated *r, px_node origin);

/* For hooks/commands.c: that command when it is no step of a write set. */
extern void paxos_ddl_execute(const PaxosCommandCall *call, PaxosCommandResult *result);
extern void paxos_ddl_check_failure(const PaxosCommandCall *call);

/* While it is applied, the role of that command; otherwise NULL. */
extern const char *paxos_ddl_current_role(void);

/* PostgreSQL is about to drop this object.  If a command does so to a consensus table, its number is forgotten. */
extern void paxos_ddl_note_drop(Oid class_id, Oid object_id, int flags);

/* After a statement: raises 40001 if it has dropped a consensus table that the command does not list. */
extern void paxos_ddl_check_drops(void);

#endif /* PAXOS_DDL_APPLY_DEFINITION_H */
