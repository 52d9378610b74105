/*
 * forward_message.c
 *	  How a Forward and its answer travel: as the one argument of paxos.forward_batches().
 *
 * Numbers, the sender and lists are written as acceptor/wire.c says:
 *
 *	Forward		sender; incarnation, number of a read, chosen, back_in_us (int8); is it a resend
 *				(1 byte); list of batches
 *	answer		does it lead (int4); incarnation, number and index of a read, unless_above (int8)
 *
 * No state.
 */
#include "postgres.h"

#include "libpq/pqformat.h"
#include "port/pg_bswap.h"

#include "acceptor/forward_message.h"

void
paxos_forward_write(StringInfo buf, const PaxosSender *sender, const px_forward *m)
{
	paxos_wire_put_sender(buf, sender);
	pq_sendint64(buf, m->incarnation);
	pq_sendint64(buf, m->read_seq);
	pq_sendint64(buf, m->chosen);
	pq_sendint64(buf, m->back_in_us);
	pq_sendbyte(buf, m->resend ? 1 : 0);
	paxos_wire_put_list(buf, m->batches, m->n_batches);
}

void
paxos_forward_read(const char *data, int len, PaxosSender *sender, px_forward *m, px_bytes *batches)
{
	StringInfoData buf = {.data = unconstify(char *, data), .len = len, .maxlen = len};

	paxos_wire_get_sender(&buf, sender);
	memset(m, 0, sizeof(*m));
	m->from = (px_node) sender->node;
	m->incarnation = paxos_wire_get_number(&buf, "incarnation");
	m->read_seq = paxos_wire_get_number(&buf, "read_seq");
	m->chosen = paxos_wire_get_number(&buf, "chosen");
	m->back_in_us = paxos_wire_get_number(&buf, "back_in_us");
	m->resend = pq_getmsgbyte(&buf) != 0;
	m->n_batches = paxos_wire_get_list(&buf, "batches", PX_MAX_OUTBOX, PX_MAX_BATCH_BYTES, batches);
	m->batches = batches;
	pq_getmsgend(&buf);
}

void
paxos_forward_reply_write(StringInfo buf, const px_forward_reply *reply)
{
	pq_sendint32(buf, reply->leads ? 1 : 0);
	pq_sendint64(buf, reply->read.incarnation);
	pq_sendint64(buf, reply->read.seq);
	pq_sendint64(buf, reply->read.index);
	pq_sendint64(buf, reply->unless_above);
}

bool
paxos_forward_reply_read(const char *data, int len, px_forward_reply *reply)
{
	uint32 leads;
	uint64 numbers[4];

	if (len != PAXOS_FORWARD_REPLY_BYTES)
		return false;
	memcpy(&leads, data, sizeof(leads));
	memcpy(numbers, data + sizeof(leads), sizeof(numbers));
	memset(reply, 0, sizeof(*reply));
	reply->leads = leads != 0;
	reply->read.incarnation = pg_ntoh64(numbers[0]);
	reply->read.seq = pg_ntoh64(numbers[1]);
	reply->read.index = pg_ntoh64(numbers[2]);
	reply->unless_above = pg_ntoh64(numbers[3]);
	return true;
}
