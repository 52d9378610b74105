/*
 * mention.h
 *	  Looking up the words of a text that a user has written.
 */
#ifndef PAXOS_GATE_MENTION_H
#define PAXOS_GATE_MENTION_H

#include "utils/hsearch.h"

/* An empty set of words, in the current memory context. */
extern HTAB *paxos_mentions_create(void);

/* Adds a word, and returns whether it is new.  'role' tells its uses apart, and is any number. */
extern bool paxos_mention_is_first(HTAB *mentions, const char *word, Oid role);

/* Is there a function, operator, type, collation or text search object of this class and name, in any schema? */
extern bool paxos_name_exists(Oid class_id, const char *name);

#endif /* PAXOS_GATE_MENTION_H */
