/*
 * client_input.h
 *	  For code that awaits a client's message in place of PostgreSQL (net/client_input.c).
 */
#ifndef PAXOS_NET_CLIENT_INPUT_H
#define PAXOS_NET_CLIENT_INPUT_H

/* Is there input that has been received or decrypted, and so shows on no socket? */
extern bool paxos_input_is_buffered(void);

/* False with GSSAPI encryption, which does not say what it has decrypted. */
extern bool paxos_input_can_be_seen(void);

#endif /* PAXOS_NET_CLIENT_INPUT_H */
