/*
 * name_parts.h
 *	  The objects on which the names in the text of DDL depend (ddl/catalog/name_parts.c).
 */
#ifndef PAXOS_DDL_CATALOG_NAME_PARTS_H
#define PAXOS_DDL_CATALOG_NAME_PARTS_H

#include "command/command.h"

/* Only the objects and tables of the result are set, with the numbers of their last changes. */
extern PaxosDdlOp *paxos_name_parts(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_CATALOG_NAME_PARTS_H */
