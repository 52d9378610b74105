/*
 * normal_value.h
 *	  Values that their text does not preserve (values/normal_value.c).
 */
#ifndef PAXOS_VALUES_NORMAL_VALUE_H
#define PAXOS_VALUES_NORMAL_VALUE_H

#include "catalog/pg_attribute.h"

/* What the text of a type can omit, in ascending order. */
typedef enum PaxosTextLoss
{
	PAXOS_LOSES_NOTHING,
	PAXOS_LOSES_LAYOUT,  /* such as the sign of a NaN, or an unused null bitmap */
	PAXOS_LOSES_UNKNOWN, /* the type of an extension */
	PAXOS_LOSES_CONTENT
} PaxosTextLoss;

/* A quick test for the common types that lose nothing. */
extern bool paxos_text_preserves(Oid type);

/* The most for the type and those within it. */
extern PaxosTextLoss paxos_text_loss(Oid type);

/* Can this value differ in more than its layout from what paxos_normalize_value() has made of it? */
extern bool paxos_text_can_change_content(Oid type, Datum value, Datum normal);

/*
 * Replaces a value that is not null with what is read from its text, and returns whether that is another one.  Only a learner
 * checks the column's domain again; a session does that when it sends the value.
 */
extern bool paxos_normalize_value(const FormData_pg_attribute *att, Datum *value);

#endif /* PAXOS_VALUES_NORMAL_VALUE_H */
