/*
 * watched_key.h
 *	  The argument "key" of paxos_changes() (feed/watched_key.c).
 */
#ifndef PAXOS_FEED_WATCHED_KEY_H
#define PAXOS_FEED_WATCHED_KEY_H

#include "nodes/pg_list.h"
#include "utils/jsonb.h"
#include "utils/relcache.h"

/* Raises an error for a column that the table lacks, or a value that is none of the column's type. */
extern List *paxos_watched_key(Relation rel, Jsonb *json);

/* Has this image of a row these values? */
extern bool paxos_watched_key_matches(const List *key, Jsonb *row);

#endif /* PAXOS_FEED_WATCHED_KEY_H */
