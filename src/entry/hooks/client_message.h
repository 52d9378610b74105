/*
 * client_message.h
 *	  Work between a client's requests (hooks/client_message.c).
 */
#ifndef PAXOS_HOOKS_CLIENT_MESSAGE_H
#define PAXOS_HOOKS_CLIENT_MESSAGE_H

extern void paxos_client_message_install(void);

extern void paxos_client_message_at_commit(void);

#endif /* PAXOS_HOOKS_CLIENT_MESSAGE_H */
