/*
 * mailbox.h
 *	  Small messages between nodes that do not go through the log (session/mailbox.c).
 */
#ifndef PAXOS_SESSION_MAILBOX_H
#define PAXOS_SESSION_MAILBOX_H

#include "lib/stringinfo.h"

#include "core/px_base.h"

/* These numbers are part of the protocol. */
typedef enum PaxosMailKind
{
	PAXOS_MAIL_ROW_LOCKS,
	PAXOS_MAIL_SEQUENCES,
	PAXOS_MAIL_DEADLOCKS,
	PAXOS_MAIL_TABLE_LOCKS,
	PAXOS_MAIL_DDL,
	PAXOS_MAIL_VOTES,
	PAXOS_MAIL_PARALLEL_APPLY,
	PAXOS_MAIL_VERSIONS,
	PAXOS_MAIL_DECODING,
	PAXOS_MAIL_SETTINGS,
	PAXOS_MAIL_KINDS
} PaxosMailKind;

#define PAXOS_MAIL_MAX_BYTES (32 * 1024)

typedef struct PaxosMailHandler
{
	/*
	 * Runs in the backend that serves the sender's connection or, for a reply, in the proposer.  It may
	 * use shared memory only, must not wait, and must ignore a malformed message.  'data' is not aligned.
	 */
	void (*receive)(px_node from, const char *data, uint32 len);

	/* Optional.  Runs in the proposer when messages to that node, or its replies, may have been lost. */
	void (*lost)(px_node node);
} PaxosMailHandler;

/* Each kind has a row (hooks/mail.c). */
extern const PaxosMailHandler paxos_mail_handlers[PAXOS_MAIL_KINDS];

/*
 * Queues a message for another member.  Messages to one node arrive in order, or the loss handlers are
 * called.  Returns false if the mailbox is full, which counts as a loss.  Never raises an error.
 */
extern bool paxos_mailbox_send(px_node to, PaxosMailKind kind, const void *data, uint32 len);

/* The same for a message that nobody waits for.  It leaves with the next other one, or when many have gathered. */
extern bool paxos_mailbox_send_later(px_node to, PaxosMailKind kind, const void *data, uint32 len);

/*
 * As paxos_mailbox_send(), but if a handler is running for a call of that node, the message travels with the call's answer.
 * That is faster, and may overtake other messages or be overtaken.  A loss is then reported on that node.
 */
extern bool paxos_mailbox_reply(px_node to, PaxosMailKind kind, const void *data, uint32 len);

/* ---- transport ---- */

/* Runs the handlers for encoded messages, and appends their replies to 'replies' unless that is NULL. */
extern void paxos_mailbox_deliver(px_node from, const char *messages, int len, StringInfo replies);

/* Passes each queued message, encoded, to 'take'.  Returns false if some did not fit since the last call. */
extern bool paxos_mailbox_drain(void (*take)(px_node to, const char *message, int len, void *arg),
								void *arg);
extern void paxos_mailbox_lost(px_node node);

extern Size paxos_mailbox_shmem_size(void);
extern void paxos_mailbox_shmem_init(void);

#endif /* PAXOS_SESSION_MAILBOX_H */
