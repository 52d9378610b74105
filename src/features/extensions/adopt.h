/*
 * adopt.h
 *	  After the script of an extension, on its origin: its tables become consensus tables (extensions/adopt.c).
 */
#ifndef PAXOS_EXTENSIONS_ADOPT_H
#define PAXOS_EXTENSIONS_ADOPT_H

#include "nodes/pg_list.h"

#include "command/command.h"

/*
 * For the conversion of a database: the local extensions, with their tables and sequences, as a list of PaxosConverted *.  Appends
 * a PaxosObstacle * for each whose tables cannot be replicated.
 */
extern List *paxos_extensions_to_convert(List **obstacles);

/* Would that list have anything? */
extern bool paxos_has_extensions_to_convert(void);

/* In an attempt that has run the script as a step: adds the steps and rows.  'script' is that step. */
extern void paxos_extension_adopt(Oid extension, const PaxosDdlOp *script);

/* A further step of a statement, which cannot be retried by itself: 40001 if it has been overtaken. */
extern void paxos_extension_add_step(PaxosDdlOp *op);

#endif /* PAXOS_EXTENSIONS_ADOPT_H */
