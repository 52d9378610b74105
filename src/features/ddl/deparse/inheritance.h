/*
 * inheritance.h
 *	  What a table inherits, as a statement (ddl/deparse/inheritance.c).
 */
#ifndef PAXOS_DDL_DEPARSE_INHERITANCE_H
#define PAXOS_DDL_DEPARSE_INHERITANCE_H

#define PAXOS_INHERITS_OPTION "paxos.inherits"

/* The statement that links the table, which is locked, to its parents; NULL if it has none, or is a partition. */
extern char *paxos_deparse_inheritance(Oid relid);

#endif /* PAXOS_DDL_DEPARSE_INHERITANCE_H */
