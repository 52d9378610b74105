/*
 * user_session.h
 *	  Which processes count as the sessions of users (hooks/user_session.c).
 */
#ifndef PAXOS_HOOKS_USER_SESSION_H
#define PAXOS_HOOKS_USER_SESSION_H

/* Sets paxos_is_user_session.  Needs a transaction. */
extern void paxos_user_session_update(void);

#endif /* PAXOS_HOOKS_USER_SESSION_H */
