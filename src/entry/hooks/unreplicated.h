/*
 * unreplicated.h
 *	  In a replicated database, DDL that is not replicated is rejected.
 */
#ifndef PAXOS_HOOKS_UNREPLICATED_H
#define PAXOS_HOOKS_UNREPLICATED_H

#include "catalog/objectaddress.h"

#include "base/compat.h"
#include "nodes/nodes.h"

/*
 * Call this for a statement that is not about a replicated object.  If it returns true, call the second function when that has
 * succeeded, so that PostgreSQL's errors come first.
 */
extern bool paxos_unreplicated_check(Node *stmt);
extern void paxos_unreplicated_refuse(Node *stmt) pg_attribute_noreturn();

/* Before a table or materialized view is created that is no consensus table. */
extern void paxos_unreplicated_check_table(const RangeVar *name, bool if_not_exists);

/* Before such a statement: the object that it redefines, if any.  Afterwards: an error if that must stay as it was. */
extern ObjectAddress paxos_unreplicated_subject(Node *stmt);
extern void paxos_unreplicated_check_result(Node *stmt, const ObjectAddress *subject);

/* Call this for each relation that an INSERT, UPDATE or DELETE changes. */
extern void paxos_unreplicated_check_catalog(Oid relid);

#endif /* PAXOS_HOOKS_UNREPLICATED_H */
