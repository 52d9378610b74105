/*
 * database_options.h
 *	  ALLOW_CONNECTIONS, CONNECTION LIMIT and IS_TEMPLATE on a replicated server (roles/database_options.c).
 */
#ifndef PAXOS_ROLES_DATABASE_OPTIONS_H
#define PAXOS_ROLES_DATABASE_OPTIONS_H

#include "nodes/parsenodes.h"

#include "roles/change.h"

/* Does the statement set options of a database of a replicated server? */
extern bool paxos_alters_database_options(const AlterDatabaseStmt *stmt);

/* The rest is called in the root.  This returns the change that gives other nodes the options of that database. */
extern List *paxos_database_options_describe(Oid database);

/* Needs the lock of the root database. */
extern void paxos_database_options_apply(const PaxosRoleChange *change);

/* For the launcher: gives the database the options of that number, unless somebody is changing it. */
extern void paxos_database_options_follow(int64 number, Oid database);

#endif /* PAXOS_ROLES_DATABASE_OPTIONS_H */
