/*
 * table.h
 *	  The tables and sequences of a replicated extension, at the slots of its commands (extensions/table.c).
 */
#ifndef PAXOS_EXTENSIONS_TABLE_H
#define PAXOS_EXTENSIONS_TABLE_H

#include "nodes/parsenodes.h"

#include "command/command.h"

/* The numbers, names and types of its columns, which must agree between nodes. */
extern char *paxos_extension_table_layout(Oid relid);

/* Lets an update script change the command's tables.  A step of the next function has to follow for each. */
extern void paxos_extension_release_tables(const PaxosDdlOp *op);

/* The member becomes an empty consensus table, or an ordered sequence. */
extern void paxos_extension_adopt_table(const PaxosDdlOp *op, const AlterTableStmt *stmt,
										int64 number);
extern void paxos_extension_adopt_sequence(const PaxosDdlOp *op, const AlterSeqStmt *stmt,
										   int64 number);

/* For a node that is about to drop its replicated objects: the replicated ones that were added to extensions leave them. */
extern void paxos_extensions_detach_objects(void);

/* And before it drops its consensus tables: those of extensions become local, and so do their sequences. */
extern void paxos_extensions_make_tables_local(void);

#endif /* PAXOS_EXTENSIONS_TABLE_H */
