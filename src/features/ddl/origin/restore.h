/*
 * restore.h
 *	  Statements of pg_dump's output that need care on a member of a cluster.
 */
#ifndef PAXOS_DDL_ORIGIN_RESTORE_H
#define PAXOS_DDL_ORIGIN_RESTORE_H

#include "nodes/parsenodes.h"

/* Is this session restoring the output of pg_dump? */
extern bool paxos_restoring(void);

/*
 * DROP EXTENSION paxos_ext.  Returns true if it is part of a restore on a member; then paxos.kv
 * has been emptied, and the extension is to stay.
 */
extern bool paxos_restore_keeps_extension(const DropStmt *stmt);

/* Is it the dump's COMMENT ON EXTENSION paxos_ext, which changes nothing? */
extern bool paxos_restore_repeats_comment(const Node *stmt);

#endif /* PAXOS_DDL_ORIGIN_RESTORE_H */
