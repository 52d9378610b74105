/*
 * forward_message.h
 *	  How a Forward and its answer travel: as the one argument of paxos.forward_batches().
 */
#ifndef PAXOS_ACCEPTOR_FORWARD_MESSAGE_H
#define PAXOS_ACCEPTOR_FORWARD_MESSAGE_H

#include "acceptor/wire.h"
#include "core/px_proposer.h"

extern void paxos_forward_write(StringInfo buf, const PaxosSender *sender, const px_forward *m);

/* An error for what is no such message.  batches[] has room for PX_MAX_OUTBOX, and points into data. */
extern void paxos_forward_read(const char *data, int len, PaxosSender *sender, px_forward *m,
							   px_bytes *batches);

/* The answer has always this length. */
#define PAXOS_FORWARD_REPLY_BYTES (4 + 4 * 8)

extern void paxos_forward_reply_write(StringInfo buf, const px_forward_reply *reply);

/* False: it is none.  Raises no error. */
extern bool paxos_forward_reply_read(const char *data, int len, px_forward_reply *reply);

#endif /* PAXOS_ACCEPTOR_FORWARD_MESSAGE_H */
