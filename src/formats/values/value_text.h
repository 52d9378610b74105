/*
 * value_text.h
 *	  Values as the text that travels (values/value_text.c).
 */
#ifndef PAXOS_VALUES_VALUE_TEXT_H
#define PAXOS_VALUES_VALUE_TEXT_H

#include "access/tupdesc.h"
#include "fmgr.h"

/* A value, which is not null, as every node's learner writes it, by its type's output. */
extern char *paxos_fixed_output(FmgrInfo *output, Datum value);

/* The same by its type. */
extern char *paxos_fixed_text(Oid type, Datum value);

/* The value that a learner would read from such a text. */
extern Datum paxos_fixed_input(Oid type, int32 typmod, const char *text);

/* The output functions of columns, by attnum - 1; none for one that was dropped. */
extern FmgrInfo *paxos_outputs(TupleDesc desc);

extern bool paxos_is_integer(Oid type);

/* The qualified name of a text search configuration that initdb has created; NULL for any other OID. */
extern char *paxos_built_in_configuration(Oid config);

#endif /* PAXOS_VALUES_VALUE_TEXT_H */
