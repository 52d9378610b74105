/*
 * procedure.h
 *	  Keeps a CALL or DO statement valid until all hooks have returned (hooks/procedure.c).
 */
#ifndef PAXOS_HOOKS_PROCEDURE_H
#define PAXOS_HOOKS_PROCEDURE_H

/* After the hooks that look at statements, so that it runs before them. */
extern void paxos_procedure_install_hook(void);

#endif /* PAXOS_HOOKS_PROCEDURE_H */
