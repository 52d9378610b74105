/*
 * deparse.h
 *	  Sequences as statements: replicated ones, and those of columns.
 */
#ifndef PAXOS_SEQUENCES_DEPARSE_H
#define PAXOS_SEQUENCES_DEPARSE_H

#include "catalog/objectaddress.h"

/* The statement that makes a sequence like this one. */
extern char *paxos_sequence_definition(const ObjectAddress *object);

/*
 * The statements that give the sequence of a column the options of 'sequence'.  They end in RESTART;
 * 'table' is the table's qualified name.
 */
extern char *paxos_deparse_sequence_options(const char *table, const char *column, Oid sequence);

/* COMMENT on the sequence of a column, in the form that sequences/apply.c reads; NULL removes it. */
extern char *paxos_deparse_sequence_comment(Oid sequence, const char *comment);

/* Those statements for all sequences of a table that have a comment; of char *. */
extern List *paxos_deparse_sequence_comments(Oid table);

/*
 * For a table that becomes a consensus table, what CREATE TABLE does not say of its sequences:
 * names, options, comments and privileges; of char *.
 */
extern List *paxos_deparse_sequences(Oid table);

/* Do the options of this ordered sequence leave each node numbers of its own? */
extern bool paxos_sequence_can_interleave(Oid sequence);

/* The ALTER SEQUENCE that gives a replicated object to the column that owns it now, or to none. */
extern char *paxos_deparse_owned_by(Oid sequence);

#endif /* PAXOS_SEQUENCES_DEPARSE_H */
