/*
 * pattern.h
 *	  Searching a text for a regular expression, ignoring case.
 */
#ifndef PAXOS_BASE_PATTERN_H
#define PAXOS_BASE_PATTERN_H

#include "catalog/pg_collation.h"
#include "regex/regex.h"
#include "utils/builtins.h"

static inline bool
paxos_matches(char *string, const char *pattern)
{
	return RE_compile_and_execute(cstring_to_text(pattern), string, (int) strlen(string),
								  REG_ADVANCED | REG_ICASE | REG_NOSUB, C_COLLATION_OID, 0, NULL);
}

#endif /* PAXOS_BASE_PATTERN_H */
