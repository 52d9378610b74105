/*
 * bytes.c
 *	  Numbers and strings in commands and results.
 *
 * Everything is written byte by byte, little-endian, so that servers of
 * different machines and PostgreSQL versions read each other.  A string (str): i32 length, -1 for none,
 * then bytes without NUL.
 *
 * Readers take bytes that a faulty or hostile member may have made: they
 * never read outside them, and insist on text valid in the database's encoding.
 *
 * No state.
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "mb/pg_wchar.h"
#include "utils/memutils.h"

#include "command/bytes.h"

void
paxos_put_string(StringInfo buf, const char *s)
{
	if (s == NULL)
		paxos_put_uint(buf, UINT32_MAX, 4);
	else
	{
		Size len = strlen(s);

		paxos_put_uint(buf, len, 4);
		appendBinaryStringInfo(buf, s, (int) len);
	}
}

/* Most values are a few ASCII characters, which this loop checks faster than a call. */
static inline bool
is_text(const unsigned char *at, uint32 len)
{
	uint32 ascii = 0;

	while (ascii < Min(len, 16) && at[ascii] != '\0' && !IS_HIGHBIT_SET(at[ascii]))
		ascii++;
	return ascii == len ||
		   (memchr(at, '\0', len) == NULL &&
			pg_verify_mbstr(GetDatabaseEncoding(), (const char *) at, (int) len, true));
}

/*
 * A string, or NULL for none.  Type input functions walk text by its encoding's
 * character lengths: an invalid sequence at the end would lead them beyond it.
 */
char *
paxos_get_string(PaxosReader *r)
{
	uint32 len = (uint32) paxos_get_uint(r, 4);
	char *s;

	if (r->bad || len == UINT32_MAX)
		return NULL;
	if (len > r->left || len >= MaxAllocSize || !is_text(r->at, len))
	{
		r->bad = true;
		return NULL;
	}
	if (r->in_place)
	{
		/* over the last byte of its length, so that there is room for the NUL */
		s = (char *) unconstify(unsigned char *, r->at) - 1;
		memmove(s, r->at, len);
		s[len] = '\0';
	}
	else
		s = pnstrdup((const char *) r->at, len);
	r->at += len;
	r->left -= len;
	return s;
}

char *
paxos_get_string_required(PaxosReader *r)
{
	char *s = paxos_get_string(r);

	if (s == NULL)
		r->bad = true;
	return s;
}

/* A count that the bytes can back. */
int
paxos_get_count(PaxosReader *r, int bytes, Size each)
{
	uint64 count = paxos_get_uint(r, bytes);

	if (r->bad || r->left / each < count)
	{
		r->bad = true;
		return 0;
	}
	return (int) count;
}
