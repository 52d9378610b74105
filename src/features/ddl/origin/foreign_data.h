/*
 * foreign_data.h
 *	  The statements about replicated foreign tables and user mappings that differ from those about other objects.
 */
#ifndef PAXOS_DDL_ORIGIN_FOREIGN_DATA_H
#define PAXOS_DDL_ORIGIN_FOREIGN_DATA_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

#include "base/utility.h"

/* 0A000 for a clause whose effect is no property of the table (ddl/deparse/catalog.c), and so would not be sent. */
extern void paxos_foreign_table_check_alter(const AlterTableStmt *stmt, const ObjectAddress *table);

#endif /* PAXOS_DDL_ORIGIN_FOREIGN_DATA_H */
