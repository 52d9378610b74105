/*
 * own_tables.h
 *	  The extension's own tables (paxos.tables, paxos.log_entry, ...) are written by the
 *	  extension alone.
 */
#ifndef PAXOS_HOOKS_OWN_TABLES_H
#define PAXOS_HOOKS_OWN_TABLES_H

/* 42501: a statement is about to change a table of the extension itself (hooks/own_tables.c). */
extern void paxos_own_check(Oid relid);

extern void paxos_own_tables_install_hooks(void);

#endif /* PAXOS_HOOKS_OWN_TABLES_H */
