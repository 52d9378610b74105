/*
 * session.c
 *	  A session reads the rows of its keyed operations before it sends them.
 *
 * Otherwise the learner would read them, and all later commands would wait.  But if the learner is reading rows of other
 * nodes anyway, this command will wait for those.  The session then only starts its reads, so that both waits overlap.
 *
 * A session begins with this when the learner has waited for the disk, and goes on as long as it misses blocks itself.
 *
 * State: for how many commands it goes on.
 */
#include "postgres.h"

#include "storage/bufmgr.h"

#include "base/shmem.h"
#include "prefetch/queue.h"
#include "prefetch/session.h"

#define COMMANDS_AFTER_MISS 64

static int commands_left = 0;

static PaxosLearnerReads
learner_reads(void)
{
	return (PaxosLearnerReads) pg_atomic_read_u32(&paxos_shared->learner_reads);
}

static void
read_rows(PaxosLook *look, void *command)
{
	PaxosPrefetchQueue queue = {.cxt = CurrentMemoryContext};

	paxos_prefetch_add_ops(look, &queue, 0, command);
	if (learner_reads() == PAXOS_READS_ROWS_OF_OTHERS || paxos_look_requests(look) == 0)
		return;
	paxos_prefetch_finish(look, &queue);
	paxos_look_wait_for_reads(look);
	paxos_prefetch_add_ops(look, &queue, 0, command);
}

void
paxos_prefetch_before_sending(const PaxosCommand *command)
{
	int requests;

	if ((commands_left == 0 && learner_reads() == PAXOS_READS_NOTHING) ||
		maintenance_io_concurrency == 0 || !paxos_kind_is_keyed(command->kind))
		return;
	(void) paxos_look(read_rows, unconstify(PaxosCommand *, command), &requests);
	if (requests > 0)
		commands_left = COMMANDS_AFTER_MISS;
	else if (commands_left > 0)
		commands_left--;
}
