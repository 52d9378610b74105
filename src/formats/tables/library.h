/*
 * library.h
 *	  Whether the library that orders text has changed under the indexes of this node
 *	  (tables/library.c).
 */
#ifndef PAXOS_TABLES_LIBRARY_H
#define PAXOS_TABLES_LIBRARY_H

/* The same of a table that must be known, and its indexes in order (tables/library.h); it is
 * locked: 55000. */
extern int64 paxos_known_table_id(Oid relid);

/*
 * Learner only, outside of a transaction: compare the versions, raise the alarm or say
 * that it is over.  Called when the learner begins with the tables of this node ('begins'),
 * and then every few moments as long as it returns true: they differ.
 */
extern bool paxos_library_look(bool begins);

/*
 * Learner only, before the table is locked: error (55000, of the surroundings) if it has
 * an index whose order may be wrong.
 */
extern void paxos_library_require(int64 table_id);

#endif /* PAXOS_TABLES_LIBRARY_H */
