/*
 * accept_message.h
 *	  How an Accept and its answer travel: as the one argument of paxos.accept_slots().
 */
#ifndef PAXOS_ACCEPTOR_ACCEPT_MESSAGE_H
#define PAXOS_ACCEPTOR_ACCEPT_MESSAGE_H

#include "lib/stringinfo.h"

#include "acceptor/wire.h"
#include "core/px_message.h"

/* No leader of ours grants more; keeps the end of a lease far from overflow. */
#define PAXOS_MAX_LEASE_US (UINT64CONST(24) * 60 * 60 * 1000 * 1000)

extern void paxos_accept_write(StringInfo buf, const PaxosSender *sender, const px_accept *m);

/*
 * An error for what is no such message.  Numbers are not judged but for their range; values[] has
 * room for PX_MAX_WINDOW and points into data, and so does m.
 */
extern void paxos_accept_read(const char *data, int len, PaxosSender *sender, px_accept *m,
							  px_bytes *values);

/* The length of an answer that asks for no read lease. */
#define PAXOS_ACCEPTED_BYTES (4 + 7 * 8)

extern void paxos_accepted_write(StringInfo buf, const px_accepted *reply);

/* False: it is none.  Raises no error, and leaves what is echoed alone (px_message.h). */
extern bool paxos_accepted_read(const char *data, int len, px_accepted *reply);

/*
 * The read leases that a promise lists.  They follow its values as one more element of "vals", because the script
 * of release 1.2 has no column for them.  False: they are malformed.
 */
extern bytea *paxos_leases_write(px_leases leases);
extern bool paxos_leases_read(const char *data, uint32 len, px_leases *leases);

#endif /* PAXOS_ACCEPTOR_ACCEPT_MESSAGE_H */
