/*
 * login.h
 *	  Logins on a node that may lag (roles/login.c).
 */
#ifndef PAXOS_ROLES_LOGIN_H
#define PAXOS_ROLES_LOGIN_H

#include "libpq/libpq-be.h"

/* Right after the authentication, before any other catalog is read.  The first call counts. */
extern void paxos_login_note_password(const Port *port);

/* Raises FATAL, with 57P03, if the password has changed since. */
extern void paxos_login_check_password(const Port *port);

/* These raise FATAL if the login should have failed.  The first is called outside of a transaction. */
extern void paxos_login_before_ready(void);
extern void paxos_roles_login_before_commit(void);
extern void paxos_login_confirm(void);

#endif /* PAXOS_ROLES_LOGIN_H */
