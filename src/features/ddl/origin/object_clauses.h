/*
 * object_clauses.h
 *	  How a change of an object that exists on every node is written down, so that it means the same
 *	  at its slot on all of them: from what a trial made of it, with names in full.
 */
#ifndef PAXOS_DDL_ORIGIN_OBJECT_CLAUSES_H
#define PAXOS_DDL_ORIGIN_OBJECT_CLAUSES_H

#include "catalog/objectaddress.h"
#include "lib/stringinfo.h"
#include "nodes/pg_list.h"

/* 0A000 about an object that every node has; the hint may be NULL. */
extern void paxos_object_refuse(const ObjectAddress *object, const char *what, const char *hint)
	pg_attribute_noreturn();

/* What an object was before the trial. */
typedef struct PaxosObjectBefore
{
	const char *kind;
	char *name;
	List *properties; /* ddl/deparse/catalog.h */
	Oid owner;
} PaxosObjectBefore;

/* As the trial left it. */
extern void paxos_deparse_object_change(StringInfo out, Node *stmt, const ObjectAddress *object,
										const PaxosObjectBefore *before);

/* After its trial: the constraint that the statement validates, if only the origin evaluates it; or NULL. */
extern char *paxos_domain_validated_by_origin(const AlterDomainStmt *stmt,
											  const ObjectAddress *domain);

#endif /* PAXOS_DDL_ORIGIN_OBJECT_CLAUSES_H */
