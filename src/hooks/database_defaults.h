/*
 * database_defaults.h
 *	  The defaults of settings in a replicated database (hooks/database_defaults.c).
 */
#ifndef PAXOS_HOOKS_DATABASE_DEFAULTS_H
#define PAXOS_HOOKS_DATABASE_DEFAULTS_H

/* To be called last, so that its hooks run before any that reads one of the settings. */
extern void paxos_database_defaults_install(void);

#endif /* PAXOS_HOOKS_DATABASE_DEFAULTS_H */
