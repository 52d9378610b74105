/*
 * database_defaults.h
 *	  The default of paxos.ddl in a replicated database (hooks/database_defaults.c).
 */
#ifndef PAXOS_HOOKS_DATABASE_DEFAULTS_H
#define PAXOS_HOOKS_DATABASE_DEFAULTS_H

/* For hooks/chains.c. */
extern void paxos_database_defaults_update(void);

extern void paxos_database_defaults_before_commit(void);
extern void paxos_database_defaults_forget(void);

#endif /* PAXOS_HOOKS_DATABASE_DEFAULTS_H */
