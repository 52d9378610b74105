/*
 * accept_message.c
 *	  How an Accept and its answer travel: as the one argument of paxos.accept_slots().
 *
 * Every write is an Accept to each member.  PostgreSQL copies and evaluates the arguments of a CALL
 * one by one, those it answers included: with two dozen of them that was more than half of what an
 * acceptor did for a write.
 *
 * Numbers, the sender and lists are written as acceptor/wire.c says:
 *
 *	Accept		sender; ballot, stream, first slot, chosen, sent_at, lease_us, truncatable,
 *				incarnation, number and index of a read (int8); is the lease readable (1 byte);
 *				list of values; only for early learning: its last slot,
 *				its configuration, the leader's vote (int8), who wants votes (int4); only while there
 *				are read leases: their holders and duration, a grant's beginning and duration
 *				(int8), is the lease recalled (1 byte)
 *	answer		refusal, with PAXOS_ANSWER_WATCHED, ANSWER_UNUSED and the wish for a read lease (int4);
 *				promised, first, next, applied, durable, truncated, config (int8); only with a wish:
 *				when it was made (int8)
 *
 * No state.
 */
#include "postgres.h"

#include "libpq/pqformat.h"
#include "port/pg_bswap.h"

#include "acceptor/accept_message.h"
#include "base/shmem.h"
#include "session/wait_state.h"

/* The refusal is the lowest byte.  Unknown bits above it do no harm. */
#define ANSWER_REFUSAL 0xFF
#define ANSWER_UNUSED 0x200

#define ANSWER_WISH_SHIFT 10

#define EARLY_BYTES (3 * 8 + 4)
#define LEASE_BYTES (4 * 8 + 1)

void
paxos_accept_write(StringInfo buf, const PaxosSender *sender, const px_accept *m)
{
	paxos_wire_put_sender(buf, sender);
	pq_sendint64(buf, m->ballot);
	pq_sendint64(buf, m->stream);
	pq_sendint64(buf, m->first);
	pq_sendint64(buf, m->chosen);
	pq_sendint64(buf, m->sent_at);
	pq_sendint64(buf, m->lease_us);
	pq_sendint64(buf, m->truncatable);
	pq_sendint64(buf, m->read.incarnation);
	pq_sendint64(buf, m->read.seq);
	pq_sendint64(buf, m->read.index);
	pq_sendbyte(buf, m->lease_readable ? 1 : 0);
	paxos_wire_put_list(buf, m->values, m->n_values);
	if (m->early.upto != 0)
	{
		pq_sendint64(buf, m->early.upto);
		pq_sendint64(buf, m->early.config);
		pq_sendint64(buf, m->early.leader_vote);
		pq_sendint32(buf, m->early.vote_to);
	}
	if (m->leases.us != 0)
	{
		pq_sendint64(buf, m->leases.holders);
		pq_sendint64(buf, m->leases.us);
		pq_sendint64(buf, m->grant.asked_at);
		pq_sendint64(buf, m->grant.us);
		pq_sendbyte(buf, m->grant.recall ? 1 : 0);
	}
}

void
paxos_accept_read(const char *data, int len, PaxosSender *sender, px_accept *m, px_bytes *values)
{
	StringInfoData buf = {.data = unconstify(char *, data), .len = len, .maxlen = len};

	paxos_wire_get_sender(&buf, sender);
	memset(m, 0, sizeof(*m));
	m->ballot = paxos_wire_get_number(&buf, "ballot");
	m->stream = paxos_wire_get_number(&buf, "stream");
	m->first = paxos_wire_get_number(&buf, "first_slot");
	m->chosen = paxos_wire_get_number(&buf, "chosen");
	m->sent_at = paxos_wire_get_number(&buf, "sent_at");
	m->lease_us = paxos_wire_get_number(&buf, "lease_us");
	m->truncatable = paxos_wire_get_number(&buf, "truncatable");
	m->read.incarnation = paxos_wire_get_number(&buf, "read_incarnation");
	m->read.seq = paxos_wire_get_number(&buf, "read_seq");
	m->read.index = paxos_wire_get_number(&buf, "read_index");
	m->lease_readable = pq_getmsgbyte(&buf) != 0;
	m->n_values = paxos_wire_get_list(&buf, "values", PX_MAX_WINDOW, PX_MAX_VALUE_BYTES, values);
	if (buf.len - buf.cursor == EARLY_BYTES || buf.len - buf.cursor == EARLY_BYTES + LEASE_BYTES)
	{
		m->early.upto = paxos_wire_get_number(&buf, "early_slot");
		m->early.config = paxos_wire_get_number(&buf, "early_config");
		m->early.leader_vote = paxos_wire_get_number(&buf, "leader_vote");
		m->early.vote_to = pq_getmsgint(&buf, 4);
	}
	if (buf.len - buf.cursor == LEASE_BYTES)
	{
		m->leases.holders = (px_holders) pq_getmsgint64(&buf);
		m->leases.us = paxos_wire_get_number(&buf, "leases_us");
		m->grant.asked_at = paxos_wire_get_number(&buf, "asked_at");
		m->grant.us = paxos_wire_get_number(&buf, "granted_us");
		m->grant.recall = pq_getmsgbyte(&buf) != 0;
	}
	pq_getmsgend(&buf);
	m->from = (px_node) sender->node;
	m->values = values;
}

void
paxos_accepted_write(StringInfo buf, const px_accepted *reply)
{
	pq_sendint32(buf, reply->refusal | (reply->watched ? PAXOS_ANSWER_WATCHED : 0) |
						  (reply->unused ? ANSWER_UNUSED : 0) | reply->wish << ANSWER_WISH_SHIFT);
	pq_sendint64(buf, reply->promised);
	pq_sendint64(buf, reply->first);
	pq_sendint64(buf, reply->next);
	pq_sendint64(buf, reply->applied);
	pq_sendint64(buf, reply->durable);
	pq_sendint64(buf, reply->truncated);
	pq_sendint64(buf, reply->config);
	if (reply->wish != PX_LEASE_NONE)
		pq_sendint64(buf, reply->asked_at);
}

bool
paxos_accepted_read(const char *data, int len, px_accepted *reply)
{
	uint32 verdict;
	uint64 numbers[8] = {0};

	if (len < PAXOS_ACCEPTED_BYTES)
		return false;
	memcpy(&verdict, data, sizeof(verdict));
	verdict = pg_ntoh32(verdict);
	reply->wish = verdict >> ANSWER_WISH_SHIFT & 3;
	if (reply->wish > PX_LEASE_ALWAYS ||
		len != PAXOS_ACCEPTED_BYTES + (reply->wish != PX_LEASE_NONE ? 8 : 0))
		return false;
	memcpy(numbers, data + sizeof(verdict), len - sizeof(verdict));
	for (int i = 0; i < lengthof(numbers); i++)
		numbers[i] = pg_ntoh64(numbers[i]);
	reply->refusal = verdict & ANSWER_REFUSAL;
	reply->unused = (verdict & ANSWER_UNUSED) != 0;
	reply->watched = (verdict & PAXOS_ANSWER_WATCHED) != 0;
	reply->promised = numbers[0];
	reply->first = numbers[1];
	reply->next = numbers[2];
	reply->applied = numbers[3];
	reply->durable = numbers[4];
	reply->truncated = numbers[5];
	reply->config = numbers[6];
	reply->asked_at = numbers[7];
	return reply->refusal <= PX_REFUSED_NOT_VOTING;
}

bytea *
paxos_leases_write(px_leases leases)
{
	StringInfoData buf;

	pq_begintypsend(&buf);
	pq_sendint64(&buf, leases.holders);
	pq_sendint64(&buf, leases.us);
	return pq_endtypsend(&buf);
}

bool
paxos_leases_read(const char *data, uint32 len, px_leases *leases)
{
	uint64 numbers[2];

	if (len != sizeof(numbers))
		return false;
	memcpy(numbers, data, sizeof(numbers));
	*leases = (px_leases){pg_ntoh64(numbers[0]), pg_ntoh64(numbers[1])};
	return leases->us <= PAXOS_MAX_LEASE_US;
}
