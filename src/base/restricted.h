/*
 * restricted.h
 *	  The extension's functions that PUBLIC may not execute (base/restricted.c).
 */
#ifndef PAXOS_BASE_RESTRICTED_H
#define PAXOS_BASE_RESTRICTED_H

/* For a member of the extension. */
extern bool paxos_function_is_restricted(Oid function);

#endif /* PAXOS_BASE_RESTRICTED_H */
