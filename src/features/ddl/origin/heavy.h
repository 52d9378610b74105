/*
 * heavy.h
 *	  Which DDL takes too long to be executed at its slot (ddl/origin/heavy.c).
 */
#ifndef PAXOS_DDL_ORIGIN_HEAVY_H
#define PAXOS_DDL_ORIGIN_HEAVY_H

#include "command/command.h"

/* Does it scan or rewrite its tables, and do they reach paxos.parallel_apply_threshold or have a slow expression? */
extern bool paxos_ddl_is_heavy(const PaxosDdlOp *op);

/* Should other nodes get the rows of this new table through parallel apply workers? */
extern bool paxos_table_is_heavy(Oid relid);

/* The same for a step that has taken this long on its origin. */
extern bool paxos_ddl_was_heavy(const PaxosDdlOp *op, px_usec took_us);

#endif /* PAXOS_DDL_ORIGIN_HEAVY_H */
