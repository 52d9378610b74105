/*
 * value_parts.h
 *	  The values within a value (values/value_parts.c).
 */
#ifndef PAXOS_VALUES_VALUE_PARTS_H
#define PAXOS_VALUES_VALUE_PARTS_H

/* The type is never a domain, and the value never null.  Returns whether to visit the values within this one. */
typedef bool (*PaxosValueVisitor)(Oid type, int32 typmod, Datum value, void *context);

/* Visits the value, and then its elements, fields or bounds at any depth. */
extern void paxos_value_visit(Oid type, int32 typmod, Datum value, PaxosValueVisitor visitor,
							  void *context);

/* Can its values contain others?  The type must not be a domain. */
extern bool paxos_type_has_parts(Oid type);

#endif /* PAXOS_VALUES_VALUE_PARTS_H */
