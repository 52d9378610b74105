/*
 * row_type.h
 *	  Columns that have the row type of another consensus table (ddl/catalog/row_type.c).
 */
#ifndef PAXOS_DDL_CATALOG_ROW_TYPE_H
#define PAXOS_DDL_CATALOG_ROW_TYPE_H

#include "nodes/pg_list.h"

#include "command/command.h"
#include "core/px_table.h"

/* The relation whose row type this is, or an array of it.  InvalidOid for other types, and for those of CREATE TYPE. */
extern Oid paxos_row_type_source(Oid type);

/* May a column have that relation's row type?  If not, why: the end of a sentence. */
extern const char *paxos_row_type_trouble(Oid source);

/* The OIDs of a table's sources, and of a source's users, at any depth. */
extern List *paxos_row_type_sources(Oid table);
extern List *paxos_row_type_users(Oid source);

/* The positions in this list of tables, in an order in which each source precedes its users. */
extern List *paxos_row_type_order(const List *tables);

/* Makes a command about this table depend on its sources.  0A000 unless all members know of that. */
extern void paxos_row_types_need(PaxosDdlOp *op, Oid table);

/*
 * The OIDs of the sources that a command depends on, as far as they exist; and whether they are as in its trial.  A step of
 * a transaction can have provisional numbers (tables/number.c), which belong to 'slot'.  That is PX_OPEN_SLOT on the origin.
 */
extern List *paxos_row_types_needed(const PaxosDdlOp *op, px_slot slot);
extern bool paxos_row_types_unaltered(const PaxosDdlOp *op, px_slot slot);

#endif /* PAXOS_DDL_CATALOG_ROW_TYPE_H */
