/*
 * bytes.h
 *	  Numbers and strings in commands and results, as every server writes and reads them
 *	  (command/bytes.c).
 */
#ifndef PAXOS_COMMAND_BYTES_H
#define PAXOS_COMMAND_BYTES_H

#include "lib/stringinfo.h"
#include "port/pg_bswap.h"

/*
 * A large transaction has tens of millions of numbers: with a constant count of bytes each of these
 * is an instruction or two.
 */
#ifdef WORDS_BIGENDIAN
#define PaxosLowestFirst(v) pg_bswap64(v)
#else
#define PaxosLowestFirst(v) (v)
#endif

/* The lowest byte first. */
static inline void
paxos_put_uint(StringInfo buf, uint64 v, int bytes)
{
	v = PaxosLowestFirst(v);
	if (buf->maxlen - buf->len <= bytes)
		enlargeStringInfo(buf, bytes);
	memcpy(buf->data + buf->len, &v, bytes);
	buf->len += bytes;
	buf->data[buf->len] = '\0';
}

/* NULL, too. */
extern void paxos_put_string(StringInfo buf, const char *s);

/* After the first fault ('bad') every further read gives zeros. */
typedef struct PaxosReader
{
	const unsigned char *at;
	Size left;
	bool bad;
	int version;
	bool
		in_place; /* the bytes may be changed, and live as long as what is read: strings stay there */
} PaxosReader;

static inline uint64
paxos_get_uint(PaxosReader *r, int bytes)
{
	uint64 v = 0;

	if (r->bad || r->left < (Size) bytes)
	{
		r->bad = true;
		return 0;
	}
	memcpy(&v, r->at, bytes);
	r->at += bytes;
	r->left -= bytes;
	return PaxosLowestFirst(v);
}

/*
 * A string, or NULL for none.  Type input functions walk text by its encoding's
 * character lengths: an invalid sequence at the end would lead them beyond it.
 */
extern char *paxos_get_string(PaxosReader *r);

/* None is a fault. */
extern char *paxos_get_string_required(PaxosReader *r);

/* A count that the bytes can back, of things that take so much each. */
extern int paxos_get_count(PaxosReader *r, int bytes, Size each);

#endif /* PAXOS_COMMAND_BYTES_H */
