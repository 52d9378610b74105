/*
 * main.c
 *	  paxosctl: sets up and administers a cluster.
 *
 * The program is a client of the extension's SQL functions.  Only "run" and "probe --http" stay running.
 * It changes files only on the server where it is run; those of other members, "config" and "rekey" leave to their nodes.
 * A command that changes something first looks at the server,
 * then builds a plan of the steps that are still missing (plan.c), and then carries it out.  That is
 * why an interrupted command can be repeated, and why --dry-run is exact.
 *
 * It uses libpq, OpenSSL, libmicrohttpd and POSIX only, so that it does not depend on PostgreSQL's version.
 */
#include <signal.h>

#include "options.h"
#include "report.h"

int
main(int argc, char **argv)
{
	CommandFunction command = parse_command_line(argc, argv);

	/* OpenSSL writes to sockets without MSG_NOSIGNAL. */
	signal(SIGPIPE, SIG_IGN);
	command();
	finish(EXIT_OK);
}
