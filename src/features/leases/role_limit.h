/*
 * role_limit.h
 *	  The value of paxos.max_sessions_per_role that applies to a role (leases/role_limit.c).
 */
#ifndef PAXOS_LEASES_ROLE_LIMIT_H
#define PAXOS_LEASES_ROLE_LIMIT_H

/* 'of_server' is the value of the configuration file, which the settings of this session's role may hide. */
extern int paxos_role_session_limit(Oid role, int of_server);

#endif /* PAXOS_LEASES_ROLE_LIMIT_H */
