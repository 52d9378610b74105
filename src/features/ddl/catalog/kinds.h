/*
 * kinds.h
 *	  What the cluster does with each kind of statement, subcommand, constraint and relation (ddl/catalog/kinds.c).
 */
#ifndef PAXOS_DDL_CATALOG_KINDS_H
#define PAXOS_DDL_CATALOG_KINDS_H

#include "nodes/parsenodes.h"

typedef enum PaxosTreatment
{
	PAXOS_KIND_UNKNOWN,
	PAXOS_KIND_REPLICATED, /* unless it is about a local object */
	PAXOS_KIND_LOCAL,      /* by nature */
	PAXOS_KIND_REJECTED    /* where it would have to be replicated */
} PaxosTreatment;

extern PaxosTreatment paxos_statement_treatment(NodeTag tag);
extern PaxosTreatment paxos_subcommand_treatment(AlterTableType type);

/* Raises 0A000 if the statement, one of its subcommands or constraints, or the object that it names is of an unknown kind. */
extern void paxos_require_known_statement(Node *stmt);

/* Raises 0A000 if the relation or domain, or one of its columns or constraints, is of an unknown kind. */
extern void paxos_require_known_relation(Oid relid);
extern void paxos_require_known_domain(Oid type);

#endif /* PAXOS_DDL_CATALOG_KINDS_H */
