/*
 * match_rows.h
 *	  Matching wanted rows with the rows of a table, in bounded memory (apply/match_rows.c).
 */
#ifndef PAXOS_APPLY_MATCH_ROWS_H
#define PAXOS_APPLY_MATCH_ROWS_H

#include "common/sha2.h"
#include "storage/itemptr.h"

/* Of a row's identity. */
typedef struct PaxosRowDigest
{
	uint8 bytes[PG_SHA256_DIGEST_LENGTH];
} PaxosRowDigest;

typedef struct PaxosMatcher PaxosMatcher;

/* Each request gets another one of several equal rows.  With 'reuse', the last row serves those that are left. */
extern PaxosMatcher *paxos_match_begin(bool reuse);

/* First all requests, and then each row of the table that might be among them, once. */
extern void paxos_match_want(PaxosMatcher *m, const PaxosRowDigest *digest);
extern void paxos_match_offer(PaxosMatcher *m, const PaxosRowDigest *digest, ItemPointerData tid);
extern void paxos_match_run(PaxosMatcher *m);

/* Answers the requests in their order.  False: the table has no row for this one. */
extern bool paxos_match_next(PaxosMatcher *m, const PaxosRowDigest *digest, ItemPointer tid);

extern void paxos_match_end(PaxosMatcher *m);

#endif /* PAXOS_APPLY_MATCH_ROWS_H */
