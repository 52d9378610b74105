/*
 * copied_functions.h
 *	  The local functions that triggers on consensus tables have from before version 1.5.
 */
#ifndef PAXOS_DDL_ORIGIN_COPIED_FUNCTIONS_H
#define PAXOS_DDL_ORIGIN_COPIED_FUNCTIONS_H

#include "catalog/objectaddress.h"

extern bool paxos_is_copied_function(const ObjectAddress *object);

/* In the learner, in a transaction: starts the worker that adopts them, if that is due.  False if none can be left. */
extern bool paxos_copied_functions_look(void);

#endif /* PAXOS_DDL_ORIGIN_COPIED_FUNCTIONS_H */
