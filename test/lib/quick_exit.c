/*
 * quick_exit.c
 *	  With this library in LD_PRELOAD, exit() runs no exit handlers and no destructors.
 *
 * The tests start a backend for each statement.  At its exit, OpenSSL and dozens of other libraries free their memory,
 * and so copy the pages that it shares with the postmaster.  PostgreSQL's own callbacks are not affected, because
 * proc_exit() runs them before it calls exit().
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void
exit(int status)
{
	(void) fflush(NULL);
	_exit(status);
}
