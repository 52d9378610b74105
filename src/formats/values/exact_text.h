/*
 * exact_text.h
 *	  Text that preserves xml and tsquery values (values/exact_text.c).
 */
#ifndef PAXOS_VALUES_EXACT_TEXT_H
#define PAXOS_VALUES_EXACT_TEXT_H

#include "access/tupdesc.h"
#include "fmgr.h"

/* Is it xml or tsquery, or made of one? */
extern bool paxos_needs_exact_text(Oid type);

/* As paxos_fixed_text(), but the type's input function gives the same value again. */
extern char *paxos_exact_text(Oid type, Datum value);

/* Makes an output function of the type write that text. */
extern void paxos_use_exact_text(FmgrInfo *output, Oid type);

/* As paxos_outputs(), with that text. */
extern FmgrInfo *paxos_exact_outputs(TupleDesc desc);

#endif /* PAXOS_VALUES_EXACT_TEXT_H */
