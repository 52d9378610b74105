/*
 * functions.c
 *	  What PostgreSQL's functions do with large objects.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/fmgroids.h"

#include "large_objects/functions.h"

PaxosLargeObjectUse
paxos_large_object_use(Oid function)
{
	switch (function)
	{
		case F_LO_OPEN:
		case F_LO_GET_OID:
		case F_LO_GET_OID_INT8_INT4:
		case F_LO_EXPORT:
			return PAXOS_LARGE_OBJECT_LOOKS_UP;
		case F_LO_CREAT:
		case F_LO_IMPORT_TEXT:
		case F_LOWRITE:
		case F_LO_TRUNCATE:
		case F_LO_TRUNCATE64:
			return PAXOS_LARGE_OBJECT_CHANGES;
		case F_LO_CREATE:
		case F_LO_FROM_BYTEA:
		case F_LO_IMPORT_TEXT_OID:
		case F_LO_PUT:
		case F_LO_UNLINK:
			return PAXOS_LARGE_OBJECT_LOOKS_UP_AND_CHANGES;
		default:
			return PAXOS_LARGE_OBJECT_UNUSED;
	}
}
