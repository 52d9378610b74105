/*
 * missing.h
 *	  The error for a table whose OID no longer exists (tables/missing.c).
 */
#ifndef PAXOS_TABLES_MISSING_H
#define PAXOS_TABLES_MISSING_H

#include "base/compat.h"

/* 40001 if this node may have replaced the table during the statement, otherwise 42P01. */
extern void paxos_raise_missing_table(Oid relid) pg_attribute_noreturn();

#endif /* PAXOS_TABLES_MISSING_H */
