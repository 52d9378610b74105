/*
 * value_check.h
 *	  Checks that every node can read a value that is about to be stored (values/value_check.c).
 */
#ifndef PAXOS_VALUES_VALUE_CHECK_H
#define PAXOS_VALUES_VALUE_CHECK_H

#include "catalog/pg_attribute.h"

/*
 * For a value that this session sends.  'text' is its text form (values/value_text.h).  Raises
 * 54001 if it is nested too deeply, and an error of class 22 if its type does not accept that text, or would
 * cut the value off or round it.  Returns the value that
 * it has read from the text, or the given one if there was no need to.
 */
extern Datum paxos_value_check_sent(Oid type, int32 typmod, Datum value, const char *text);

/* Rounds a timestamp to the precision of its column, which the check above leaves out.  Returns whether that changes it. */
extern bool paxos_value_round_time(const FormData_pg_attribute *column, Datum *value);

/* The same for a value that a command has computed.  The verdict is the same on every node. */
extern Datum paxos_value_check_computed(Oid type, int32 typmod, Datum value);

/* For a table that is converted with its rows in place.  It is read only if it has a column of type regconfig. */
extern void paxos_value_check_stored(Oid relid);

#endif /* PAXOS_VALUES_VALUE_CHECK_H */
