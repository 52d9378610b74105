/*
 * round_trip.h
 *	  Does the text of a stored query mean the same columns (ddl/deparse/round_trip.c)?
 */
#ifndef PAXOS_DDL_DEPARSE_ROUND_TRIP_H
#define PAXOS_DDL_DEPARSE_ROUND_TRIP_H

#include "catalog/objectaddress.h"

/*
 * For a rule, a policy or a routine: a sentence that says why it does not, or NULL.  A view has its query in a rule.
 * This can wait for locks on the relations of the query, so it is not for a learner.  It keeps none of them.
 */
extern char *paxos_round_trip_problem(const ObjectAddress *part);

/*
 * Can a rename or a change of columns cause such a problem?  This takes no lock.  It must not decide the result of a
 * command, because a node that has created the query from its text can have a different tree.
 */
extern bool paxos_round_trip_is_fragile(const ObjectAddress *part);

/* Could it if a relation had this name? */
extern bool paxos_round_trip_reserves_name(const ObjectAddress *part, const char *name);

#endif /* PAXOS_DDL_DEPARSE_ROUND_TRIP_H */
