/*
 * local_extension.h
 *	  Extensions that an ordinary role has installed on this node, but not on the origin (ddl/bindings/local_extension.c).
 */
#ifndef PAXOS_DDL_BINDINGS_LOCAL_EXTENSION_H
#define PAXOS_DDL_BINDINGS_LOCAL_EXTENSION_H

#include "catalog/objectaddress.h"
#include "utils/snapshot.h"

/* Stands for an extension in a list of the origin's.  Such a list is the concatenation of these. */
extern char *paxos_extension_digest(const char *name, const char *schema, const char *version);

/* That list for this node. */
extern char *paxos_extension_digests(void);

/* Until the transaction ends, the origin has these.  NULL: that is unknown, and no extension counts as local. */
extern void paxos_extensions_expect(const char *digests);

extern bool paxos_has_local_extension(void);

/* Why this object can have taken the place of the one that the origin means, or NULL. */
extern char *paxos_local_extension_objection(const ObjectAddress *used);

/* The same for any object that a deparsed text can mean.  NULL stands for a text that is unknown. */
extern char *paxos_local_extension_in_text(const char *sql);

/* The same for the functions and operators of an expression. */
extern char *paxos_local_extension_in_expression(Node *expr);

/* Has another transaction created, altered or dropped a local extension since this snapshot? */
extern bool paxos_local_extension_changed(Snapshot since);

#endif /* PAXOS_DDL_BINDINGS_LOCAL_EXTENSION_H */
