/*
 * scratch_name.c
 *	  Names for objects that are never committed.
 *
 * Trial runs of DDL and the load of a snapshot create schemas and tables beside those of users.  A role that could
 * predict their names could take them first, and make the DDL of other roles, or every snapshot, fail.
 *
 * State: a random number, drawn at first use.
 */
#include "postgres.h"

#include <inttypes.h>

#include "ddl/trial/scratch_name.h"

static char *
name_from(const char *purpose, uint64 *number)
{
	if (*number == 0 && !pg_strong_random(number, sizeof(*number)))
		elog(ERROR, "could not generate a random name");
	return psprintf("paxos_%s_%016" PRIx64, purpose, (uint64_t) *number);
}

char *
paxos_scratch_name(const char *purpose)
{
	static uint64 number = 0;

	return name_from(purpose, &number);
}

char *
paxos_unused_name(void)
{
	uint64 number = 0;

	return name_from("nothing", &number);
}
