/*
 * stored_form.h
 *	  The form in which the values of a consensus table's row are stored (replicated/stored_form.c).
 */
#ifndef PAXOS_REPLICATED_STORED_FORM_H
#define PAXOS_REPLICATED_STORED_FORM_H

#include "utils/relcache.h"

extern void (*paxos_row_store_hook)(Relation rel);

/* For the rest of the transaction, compresses as other nodes do.  An index entry that fits only here would stop them. */
extern void paxos_fix_compression(void);

/* Call this before a row is stored, with the table's indexes open. */
extern void paxos_row_prepare(Relation rel);

#endif /* PAXOS_REPLICATED_STORED_FORM_H */
