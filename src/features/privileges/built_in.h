/*
 * built_in.h
 *	  The privileges, owners and comments of what every node has by itself, as text (privileges/built_in.c).
 */
#ifndef PAXOS_PRIVILEGES_BUILT_IN_H
#define PAXOS_PRIVILEGES_BUILT_IN_H

#include "catalog/objectaddress.h"

/* Has initdb or our own script made it?  Not for what is replicated in another way, such as schema public and paxos.kv. */
extern bool paxos_is_built_in(const ObjectAddress *object);

/* Finds such an object by its name in GRANT, COMMENT or ALTER ... OWNER.  Keeps no lock. */
extern bool paxos_built_in_find(ObjectType type, Node *name, ObjectAddress *object);

/* The state of such an object or its column, or of this database.  Call it under paxos_deparse_begin(). */
extern char *paxos_built_in_state(const ObjectAddress *object);
extern char *paxos_parameter_state(const char *name);

/* The names of the parameters that have privileges. */
extern List *paxos_granted_parameters(void);

/* The states of all that has been changed since it was installed. */
extern char *paxos_built_ins_changed(void);

/* Gives the objects these states.  While the log is applied, one that this node lacks is passed over. */
extern void paxos_built_ins_apply(const char *states);

/* The same for what paxos_built_ins_changed() has returned on the source of a snapshot. */
extern void paxos_built_ins_load(const char *states);

#endif /* PAXOS_PRIVILEGES_BUILT_IN_H */
