/*
 * origin.h
 *	  Statements about roles and settings in a replicated database (roles/origin.c).
 */
#ifndef PAXOS_ROLES_ORIGIN_H
#define PAXOS_ROLES_ORIGIN_H

#include "base/utility.h"

/* Statements come from another database.  That can have roles of its own, so none makes an existing role replicated. */
extern bool paxos_roles_delegated;

/* It only finds out whether the statements concern this cluster, and will roll them back. */
extern bool paxos_roles_tried;

/* They are executed for their changes, which are applied when objects of a further database have gone (roles/verdict.c). */
extern bool paxos_roles_postponed;

/* Is it about roles, or about the settings, owner or privileges of that database?  InvalidOid stands for any database. */
extern bool paxos_is_role_statement(Node *parse, Oid database);

/* The names of the databases that such a statement is about, as String nodes.  NIL if it is about the whole server. */
extern List *paxos_databases_of_role_statement(Node *parse);

/* True if it is such a statement, and has been executed. */
extern bool paxos_role_statement(PaxosUtility *u);

/* This transaction of a further database has changed roles, which only the catalogs show (roles/other_database.c). */
extern void paxos_note_uncommitted_roles(void);

/*
 * Does DDL with this text and owner depend on a role or privilege that this transaction has made, and
 * that other nodes do not have yet?
 */
extern bool paxos_needs_uncommitted_role(const char *sql, const char *owner);

/* The commands, of PaxosCommand *, that give all nodes the roles and settings of this one. */
extern List *paxos_role_commands_for_all(void);

#endif /* PAXOS_ROLES_ORIGIN_H */
