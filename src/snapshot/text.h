/*
 * text.h
 *	  Rows of a snapshot in the text format of COPY, for tables whose values may have no binary form.
 */
#ifndef PAXOS_SNAPSHOT_TEXT_H
#define PAXOS_SNAPSHOT_TEXT_H

#include "fmgr.h"
#include "lib/stringinfo.h"

/* A piece of rows in text begins with this byte.  One in binary begins with the number of columns, as an int16. */
#define PAXOS_TEXT_PIECE '\377'

extern bool paxos_snapshot_has_binary_form(Oid type);

/* Appends one line.  'outputs' are the output functions of the columns. */
extern void paxos_snapshot_write_text(StringInfo out, int n, FmgrInfo *outputs, const Datum *values,
									  const bool *nulls);

#endif /* PAXOS_SNAPSHOT_TEXT_H */
