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

char *
paxos_copy_schema(Oid nsp)
{
	return psprintf("%s_%u", paxos_scratch_name("trial"), nsp);
}

Oid
paxos_copied_schema(const char *copy_schema)
{
	char *prefix = psprintf("%s_", paxos_scratch_name("trial"));
	size_t length = strlen(prefix);

	return strncmp(copy_schema, prefix, length) == 0 ? atooid(copy_schema + length) : InvalidOid;
}
