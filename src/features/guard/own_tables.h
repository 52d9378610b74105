/*
 * own_tables.h
 *	  The extension's own tables (paxos.tables, paxos.log_entry, ...) are written by the
 *	  extension alone.
 */
#ifndef PAXOS_GUARD_OWN_TABLES_H
#define PAXOS_GUARD_OWN_TABLES_H

#include "base/hook_call.h"

/* 42501: a statement is about to change a table of the extension itself (guard/own_tables.c). */
extern void paxos_own_check(Oid relid);

/* For hooks/chains.c. */
extern PaxosAccessHandler paxos_own_tables_access;
extern void paxos_own_check_inserts(List *permissions);

#endif /* PAXOS_GUARD_OWN_TABLES_H */
