/*
 * login_triggers.h
 *	  For which connections login triggers fire (hooks/login_triggers.c).
 */
#ifndef PAXOS_HOOKS_LOGIN_TRIGGERS_H
#define PAXOS_HOOKS_LOGIN_TRIGGERS_H

#include "libpq/libpq-be.h"

/* After authentication.  Raises FATAL for a client that must go elsewhere. */
extern void paxos_login_triggers_admit(const Port *port);

/* At the end of the login's transaction, with all settings in place. */
extern void paxos_login_triggers_decide(void);

/* Was the database replicated at the last login?  Authentication cannot read its tables. */
extern bool paxos_login_was_replicated(void);

extern Size paxos_login_triggers_shmem_size(void);
extern void paxos_login_triggers_shmem_init(void);

#endif /* PAXOS_HOOKS_LOGIN_TRIGGERS_H */
