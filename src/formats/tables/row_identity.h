/*
 * row_identity.h
 *	  What identifies a row of a table without a primary key (tables/row_identity.c).
 */
#ifndef PAXOS_TABLES_ROW_IDENTITY_H
#define PAXOS_TABLES_ROW_IDENTITY_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

typedef struct PaxosIdentity PaxosIdentity;

typedef struct PaxosIdentityColumns
{
	bool unique; /* no other row has the same values in them */
	int n;
	AttrNumber attnum[FLEXIBLE_ARRAY_MEMBER];
} PaxosIdentityColumns;

/* Of an open, locked table; lives in the current memory context. */
extern PaxosIdentity *paxos_identity_of(Relation rel, int64 table_id);

/* The columns whose values identify this row. */
extern const PaxosIdentityColumns *paxos_identity_columns(const PaxosIdentity *identity,
														  TupleTableSlot *row);

/* A digest of those values, by which the row is locked and its changes conflict.  Never 0. */
extern uint64 paxos_identity_key(const PaxosIdentity *identity, TupleTableSlot *row);

#endif /* PAXOS_TABLES_ROW_IDENTITY_H */
