/*
 * origin_only.h
 *	  Applying what the origin has checked or computed, without evaluating it again (ddl/apply/origin_only.c).
 */
#ifndef PAXOS_DDL_APPLY_ORIGIN_ONLY_H
#define PAXOS_DDL_APPLY_ORIGIN_ONLY_H

#include "nodes/parsenodes.h"

/* If not, a child's constraint with that name is another one, and can be another role's code. */
extern bool paxos_constraint_is_inherited(Oid table, const char *name);

/* Executes the statement's VALIDATE CONSTRAINT clauses for such constraints, and removes them from it. */
extern void paxos_origin_only_validate(AlterTableStmt *stmt, Oid table);

/*
 * For a table that a snapshot has just created.  Call the first before its rows are loaded, the second afterwards, and
 * the third when all partitions have been attached.  The result of the first is in the current memory context.
 */
typedef struct PaxosSuspended PaxosSuspended;

extern PaxosSuspended *paxos_origin_only_suspend(Oid relid);
extern void paxos_origin_only_resume(const PaxosSuspended *suspended);
extern void paxos_origin_only_finish(const PaxosSuspended *suspended);

/*
 * Around any statement.  To avoid a scan, PostgreSQL simplifies the valid constraints of a table, which calls immutable
 * functions that have constant arguments.  So these constraints count as not valid meanwhile.
 */
extern List *paxos_origin_only_hide(const Node *stmt);
extern void paxos_origin_only_show(const List *hidden);

/* Executes the statement and returns true, if it validates such a constraint of this domain. */
extern bool paxos_origin_only_validate_domain(const Node *stmt, Oid domain);

/* What the origin does instead, once it has locked the tables. */
extern void paxos_origin_only_check_rows(Oid domain, const char *constraint);

/* For a domain of a snapshot, before and after the rows are loaded. */
extern void paxos_origin_only_suspend_domain(const CreateDomainStmt *definition);
extern void paxos_origin_only_resume_domain(const CreateDomainStmt *definition, const char *sql);

#endif /* PAXOS_DDL_APPLY_ORIGIN_ONLY_H */
