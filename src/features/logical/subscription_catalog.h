/*
 * subscription_catalog.h
 *	  A replicated subscription in PostgreSQL's catalogs (logical/subscription_catalog.c).
 */
#ifndef PAXOS_LOGICAL_SUBSCRIPTION_CATALOG_H
#define PAXOS_LOGICAL_SUBSCRIPTION_CATALOG_H

#include "storage/lockdefs.h"

#include "logical/subscription_rows.h"

/* In PaxosSubscription.owner: the role is not replicated. */
#define PAXOS_LOCAL_OWNER (-1)

/* Sets the name, the owner and the options to those in the catalogs. */
extern void paxos_subscription_describe(Oid oid, PaxosSubscription *s);

/* By the name of a column of pg_subscription, which this version of PostgreSQL need not have. */
extern bool paxos_subscription_has_option(const PaxosSubscription *s, const char *name,
										  const char *value);

/* Has the current transaction changed its row in pg_subscription? */
extern bool paxos_subscription_is_changed(Oid oid);

/*
 * Makes the catalogs agree with 's', which this node knows as 'old_name', or NULL if it is new.  Returns its OID; or
 * InvalidOid, with a warning, if its owner is missing.
 */
extern Oid paxos_subscription_derive(const PaxosSubscription *s, const char *old_name);

/* Removes it from the catalogs, without contacting the publisher. */
extern void paxos_subscription_remove(Oid oid);

/* Sets the entry of a table in pg_subscription_rel, or removes it for SUBREL_STATE_UNKNOWN. */
extern void paxos_subscription_set_table(Oid oid, Oid relid, char state, XLogRecPtr lsn);

/* Adds the entries that are missing there, as after pg_upgrade.  A worker would silently discard the changes of those tables. */
extern void paxos_subscription_add_tables(Oid oid, int64 id);

/* These are held until the transaction ends.  A learner does not wait for them, but ends their holders. */
extern void paxos_subscription_lock(Oid oid, LOCKMODE mode);
extern void paxos_subscription_lock_term(Oid oid, LOCKMODE mode);
extern void paxos_subscription_lock_name(const char *name);

#endif /* PAXOS_LOGICAL_SUBSCRIPTION_CATALOG_H */
