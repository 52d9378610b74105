/*
 * object_split.h
 *	  Statements about several objects, as a list of statements that can each be one command.
 */
#ifndef PAXOS_DDL_ORIGIN_OBJECT_SPLIT_H
#define PAXOS_DDL_ORIGIN_OBJECT_SPLIT_H

#include "nodes/pg_list.h"

/* False: it stays as it is.  Otherwise '*parts' replace it, in one transaction; there may be none. */
extern bool paxos_split_statement(Node *stmt, List **parts);

#endif /* PAXOS_DDL_ORIGIN_OBJECT_SPLIT_H */
