/*
 * sent.c
 *	  The parts that have been sent of the running transaction's write set (replicated/parts.c).
 *
 * At an error, one part can have been on its way, and another waiting for it.  Their numbers are not used again, because it is
 * unknown whether they arrive.
 *
 * State: per transaction.
 */
#include "postgres.h"

#include "session/doomed.h"
#include "session/send_parts.h"
#include "writeset/capture.h"
#include "writeset/sent.h"

PaxosSent paxos_sent = {0};

void
paxos_sent_abandon(uint32 n_before)
{
	if (paxos_sent.n > n_before)
		paxos_sent.n_doubtful = Min(paxos_sent.n - n_before, 2);
}

void
paxos_sent_fill_gaps(void)
{
	for (; paxos_sent.n_doubtful > 0; paxos_sent.n_doubtful--)
		paxos_part_fill(paxos_sent.set, paxos_sent.n - paxos_sent.n_doubtful + 1);
}

void
paxos_sent_begin_part(void)
{
	paxos_writeset_check();
	paxos_sent_fill_gaps();
	if (paxos_sent.set == 0)
	{
		paxos_sent.set = paxos_part_new_set();
		paxos_doomed_sends(paxos_sent.set);
	}
}

uint64
paxos_writeset_send_part(const PaxosWriteSet *body)
{
	paxos_sent_begin_part();
	paxos_part_send_ahead(paxos_sent.set, &paxos_sent.n, body);
	return paxos_sent.set;
}

bool
paxos_writeset_send_held(const PaxosWriteSet *body)
{
	uint32 n_before = paxos_sent.n;

	paxos_sent_begin_part();
	PG_TRY();
	{
		if (!paxos_part_send(paxos_sent.set, paxos_part_count(&paxos_sent.n), body))
			paxos_sent.n--;
	}
	PG_CATCH();
	{
		paxos_sent_abandon(n_before);
		PG_RE_THROW();
	}
	PG_END_TRY();
	return paxos_sent.n > n_before;
}

void
paxos_sent_give_up(void)
{
	if (paxos_sent.set != 0 && !paxos_sent.decided)
		paxos_part_give_up(paxos_sent.set);
}
