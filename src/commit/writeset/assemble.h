/*
 * assemble.h
 *	  Puts a write set together (writeset/assemble.c).
 */
#ifndef PAXOS_WRITESET_ASSEMBLE_H
#define PAXOS_WRITESET_ASSEMBLE_H

#include "writeset/capture.h"

/*
 * The set; or what is left of it when it has been sent in parts: then those say what
 * becomes of rows, and on which it depends.
 */
extern PaxosWriteSet paxos_writeset_assemble(PaxosCapture *set);

/*
 * The rows changed since the last step, as they are now, and what they take; false: there are none.
 * In memory of the transaction, or sent.  The tables in 'rewritten' have only been emptied or filled by DDL.
 */
extern bool paxos_writeset_rows_so_far(PaxosCapture *set, const List *rewritten,
									   PaxosWriteSet *rows, Size *bytes);

#endif /* PAXOS_WRITESET_ASSEMBLE_H */
