/*
 * search_path.h
 *	  The setting search_path as a list (base/search_path.c).
 */
#ifndef PAXOS_BASE_SEARCH_PATH_H
#define PAXOS_BASE_SEARCH_PATH_H

#include "nodes/pg_list.h"

#define PAXOS_SCHEMA_OF_USER "$user"

/* Its entries (char *), without quotes. */
extern List *paxos_search_path(void);

/* The schema that an entry gives the current user; InvalidOid if PostgreSQL skips it, and for pg_temp. */
extern Oid paxos_search_path_schema(const char *entry);

/* The value lasts until the caller's GUC nesting level ends. */
extern void paxos_search_path_set(const List *entries);

#endif /* PAXOS_BASE_SEARCH_PATH_H */
