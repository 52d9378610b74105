/*
 * answer.c
 *	  What a statement says to its client, held back until that is final.
 *
 * Owns: the messages of a statement that may be carried out again (writeset/repeat.c), rows and
 * notices alike: its client must see those of the last attempt alone.  And the learner waits for
 * a session between its turn and its commit: nobody may wait for a client there, who may not
 * read.
 *
 * PostgreSQL sends through a table of functions, which parallel workers replace to send to their
 * leader.  We replace it to append to a buffer.  What is in it goes out
 *	- when it becomes longer than PAXOS_ANSWER_BYTES, except in a turn: then it cannot be
 *	  taken back, and the statement is carried out once;
 *	- with the first flush behind the end of the transaction;
 *	- when the process exits, for the client is told why.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "libpq/libpq.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

#include "base/once.h"
#include "writeset/answer.h"
#include "writeset/commit.h"

typedef enum AnswerState
{
	ANSWER_SENT, /* what is said is sent at once */
	ANSWER_HELD,
	ANSWER_ENDED /* held until the transaction has ended */
} AnswerState;

static AnswerState state = ANSWER_SENT;
static const PQcommMethods *to_client;
static StringInfoData held;

static void
send_held(void)
{
	int at = 0;

	state = ANSWER_SENT;
	PqCommMethods = to_client;
	while (at < held.len)
	{
		uint32 len;

		memcpy(&len, held.data + at + 1, sizeof(len));
		(void) to_client->putmessage(held.data[at], held.data + at + 1 + sizeof(len), len);
		at += (int) (1 + sizeof(len) + len);
	}
	pfree(held.data);
}

static void
at_exit(int code, Datum arg)
{
	if (state == ANSWER_SENT)
		return;
	send_held();
	(void) to_client->flush();
}

static void
reset(void)
{
	to_client->comm_reset();
}

static int
flush(void)
{
	if (state == ANSWER_HELD || paxos_commit_begun())
		return 0;
	send_held();
	return to_client->flush();
}

static int
flush_if_writable(void)
{
	return 0;
}

static bool
is_send_pending(void)
{
	return false;
}

/* Nothing may fail while a message is appended, because send_held() relies on the length in its header. */
static void
make_room(size_t n)
{
	if (held.len + n >= MaxAllocSize)
	{
		resetStringInfo(&held); /* the error needs room, too */
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("result of the statement is too large to keep until the commit")));
	}
	enlargeStringInfo(&held, (int) n);
}

static int
put_message(char type, const char *s, size_t n)
{
	uint32 len = (uint32) n;

	if (held.len + n > PAXOS_ANSWER_BYTES && !paxos_commit_begun())
	{
		send_held();
		return to_client->putmessage(type, s, n);
	}
	make_room(1 + sizeof(len) + n);
	appendStringInfoCharMacro(&held, type);
	appendBinaryStringInfo(&held, (const char *) &len, sizeof(len));
	appendBinaryStringInfo(&held, s, (int) n);
	return 0;
}

static void
put_message_noblock(char type, const char *s, size_t n)
{
	(void) put_message(type, s, n);
}

static const PQcommMethods holding = {
	.comm_reset = reset,
	.flush = flush,
	.flush_if_writable = flush_if_writable,
	.is_send_pending = is_send_pending,
	.putmessage = put_message,
	.putmessage_noblock = put_message_noblock,
};

void
paxos_answer_hold(void)
{
	MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);

	if (state != ANSWER_SENT)
		send_held();
	PAXOS_ONCE(on_proc_exit(at_exit, (Datum) 0));
	initStringInfo(&held);
	MemoryContextSwitchTo(old);
	to_client = PqCommMethods;
	PqCommMethods = &holding;
	state = ANSWER_HELD;
}

bool
paxos_answer_is_held(void)
{
	return state == ANSWER_HELD;
}

void
paxos_answer_begin_anew(void)
{
	Assert(state == ANSWER_HELD);
	resetStringInfo(&held);
}

void
paxos_answer_end(void)
{
	if (state == ANSWER_HELD)
		state = ANSWER_ENDED;
}
