/*
 * trigger.h
 *	  CREATE, DROP, ENABLE and DISABLE TRIGGER at the slot.
 */
#ifndef PAXOS_DDL_APPLY_TRIGGER_H
#define PAXOS_DDL_APPLY_TRIGGER_H

#include "nodes/parsenodes.h"

#include "command/command.h"

/* ddl/origin/trigger.c */
extern Oid paxos_user_trigger(Oid table, const char *name);
extern void paxos_ddl_apply_create_trigger(const PaxosDdlOp *op);
extern void paxos_ddl_apply_drop_trigger(const PaxosDdlOp *op);

/* Is it a partitioned table with triggers?  PostgreSQL clones the row triggers to its partitions. */
extern bool paxos_has_cloned_triggers(Oid table);

/* Is it ENABLE or DISABLE TRIGGER ALL? */
extern bool paxos_switches_all_triggers(const AlterTableCmd *cmd);

/* The clauses of an ALTER TABLE, with those replaced by the ones that this node has to execute. */
extern List *paxos_expand_all_triggers(List *cmds, Oid table);

/*
 * CREATE and DROP TRIGGER do not count as changes of the table's definition, so a command can find that its trigger is
 * gone, or that the new name (or NULL) is taken.  Raises that as the result of the command.
 */
extern void paxos_check_trigger_names(Oid table, const char *name, const char *new_name);

/* 2BP01 if the trigger is such a clone. */
extern void paxos_check_drop_trigger(Oid trigger, bool at_slot);

#endif /* PAXOS_DDL_APPLY_TRIGGER_H */
