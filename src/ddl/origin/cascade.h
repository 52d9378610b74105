/*
 * cascade.h
 *	  DROP ... CASCADE of an object that parts of consensus tables or of other objects use (ddl/origin/cascade.c).
 */
#ifndef PAXOS_DDL_ORIGIN_CASCADE_H
#define PAXOS_DDL_ORIGIN_CASCADE_H

#include "ddl/catalog/object.h"

/*
 * Drop a column, attribute, default, constraint, index, trigger, policy or table, as a step of the current transaction.
 * The caller has checked that the user may drop what it depends on.  Returns false, and does nothing, if the part can
 * only be dropped together with that of a parent table.  It also does nothing if the table has changed while its lock was
 * waited for, so the caller must look for the users again.
 */
extern bool paxos_cascade_drop_part(const PaxosUse *use);

#endif /* PAXOS_DDL_ORIGIN_CASCADE_H */
