/*
 * wire.c
 *	  What the messages that travel as one argument have in common: Accept (acceptor/accept_message.c) and
 *	  Forward (acceptor/forward_message.c).
 *
 * Numbers are in network byte order, as PostgreSQL's own messages have them:
 *
 *	sender		cluster (16 bytes), version, node (int4)
 *	list		number of elements (int4), each with its length (int4)
 *
 * No state.
 */
#include "postgres.h"

#include "libpq/pqformat.h"

#include "acceptor/caller.h"
#include "acceptor/wire.h"

void
paxos_wire_put_sender(StringInfo buf, const PaxosSender *sender)
{
	pq_sendbytes(buf, (const char *) &sender->cluster, UUID_LEN);
	pq_sendint32(buf, sender->version);
	pq_sendint32(buf, sender->node);
}

void
paxos_wire_put_list(StringInfo buf, const px_bytes *list, int n)
{
	pq_sendint32(buf, n);
	for (int i = 0; i < n; i++)
	{
		pq_sendint32(buf, list[i].len);
		pq_sendbytes(buf, (const char *) list[i].data, (int) list[i].len);
	}
}

void
paxos_wire_get_sender(StringInfo buf, PaxosSender *sender)
{
	memcpy(&sender->cluster, pq_getmsgbytes(buf, UUID_LEN), UUID_LEN);
	sender->version = (int32) pq_getmsgint(buf, 4);
	sender->node = (int32) pq_getmsgint(buf, 4);
}

uint64
paxos_wire_get_number(StringInfo buf, const char *name)
{
	return paxos_check_u64(pq_getmsgint64(buf), name);
}

uint16
paxos_wire_get_list(StringInfo buf, const char *name, uint16 most, uint32 most_bytes,
					px_bytes *list)
{
	uint32 n = pq_getmsgint(buf, 4);

	if (n > most)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("%s has more than %d elements", name, most)));
	for (uint32 i = 0; i < n; i++)
	{
		list[i].len = pq_getmsgint(buf, 4);
		if (list[i].len > most_bytes)
			ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
							errmsg("an element of %s is longer than %u bytes", name, most_bytes)));
		list[i].data = (const uint8_t *) pq_getmsgbytes(buf, (int) list[i].len);
	}
	return (uint16) n;
}
