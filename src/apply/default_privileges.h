/*
 * default_privileges.h
 *	  The privileges of a view, sequence, function, type or schema that has just been created.
 */
#ifndef PAXOS_APPLY_DEFAULT_PRIVILEGES_H
#define PAXOS_APPLY_DEFAULT_PRIVILEGES_H

#include "catalog/objectaddress.h"

/* Gives it the privileges that it would have if its present owner had created it. */
extern void paxos_default_privileges_of_owner(const ObjectAddress *object);

#endif /* PAXOS_APPLY_DEFAULT_PRIVILEGES_H */
