/*
 * log_rate.c
 *	  Lines of the server's log that would come again and again.
 *
 * What is tried again until it succeeds fails in the same way each time, or in two or three ways by
 * turns: a server that is down refuses connections, then its machine is gone as well.  Each of them is
 * said at once, and once a minute as long as it lasts.  Numbers do not make another text of it.
 *
 * No state but the caller's.
 */
#include "postgres.h"

#include "base/log_rate.h"
#include "base/shmem.h"

#define AGAIN_US UINT64CONST(60000000)

/* FNV-1a over all that is no digit; never 0. */
static uint64
digest(const char *text)
{
	uint64 h = UINT64CONST(0xcbf29ce484222325);

	for (const char *c = text; *c != '\0'; c++)
	{
		if (*c < '0' || *c > '9')
			h = (h ^ (unsigned char) *c) * UINT64CONST(0x100000001b3);
	}
	return h | 1;
}

bool
paxos_may_log(PaxosLogRate *said, const char *text)
{
	uint64 wanted = digest(text);
	px_usec now = paxos_now_us();
	int place = 0;

	for (int i = 0; i < PAXOS_LOG_RATE; i++)
	{
		if (said->text[i] == wanted && now < said->at[i] + AGAIN_US)
			return false;
		if (said->text[i] == wanted ||
			(said->text[place] != wanted && said->at[i] < said->at[place]))
			place = i;
	}
	said->text[place] = wanted;
	said->at[place] = now;
	return true;
}
