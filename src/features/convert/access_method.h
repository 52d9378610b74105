/*
 * access_method.h
 *	  A relation of this node changes its access method: it is on its way to become a
 *	  consensus table, or an ordinary one again (convert/access_method.c).
 */
#ifndef PAXOS_CONVERT_ACCESS_METHOD_H
#define PAXOS_CONVERT_ACCESS_METHOD_H

#include "catalog/objectaddress.h"

/* ---- session ---- */

/*
 * In a transaction that will be committed and flushed, the relation locked ACCESS
 * EXCLUSIVE: it is on its way, its rows in the parts of this set.  made: by the same
 * statement, and gone with it.  And, when that is committed: say that the session which
 * ships it is alive (until it says _shipped(), fails or goes).
 */
extern void paxos_becoming_begin(Oid relid, uint64 set, bool made);
extern void paxos_becoming_ships(uint64 set);
extern void paxos_becoming_shipped(Oid relid);

/* ---- learner ---- */

/* The relation of this node whose rows are in the parts of this set; InvalidOid: none. */
extern Oid paxos_becoming_of(uint64 set);

/* It is a consensus table now; at this slot nobody ships it any more; a command of role 'to' needs its name. */
extern void paxos_becoming_done(Oid relid);
extern void paxos_becoming_given_up(uint64 set);
extern void paxos_becoming_give_way(Oid relid, const char *to);

/* This local object blocks a command.  If it is part of such a table, that becomes an ordinary one once the node is stuck. */
extern void paxos_becoming_blocks(const ObjectAddress *part);

/* paxos_becoming_give_way() for all names that this table will need in that schema (a snapshot's). */
extern void paxos_becoming_clear_names(Oid relid, Oid nsp, const char *owner);

/* Now and then: what nobody ships any more is given up.  False: there is none. */
extern bool paxos_becoming_look(void);

/* A consensus table, locked with its parts, becomes an ordinary table of this node. */
extern void paxos_method_heap(Oid relid);

/* For the conversion of a database (convert/apply.c).  The second leaves out the triggers, and their lock. */
extern void paxos_method_paxos(Oid relid);
extern void paxos_method_pretend(Oid relid);

/* The two halves of paxos_becoming_begin(): the learner marks the table, which a session's transaction has claimed. */
extern void paxos_becoming_mark(Oid relid, uint64 set, bool made);
extern void paxos_becoming_claim(Oid relid);

/* Has this node frozen its database for a conversion, and not yet applied the outcome? */
extern bool paxos_becoming_database(void);

/* Undoes all undecided conversions, when this node leaves its cluster. */
extern void paxos_becoming_give_up_all(void);

extern void paxos_convert_access_method_at_abort(void);

#endif /* PAXOS_CONVERT_ACCESS_METHOD_H */
