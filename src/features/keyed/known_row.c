/*
 * known_row.c
 *	  Conditions that the nodes do not judge themselves: is the row still the one of which the session has
 *	  said that it holds?
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"

#include "command/command.h"
#include "keyed/known_row.h"
#include "values/value_text.h"

char *
paxos_known_digest(const char *text)
{
	return paxos_fixed_text(
		BYTEAOID, DirectFunctionCall1(sha256_bytea, PointerGetDatum(cstring_to_text(text))));
}

bool
paxos_known_meets(uint8 op, int order)
{
	switch (op)
	{
		case PAXOS_COND_EQ:
			return order == 0;
		case PAXOS_COND_NE:
			return order != 0;
		case PAXOS_COND_LT:
			return order < 0;
		case PAXOS_COND_LE:
			return order <= 0;
		case PAXOS_COND_GT:
			return order > 0;
		case PAXOS_COND_GE:
			return order >= 0;
		default:
			return false;
	}
}
