/*
 * mailbox.c
 *	  Small messages between nodes that do not go through the log.
 *
 * Any process can queue a message.  The proposer sends it (proposer/mail.c), and the backend that serves that
 * connection on the other node runs its handler (acceptor/mail.c).  Nothing is stored or sent again, so safety
 * must never depend on the arrival of a message.
 *
 * An encoded message is its kind and its length, two bytes each in network order, followed by its bytes.  An
 * unknown kind is ignored.
 *
 * State: the queue, in shared memory under its own lock.  A crash empties it.
 */
#include "postgres.h"

#include "port/pg_bswap.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/shmem.h"
#include "session/mailbox.h"

/* Large enough for a report of all row locks of a node. */
#define QUEUE_BYTES (4 * 1024 * 1024)

/* Messages that can wait are sent when they fill so much. */
#define GATHERED_BYTES (16 * 1024)

typedef struct Header
{
	uint16 kind;
	uint16 len;
} Header;

typedef struct Mailbox
{
	uint32 used; /* the proposer reads it without the lock, to see that it is 0 */
	bool overflowed;
	bool announced;          /* the proposer has been woken for them */
	char queue[QUEUE_BYTES]; /* for each message its destination, then its encoding */
} Mailbox;

static Mailbox *mailbox = NULL;
static LWLock *mailbox_lock = NULL;

/* The call whose messages are being handled. */
static px_node caller = 0;
static StringInfo caller_replies = NULL;

Size
paxos_mailbox_shmem_size(void)
{
	return MAXALIGN(sizeof(Mailbox));
}

void
paxos_mailbox_shmem_init(void)
{
	bool found;

	mailbox = paxos_shmem_part("paxos mailbox", sizeof(Mailbox), &found);
	mailbox_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_MAILBOX);
	if (found)
		return;
	mailbox->used = 0;
	mailbox->overflowed = false;
	mailbox->announced = false;
}

static Header
header_for(PaxosMailKind kind, uint32 len)
{
	Assert(len <= PAXOS_MAIL_MAX_BYTES);
	return (Header){pg_hton16((uint16) kind), pg_hton16((uint16) len)};
}

static void
enqueue(const void *bytes, uint32 len)
{
	memcpy(mailbox->queue + mailbox->used, bytes, len);
	mailbox->used += len;
}

static bool
post(px_node to, PaxosMailKind kind, const void *data, uint32 len, bool urgent)
{
	Header header = header_for(kind, len);
	bool wakes;
	bool fits;

	LWLockAcquire(mailbox_lock, LW_EXCLUSIVE);
	fits = !mailbox->overflowed && mailbox->used + sizeof(to) + sizeof(header) + len <= QUEUE_BYTES;
	if (fits)
	{
		enqueue(&to, sizeof(to));
		enqueue(&header, sizeof(header));
		enqueue(data, len);
	}
	mailbox->overflowed = !fits;
	wakes = !mailbox->announced && (urgent || mailbox->used >= GATHERED_BYTES);
	mailbox->announced |= wakes;
	LWLockRelease(mailbox_lock);
	if (wakes)
		paxos_wake_proposer();
	return fits;
}

bool
paxos_mailbox_send(px_node to, PaxosMailKind kind, const void *data, uint32 len)
{
	return post(to, kind, data, len, true);
}

bool
paxos_mailbox_send_later(px_node to, PaxosMailKind kind, const void *data, uint32 len)
{
	return post(to, kind, data, len, false);
}

bool
paxos_mailbox_reply(px_node to, PaxosMailKind kind, const void *data, uint32 len)
{
	Header header = header_for(kind, len);

	if (caller_replies == NULL || to != caller)
		return paxos_mailbox_send(to, kind, data, len);
	appendBinaryStringInfo(caller_replies, (const char *) &header, sizeof(header));
	appendBinaryStringInfo(caller_replies, data, (int) len);
	return true;
}

static void
run_handlers(px_node from, const char *at, const char *end)
{
	Header header;

	while (end - at >= (ptrdiff_t) sizeof(header))
	{
		uint16 kind;
		uint16 len;

		memcpy(&header, at, sizeof(header));
		at += sizeof(header);
		kind = pg_ntoh16(header.kind);
		len = pg_ntoh16(header.len);
		if (len > end - at)
			return;
		if (kind < PAXOS_MAIL_KINDS)
			paxos_mail_handlers[kind].receive(from, at, len);
		at += len;
	}
}

void
paxos_mailbox_deliver(px_node from, const char *messages, int len, StringInfo replies)
{
	caller = from;
	caller_replies = replies;
	PG_TRY();
	{
		run_handlers(from, messages, messages + len);
	}
	PG_FINALLY();
	{
		caller_replies = NULL;
	}
	PG_END_TRY();
}

bool
paxos_mailbox_drain(void (*take)(px_node to, const char *message, int len, void *arg), void *arg)
{
	bool complete;

	if (*(volatile uint32 *) &mailbox->used == 0)
		return true;
	LWLockAcquire(mailbox_lock, LW_EXCLUSIVE);
	for (uint32 at = 0; at < mailbox->used;)
	{
		px_node to;
		Header header;
		int len;

		memcpy(&to, mailbox->queue + at, sizeof(to));
		at += sizeof(to);
		memcpy(&header, mailbox->queue + at, sizeof(header));
		len = (int) sizeof(header) + pg_ntoh16(header.len);
		take(to, mailbox->queue + at, len, arg);
		at += len;
	}
	complete = !mailbox->overflowed;
	mailbox->used = 0;
	mailbox->overflowed = false;
	mailbox->announced = false;
	LWLockRelease(mailbox_lock);
	return complete;
}

void
paxos_mailbox_lost(px_node node)
{
	for (int kind = 0; kind < PAXOS_MAIL_KINDS; kind++)
	{
		if (paxos_mail_handlers[kind].lost != NULL)
			paxos_mail_handlers[kind].lost(node);
	}
}
