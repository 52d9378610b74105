/*
 * login.h
 *	  How "run" and "probe" log in to their own server.
 */
#ifndef PAXOSCTL_LOGIN_H
#define PAXOSCTL_LOGIN_H

#include <stdbool.h>

/*
 * All set server.conn.  None is for a process that starts the server, which would inherit the password.
 *
 * The first connects as the superuser.  The others are like open_server(), and can connect as the node's role: the second
 * if the superuser is refused, and the third whenever it can.
 */
extern bool try_log_in(const char *database);
extern void log_in(void);
extern void log_in_to_look(void);

/* Exits unless log_in() has connected as a superuser.  The action completes "could not ...". */
extern void require_superuser(const char *action);

#endif /* PAXOSCTL_LOGIN_H */
