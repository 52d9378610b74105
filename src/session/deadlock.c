/*
 * deadlock.c
 *	  Deadlock detection across nodes.
 *
 * So far this only records what the process waits for; no cycle is searched.
 */
#include "postgres.h"

#include "base/shmem.h"
#include "session/deadlock.h"

static px_usec waiting_since_us = 0;
static px_node principal_node = 0;
static int principal_pid = 0;

void
paxos_deadlock_wait_begin(void)
{
	waiting_since_us = paxos_now_us();
}

void
paxos_deadlock_check(void)
{
	Assert(waiting_since_us != 0);
}

void
paxos_deadlock_wait_end(void)
{
	waiting_since_us = 0;
}

void
paxos_deadlock_act_for(px_node node, int pid)
{
	principal_node = node;
	principal_pid = pid;
}
