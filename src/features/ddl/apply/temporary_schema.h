/*
 * temporary_schema.h
 *	  Temporary objects that keep the learner from applying a slot or a snapshot (ddl/apply/temporary_schema.c).
 */
#ifndef PAXOS_DDL_APPLY_TEMPORARY_SCHEMA_H
#define PAXOS_DDL_APPLY_TEMPORARY_SCHEMA_H

#include "command/command.h"
#include "core/px_base.h"

/* The learner begins to execute this command. */
extern void paxos_temporary_note_command(const PaxosDdlOp *op, px_slot slot);

/* The OIDs of the temporary schemas that cause this error of that slot, or of a snapshot if it is 0. */
extern List *paxos_temporary_schemas_behind(const ErrorData *error, px_slot slot);

/* Drops its objects and returns 0, unless it belongs to a session.  Then returns that one's process ID. */
extern int paxos_temporary_schema_empty(Oid schema);

#endif /* PAXOS_DDL_APPLY_TEMPORARY_SCHEMA_H */
