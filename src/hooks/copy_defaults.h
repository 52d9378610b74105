/*
 * copy_defaults.h
 *	  COPY FROM into a table whose defaults draw from ordered sequences (hooks/copy_defaults.c).
 */
#ifndef PAXOS_HOOKS_COPY_DEFAULTS_H
#define PAXOS_HOOKS_COPY_DEFAULTS_H

/* Before all other utility hooks of the extension, so that it runs inside of them. */
extern void paxos_copy_defaults_install_hooks(void);

#endif /* PAXOS_HOOKS_COPY_DEFAULTS_H */
