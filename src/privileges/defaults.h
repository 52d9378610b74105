/*
 * defaults.h
 *	  The privileges of a view, sequence, function, type or schema that has just been created.
 */
#ifndef PAXOS_PRIVILEGES_DEFAULTS_H
#define PAXOS_PRIVILEGES_DEFAULTS_H

#include "catalog/objectaddress.h"

/* Gives it the privileges that it would have if its present owner had created it. */
extern void paxos_default_privileges_of_owner(const ObjectAddress *object);

#endif /* PAXOS_PRIVILEGES_DEFAULTS_H */
