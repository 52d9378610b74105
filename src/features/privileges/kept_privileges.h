/*
 * kept_privileges.h
 *	  The privileges of an object that is created again from its definition.
 */
#ifndef PAXOS_PRIVILEGES_KEPT_PRIVILEGES_H
#define PAXOS_PRIVILEGES_KEPT_PRIVILEGES_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

/*
 * The statements that give the new table, its columns and its sequences the privileges that these have now; of char *.
 * 'as_command': sequences are named by their columns, and paxos_deparse_sequences() must follow with their grants.
 */
extern List *paxos_kept_privileges(Oid table, bool as_command);

/* Raises an error unless the other members have all roles that those statements name. */
extern void paxos_kept_privileges_ask(Oid table);

/* The same for a local sequence that is given to a column of a consensus table.  Asks for the roles. */
extern List *paxos_kept_sequence_privileges(Oid sequence, const char *column);

/*
 * For a local view or function that becomes replicated: a REVOKE for the roles that a new one would be open to, but this
 * one is not.  NULL if there are none.
 */
extern char *paxos_revoked_defaults(const ObjectAddress *object);

/* Do the table, its columns and its sequences have the privileges that new ones would get? */
extern bool paxos_privileges_are_default(Oid table);

#endif /* PAXOS_PRIVILEGES_KEPT_PRIVILEGES_H */
