/*
 * message.c
 *	  What the proposer says to a member and hears from it: the messages of protocol.md §§ 3 to 5 as
 *	  calls of the procedures in schema paxos, and the strict reading of answers.
 *
 * What the messages mean is the core's business; the connection is proposer/peer.c's; the other end
 * is acceptor/procedures.c.
 *
 * What a message costs: an acceptor makes five system calls for it (epoll_wait, recv, pwrite,
 * fdatasync, send), and one more where it wakes the learner.
 *
 * State: who this node is, for every message.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "lib/stringinfo.h"
#include "libpq/pqformat.h"
#include "port/pg_bswap.h"
#include "utils/memutils.h"

#include "acceptor/accept_message.h"
#include "acceptor/direct_call.h"
#include "acceptor/divergence.h"
#include "acceptor/forward_message.h"
#include "acceptor/greeting.h"
#include "acceptor/identity.h"
#include "acceptor/memory.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/version.h"
#include "proposer/message.h"
#include "proposer/peer.h"

/* What a message weighs beside its parameters. */
#define MESSAGE_OVERHEAD_BYTES 160

/* Parameters of one call, in binary. */
typedef struct Params
{
	int n;
	const char *values[PAXOS_MAX_PARAMS];
	int lengths[PAXOS_MAX_PARAMS];
	int formats[PAXOS_MAX_PARAMS];
	uint64 numbers[PAXOS_MAX_PARAMS]; /* what values[] of fixed size point to */
	uint64 bytes;
} Params;

typedef struct Statement
{
	const char *name;
	const char *sql;
	int n_params;
	Oid types[PAXOS_MAX_PARAMS];
	int n_columns; /* of the one row it answers */
	Oid columns[10];
} Statement;

/*
 * The procedures take one more argument for each column they answer (their OUT
 * arguments); NULL stands for those.  Types are given, so that a function of
 * another signature cannot be picked.
 */
static const Statement statements[] = {
	[PAXOS_MESSAGE_GREET] =
		{"paxos_greet",
		 "SELECT *, pg_catalog.texteq(pg_catalog.current_setting('wal_level'), 'logical')"
		 " FROM paxos.greet($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)",
		 10,
		 {UUIDOID, INT4OID, INT4OID, INT8OID, INT8OID, INT8OID, INT8OID, INT8OID, INT4OID, INT4OID},
		 6,
		 {INT4OID, INT8OID, INT8OID, INT8OID, INT4OID, BOOLOID}},
	[PAXOS_MESSAGE_INTRODUCE] = {"",
								 "SELECT paxos.introduce($1, $2, $3, $4) IS NULL",
								 4,
								 {UUIDOID, INT4OID, INT4OID, TEXTOID},
								 1,
								 {BOOLOID}},
	[PAXOS_MESSAGE_PREVOTE] = {"paxos_pre_vote",
							   "SELECT * FROM paxos.pre_vote($1, $2, $3, $4)",
							   4,
							   {UUIDOID, INT4OID, INT4OID, INT8OID},
							   5,
							   {INT4OID, INT8OID, INT8OID, INT8OID, INT8OID}},
	[PAXOS_MESSAGE_PREPARE] = {"paxos_prepare",
							   "CALL paxos.prepare($1, $2, $3, $4, $5, $6, $7,"
							   " NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)",
							   7,
							   {UUIDOID, INT4OID, INT4OID, INT8OID, INT8OID, INT8OID, INT8OID},
							   10,
							   {INT4OID, INT8OID, INT8OID, INT8OID, INT8OID, INT8ARRAYOID,
								INT8ARRAYOID, BOOLARRAYOID, BYTEAARRAYOID, INT8OID}},
	[PAXOS_MESSAGE_ACCEPT_SLOTS] =
		{"paxos_accept_slots", PAXOS_CALL_ACCEPT_SLOTS, 1, {BYTEAOID}, 1, {BYTEAOID}},
	[PAXOS_MESSAGE_HANDOVER] = {"paxos_hand_over",
								"SELECT paxos.hand_over($1, $2, $3, $4)",
								4,
								{UUIDOID, INT4OID, INT4OID, INT8OID},
								1,
								{BOOLOID}},
	/* A server may keep views from being read. */
	[PAXOS_MESSAGE_LOOK] =
		{"paxos_look",
		 "SELECT pg_catalog.current_setting('paxos.witness')::pg_catalog.bool,"
		 " pg_catalog.current_setting('paxos.leader_priority')::pg_catalog.int4,"
		 " applied, state OPERATOR(pg_catalog.=) 'fenced', durable,"
		 " coalesce(pg_catalog.current_setting('paxos.witness_room_used', true), '0')::pg_catalog.int4"
		 " FROM paxos.node_status()",
		 0,
		 {0},
		 6,
		 {BOOLOID, INT4OID, INT8OID, BOOLOID, INT8OID, INT4OID}},
	[PAXOS_MESSAGE_DIGESTS] = {"paxos_compare_digests",
							   "SELECT * FROM paxos.compare_digests($1, $2, $3, $4, $5)",
							   5,
							   {UUIDOID, INT4OID, INT4OID, INT8OID, INT8ARRAYOID},
							   3,
							   {INT4OID, INT8OID, INT8OID}},
	[PAXOS_MESSAGE_MAIL] =
		{"paxos_mail", PAXOS_CALL_DELIVER_MESSAGES, 1, {BYTEAOID}, 1, {BYTEAOID}},
	[PAXOS_MESSAGE_FORWARD_BATCHES] =
		{"paxos_forward_batches", PAXOS_CALL_FORWARD_BATCHES, 1, {BYTEAOID}, 1, {BYTEAOID}},
};

static pg_uuid_t our_cluster;
static px_node our_node;
static uint64 our_incarnation;
static char our_address[PX_MAX_CONNINFO];

/* An array or a message being encoded; kept between messages so that its memory is. */
static StringInfoData array_buf;

void
paxos_peer_identity(const pg_uuid_t *cluster_id, px_node self, uint64 incarnation)
{
	our_cluster = *cluster_id;
	our_node = self;
	our_incarnation = incarnation;
	if (array_buf.data == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

		initStringInfo(&array_buf);
		MemoryContextSwitchTo(caller);
	}
}

void
paxos_peer_own_address(const char *conninfo)
{
	strlcpy(our_address, conninfo, sizeof(our_address));
}

static bool
prepare(PaxosPeer *peer, PaxosMessageKind kind, px_usec now)
{
	const Statement *s = &statements[kind];

	if (PQsendPrepare(peer->conn, s->name, s->sql, s->n_params, s->types))
		return true;
	paxos_peer_cut(peer, PQerrorMessage(peer->conn), now);
	return false;
}

static void
end_of_statements(PaxosPeer *peer, px_usec now)
{
	if (!PQpipelineSync(peer->conn))
	{
		paxos_peer_cut(peer, PQerrorMessage(peer->conn), now);
		return;
	}
	paxos_peer_pending_add(peer, PAXOS_MESSAGE_STATEMENTS, MESSAGE_OVERHEAD_BYTES);
	(void) paxos_peer_push(peer, now);
}

static bool
is_prepared_at_once(const PaxosPeer *peer, PaxosMessageKind kind)
{
	if (kind == PAXOS_MESSAGE_GREET)
		return true;
	if (peer->forwarding)
		return kind == (peer->mail ? PAXOS_MESSAGE_MAIL : PAXOS_MESSAGE_FORWARD_BATCHES);
	return statements[kind].name[0] != '\0' && kind != PAXOS_MESSAGE_MAIL &&
		   kind != PAXOS_MESSAGE_FORWARD_BATCHES;
}

/* The answers to the statements being prepared let it greet. */
void
paxos_peer_send_statements(PaxosPeer *peer, px_usec now)
{
	for (PaxosMessageKind kind = PAXOS_MESSAGE_GREET; kind < lengthof(statements); kind++)
	{
		if (is_prepared_at_once(peer, kind) && !prepare(peer, kind, now))
			return;
	}
	end_of_statements(peer, now);
}

static void
add_bytes(Params *p, const void *data, int len)
{
	p->values[p->n] = data;
	p->lengths[p->n] = len;
	p->formats[p->n] = 1;
	p->bytes += len;
	p->n++;
}

static void
add_fixed(Params *p, uint64 number_be, int len)
{
	p->numbers[p->n] = number_be;
	add_bytes(p, &p->numbers[p->n], len);
}

static void
add_int8(Params *p, uint64 v)
{
	add_fixed(p, pg_hton64(v), 8);
}

static void
add_int4(Params *p, uint32 v)
{
	union
	{
		uint64 number;
		uint32 word;
	} u = {0};

	u.word = pg_hton32(v);
	add_fixed(p, u.number, 4);
}

/* The header of an array as array_send() writes it. */
static void
begin_array(Oid element, int n)
{
	resetStringInfo(&array_buf);
	pq_sendint32(&array_buf, n > 0 ? 1 : 0); /* dimensions */
	pq_sendint32(&array_buf, 0);             /* no NULLs */
	pq_sendint32(&array_buf, element);
	if (n > 0)
	{
		pq_sendint32(&array_buf, n);
		pq_sendint32(&array_buf, 1); /* lower bound */
	}
}

static void
add_header(const PaxosPeer *peer, Params *p)
{
	p->n = 0;
	p->bytes = MESSAGE_OVERHEAD_BYTES;
	add_bytes(p, &our_cluster, UUID_LEN);
	add_int4(p, paxos_version_with(peer->node));
	add_int4(p, our_node);
}

/* So that the other end may answer it directly (acceptor/direct_call.c).  False: libpq has failed. */
static bool
mark_call(PaxosPeer *peer, PaxosMessageKind kind, const Params *p)
{
	if ((kind != PAXOS_MESSAGE_ACCEPT_SLOTS && kind != PAXOS_MESSAGE_FORWARD_BATCHES &&
		 kind != PAXOS_MESSAGE_MAIL) ||
		p->lengths[0] > PAXOS_DIRECT_CALL_BYTES)
		return true;
	return PQsendFlushRequest(peer->conn) != 0;
}

/* NULL if the connection was cut instead. */
static PaxosPending *
send_call(PaxosPeer *peer, PaxosMessageKind kind, const Params *p, px_usec now)
{
	const Statement *s = &statements[kind];
	PaxosPending *m;

	Assert(p->n == s->n_params);
	if (peer->state != PAXOS_PEER_UP && kind != PAXOS_MESSAGE_GREET)
		return NULL;
	if (peer->n_pending >= PAXOS_MAX_PENDING)
	{
		paxos_peer_cut(peer, "too many messages without an answer", now);
		return NULL;
	}
	if (!mark_call(peer, kind, p) ||
		!(s->name[0] != '\0'
			  ? PQsendQueryPrepared(peer->conn, s->name, p->n, p->values, p->lengths, p->formats, 1)
			  : PQsendQueryParams(peer->conn, s->sql, p->n, s->types, p->values, p->lengths,
								  p->formats, 1)) ||
		!PQpipelineSync(peer->conn))
	{
		paxos_peer_cut(peer, PQerrorMessage(peer->conn), now);
		return NULL;
	}
	m = paxos_peer_pending_add(peer, kind, p->bytes);
	if (!paxos_peer_push(peer, now))
		return NULL;
	if (Min(peer->unsent_bytes, peer->pending_bytes) > (uint64) paxos_max_unsent_kb * 1024)
	{
		paxos_peer_cut(peer, "too far behind: more than paxos.max_unsent is waiting to be sent",
					   now);
		return NULL;
	}
	return m;
}

/*
 * Say who we are and what we remember of whom we greet; the answer brings the
 * peer UP (acceptor/greeting.c).
 */
void
paxos_peer_send_greeting(PaxosPeer *peer, px_usec now)
{
	Params p;
	PaxosMemory memory;

	paxos_peer_memory_get(peer->node, &memory);
	add_header(peer, &p);
	add_int8(&p, our_incarnation);
	add_int8(&p, paxos_shared->instance);
	add_int8(&p, memory.incarnation);
	add_int8(&p, memory.promised);
	add_int8(&p, memory.accepted);
	add_int4(&p, peer->node);
	add_int4(&p, paxos_protocol_max);
	(void) send_call(peer, PAXOS_MESSAGE_GREET, &p, now);
}

/*
 * Say where this node is to be found: who was away for long may know nobody who is still
 * there (acceptor/address.c).  Not prepared: it is sent once for each connection.
 */
void
paxos_peer_send_introduction(PaxosPeer *peer, px_usec now)
{
	Params p;

	if (peer->node == our_node || peer->forwarding || our_address[0] == '\0')
		return;
	add_header(peer, &p);
	add_bytes(&p, our_address, (int) strlen(our_address));
	(void) send_call(peer, PAXOS_MESSAGE_INTRODUCE, &p, now);
}

void
paxos_peer_send_prevote(PaxosPeer *peer, const px_prevote *m, px_usec now)
{
	Params p;

	add_header(peer, &p);
	add_int8(&p, m->chosen);
	(void) send_call(peer, PAXOS_MESSAGE_PREVOTE, &p, now);
}

void
paxos_peer_send_prepare(PaxosPeer *peer, const px_prepare *m, px_usec now)
{
	Params p;
	PaxosPending *sent;

	add_header(peer, &p);
	add_int8(&p, m->ballot);
	add_int8(&p, m->stream);
	add_int8(&p, m->w);
	add_int8(&p, m->handover);
	sent = send_call(peer, PAXOS_MESSAGE_PREPARE, &p, now);
	if (sent == NULL)
		return;
	sent->ballot = m->ballot;
	sent->stream = m->stream;
	sent->w = m->w;
}

void
paxos_peer_send_accept(PaxosPeer *peer, const px_accept *m, px_usec now)
{
	Params p = {.bytes = MESSAGE_OVERHEAD_BYTES};
	PaxosSender sender;
	PaxosPending *sent;

	if (peer->state != PAXOS_PEER_UP)
		return; /* spare the encoding */
	sender = (PaxosSender){our_cluster, paxos_version_with(peer->node), our_node};
	resetStringInfo(&array_buf);
	paxos_accept_write(&array_buf, &sender, m);
	add_bytes(&p, array_buf.data, array_buf.len);
	sent = send_call(peer, PAXOS_MESSAGE_ACCEPT_SLOTS, &p, now);
	if (sent == NULL)
		return;
	sent->ballot = m->ballot;
	sent->stream = m->stream;
	sent->sent_at = m->sent_at;
	sent->leases_us = m->leases.us;
}

void
paxos_peer_send_handover(PaxosPeer *peer, const px_handover *m, px_usec now)
{
	Params p;

	add_header(peer, &p);
	add_int8(&p, m->ballot);
	(void) send_call(peer, PAXOS_MESSAGE_HANDOVER, &p, now);
}

void
paxos_peer_send_look(PaxosPeer *peer, px_usec now)
{
	Params p = {.bytes = MESSAGE_OVERHEAD_BYTES};

	if (peer->asked || peer->state != PAXOS_PEER_UP)
		return;
	peer->asked = send_call(peer, PAXOS_MESSAGE_LOOK, &p, now) != NULL;
	peer->asked_at = now;
}

void
paxos_peer_send_digests(PaxosPeer *peer, px_usec now)
{
	static uint64 digests[PAXOS_DIGESTS];
	px_slot newest = paxos_divergence_newest();
	px_slot after = peer->divergence.differs == 0 ? peer->divergence.agreed : 0;
	px_slot first;
	int n;
	Params p;

	if (peer->comparing || peer->state != PAXOS_PEER_UP || newest <= after)
		return;

	/* One that differs is compared at the newest slots: it may have been repaired. */
	n = paxos_divergence_recent(after, &first, digests);
	if (n == 0)
		return;
	add_header(peer, &p);
	add_int8(&p, first);
	begin_array(INT8OID, n);
	for (int i = 0; i < n; i++)
	{
		pq_sendint32(&array_buf, 8);
		pq_sendint64(&array_buf, digests[i]);
	}
	add_bytes(&p, array_buf.data, array_buf.len);
	peer->comparing = send_call(peer, PAXOS_MESSAGE_DIGESTS, &p, now) != NULL;
}

/* Keep a message until the connection is up. */
static void
park(PaxosPeer *peer, const Params *p)
{
	PaxosParked *parked;
	PaxosParked **at;

	if (peer->parked_bytes + p->bytes > (uint64) paxos_max_unsent_kb * 1024)
		return; /* lost, as on a broken connection: sent again later */
	parked = MemoryContextAllocHuge(GetMemoryChunkContext(peer),
									offsetof(PaxosParked, bytes) + p->lengths[0]);
	parked->next = NULL;
	parked->len = p->lengths[0];
	memcpy(parked->bytes, p->values[0], parked->len);
	for (at = &peer->parked; *at != NULL; at = &(*at)->next)
		;
	*at = parked;
	peer->parked_bytes += p->bytes;
}

void
paxos_peer_send_parked(PaxosPeer *peer, px_usec now)
{
	while (peer->parked != NULL && peer->state == PAXOS_PEER_UP)
	{
		PaxosParked *parked = peer->parked;
		Params p = {.bytes = MESSAGE_OVERHEAD_BYTES};

		peer->parked = parked->next;
		add_bytes(&p, parked->bytes, parked->len);
		(void) send_call(peer, PAXOS_MESSAGE_FORWARD_BATCHES, &p, now);
		pfree(parked);
	}
	peer->parked_bytes = 0;
}

void
paxos_peer_send_forward(PaxosPeer *peer, const px_forward *m, px_usec now)
{
	Params p = {.bytes = MESSAGE_OVERHEAD_BYTES};
	PaxosSender sender = {our_cluster, paxos_version_with(peer->node), our_node};
	PaxosPending *sent;

	Assert(peer->forwarding);
	resetStringInfo(&array_buf);
	paxos_forward_write(&array_buf, &sender, m);
	add_bytes(&p, array_buf.data, array_buf.len);
	if (peer->state != PAXOS_PEER_UP)
	{
		park(peer, &p);
		return;
	}
	sent = send_call(peer, PAXOS_MESSAGE_FORWARD_BATCHES, &p, now);
	if (sent != NULL && m->n_batches > 0)
	{
		sent->commands = true;
		peer->n_commands_pending++;
	}
}

void
paxos_peer_send_mail(PaxosPeer *peer, const char *messages, int len, px_usec now)
{
	Params p = {.bytes = MESSAGE_OVERHEAD_BYTES};
	PaxosSender sender = {our_cluster, paxos_version_with(peer->node), our_node};

	resetStringInfo(&array_buf);
	paxos_wire_put_sender(&array_buf, &sender);
	appendBinaryStringInfo(&array_buf, messages, len);
	add_bytes(&p, array_buf.data, array_buf.len);
	(void) send_call(peer, PAXOS_MESSAGE_MAIL, &p, now);
}

/* ---- reading answers ---- */

static uint64
get_int8(const PGresult *res, int column)
{
	uint64 v;

	if (PQgetisnull(res, 0, column))
		return 0;
	memcpy(&v, PQgetvalue(res, 0, column), 8);
	return pg_ntoh64(v);
}

static uint32
get_int4(const PGresult *res, int column)
{
	uint32 v;

	if (PQgetisnull(res, 0, column))
		return 0;
	memcpy(&v, PQgetvalue(res, 0, column), 4);
	return pg_ntoh32(v);
}

/* One row of the columns the statement promises, in binary? */
static bool
row_valid(const PGresult *res, const Statement *s)
{
	if (PQntuples(res) != 1 || PQnfields(res) != s->n_columns)
		return false;
	for (int i = 0; i < s->n_columns; i++)
	{
		int len = PQgetlength(res, 0, i);

		if (PQftype(res, i) != s->columns[i] || PQfformat(res, i) != 1)
			return false;
		if (PQgetisnull(res, 0, i))
			continue;
		if ((s->columns[i] == INT4OID && len != 4) || (s->columns[i] == INT8OID && len != 8) ||
			(s->columns[i] == BOOLOID && len != 1))
			return false;
	}
	return true;
}

/* An array as array_send() wrote it, read element by element. */
typedef struct ArrayReader
{
	const char *at;
	const char *end;
	uint32 n;
} ArrayReader;

static bool
read_word(ArrayReader *r, uint32 *v)
{
	if (r->end - r->at < 4)
		return false;
	memcpy(v, r->at, 4);
	*v = pg_ntoh32(*v);
	r->at += 4;
	return true;
}

/* NULL counts as empty. */
static bool
array_open(ArrayReader *r, const PGresult *res, int column, Oid element)
{
	uint32 dimensions;
	uint32 flags;
	uint32 type;
	uint32 lower_bound;

	r->n = 0;
	r->at = r->end = NULL;
	if (PQgetisnull(res, 0, column))
		return true;
	r->at = PQgetvalue(res, 0, column);
	r->end = r->at + PQgetlength(res, 0, column);
	if (!read_word(r, &dimensions) || !read_word(r, &flags) || !read_word(r, &type) ||
		dimensions > 1 || flags != 0 || type != element)
		return false;
	return dimensions == 0 || (read_word(r, &r->n) && read_word(r, &lower_bound));
}

static bool
array_next(ArrayReader *r, const char **data, uint32 *len)
{
	if (!read_word(r, len) || *len > (uint32) (r->end - r->at))
		return false;
	*data = r->at;
	r->at += *len;
	return true;
}

static bool
array_next_int8(ArrayReader *r, uint64 *v)
{
	const char *data;
	uint32 len;

	if (!array_next(r, &data, &len) || len != 8)
		return false;
	memcpy(v, data, 8);
	*v = pg_ntoh64(*v);
	return true;
}

static bool
decode_promise(PaxosPeer *peer, const PGresult *res, const PaxosPending *sent, px_promise *m)
{
	ArrayReader slots;
	ArrayReader ballots;
	ArrayReader chosens;
	ArrayReader vals;
	const char *leases;
	uint32 leases_len;

	m->refusal = get_int4(res, 0);
	m->ballot = sent->ballot;
	m->stream = sent->stream;
	m->w = sent->w;
	m->promised = get_int8(res, 1);
	m->chosen = get_int8(res, 2);
	m->truncated = get_int8(res, 3);
	m->last = get_int8(res, 4);
	m->config = get_int8(res, 9);
	if (!array_open(&slots, res, 5, INT8OID) || !array_open(&ballots, res, 6, INT8OID) ||
		!array_open(&chosens, res, 7, BOOLOID) || !array_open(&vals, res, 8, BYTEAOID) ||
		slots.n > PX_MAX_WINDOW || ballots.n != slots.n || chosens.n != slots.n ||
		(vals.n != slots.n && vals.n != slots.n + 1))
		return false;

	peer->entries =
		MemoryContextAlloc(GetMemoryChunkContext(peer), sizeof(px_entry) * Max(slots.n, 1));
	m->entries = peer->entries;
	m->n_entries = slots.n;
	for (uint32 i = 0; i < slots.n; i++)
	{
		px_entry *e = &peer->entries[i];
		const char *chosen;
		const char *value;
		uint32 chosen_len;

		if (!array_next_int8(&slots, &e->slot) || !array_next_int8(&ballots, &e->ballot) ||
			!array_next(&chosens, &chosen, &chosen_len) || chosen_len != 1 ||
			!array_next(&vals, &value, &e->value.len))
			return false;
		e->chosen = *chosen != 0;
		e->value.data = (const uint8_t *) value;
	}
	m->leases = (px_leases){0};
	return vals.n == slots.n || (array_next(&vals, &leases, &leases_len) &&
								 paxos_leases_read(leases, leases_len, &m->leases));
}

/* What an answer to an Accept does not say again. */
static void
echo_accept(const PaxosPending *sent, PaxosPeerEvent *event)
{
	event->kind = PAXOS_PEER_EV_ACCEPTED;
	event->u.accepted.ballot = sent->ballot;
	event->u.accepted.stream = sent->stream;
	event->u.accepted.sent_at = sent->sent_at;
	event->u.accepted.leases_us = sent->leases_us;
}

bool
paxos_peer_decode(PaxosPeer *peer, const PGresult *res, const PaxosPending *sent,
				  PaxosPeerEvent *event)
{
	if (res == NULL || !row_valid(res, &statements[sent->kind]))
		return false;

	switch (sent->kind)
	{
		case PAXOS_MESSAGE_PREVOTE:
			event->kind = PAXOS_PEER_EV_PREVOTE_REPLY;
			event->u.prevote_reply.refusal = get_int4(res, 0);
			event->u.prevote_reply.promised = get_int8(res, 1);
			event->u.prevote_reply.chosen = get_int8(res, 2);
			event->u.prevote_reply.truncated = get_int8(res, 3);
			event->u.prevote_reply.config = get_int8(res, 4);
			return !PQgetisnull(res, 0, 0) &&
				   event->u.prevote_reply.refusal <= PX_REFUSED_NOT_VOTING;
		case PAXOS_MESSAGE_PREPARE:
			event->kind = PAXOS_PEER_EV_PROMISE;
			return !PQgetisnull(res, 0, 0) && decode_promise(peer, res, sent, &event->u.promise) &&
				   event->u.promise.refusal <= PX_REFUSED_NOT_VOTING;
		case PAXOS_MESSAGE_ACCEPT_SLOTS:
			echo_accept(sent, event);
			return paxos_accepted_read(PQgetvalue(res, 0, 0), PQgetlength(res, 0, 0),
									   &event->u.accepted);
		case PAXOS_MESSAGE_HANDOVER:
			event->kind = PAXOS_PEER_EV_HANDOVER_REPLY;
			return true;
		case PAXOS_MESSAGE_FORWARD_BATCHES:
			event->kind = PAXOS_PEER_EV_FORWARD_REPLY;
			return paxos_forward_reply_read(PQgetvalue(res, 0, 0), PQgetlength(res, 0, 0),
											&event->u.forward_reply);
		case PAXOS_MESSAGE_MAIL:
			event->kind = PAXOS_PEER_EV_MAIL;
			event->u.mail =
				(px_bytes){(const uint8 *) PQgetvalue(res, 0, 0), PQgetlength(res, 0, 0)};
			return true;
		case PAXOS_MESSAGE_LOOK:
			peer->asked = false;
			event->kind = PAXOS_PEER_EV_LOOKED;
			event->u.look.known = true;
			event->u.look.witness = !PQgetisnull(res, 0, 0) && *PQgetvalue(res, 0, 0) != 0;
			event->u.look.leader_priority = (int) get_int4(res, 1);
			event->u.look.applied = get_int8(res, 2);
			event->u.look.quarantined = !PQgetisnull(res, 0, 3) && *PQgetvalue(res, 0, 3) != 0;
			event->u.look.durable = get_int8(res, 4);
			event->u.look.room_used = (int) get_int4(res, 5);
			return true;
		case PAXOS_MESSAGE_DIGESTS:
			peer->comparing = false;
			event->kind = PAXOS_PEER_EV_COMPARED;
			event->u.compared.compared = get_int4(res, 0);
			event->u.compared.agreed = get_int8(res, 1);
			event->u.compared.differs = get_int8(res, 2);
			return !PQgetisnull(res, 0, 0);
		case PAXOS_MESSAGE_STATEMENTS:
		case PAXOS_MESSAGE_GREET:
		case PAXOS_MESSAGE_INTRODUCE:
			break;
	}
	return false;
}

/*
 * The answer to the greeting.  False: there is no working together, the connection
 * was cut; or this node has learnt that it is not fit to, and its life ends.
 */
bool
paxos_peer_hear_welcome(PaxosPeer *peer, px_usec now)
{
	PGresult *res = peer->answer;
	px_welcome welcome;
	uint64 incarnation;
	px_ballot promised;
	px_slot accepted;
	int version;

	peer->answer = NULL;
	if (res == NULL || !row_valid(res, &statements[PAXOS_MESSAGE_GREET]) || PQgetisnull(res, 0, 0))
	{
		PQclear(res);
		paxos_peer_cut(peer, "malformed answer", now);
		return false;
	}
	welcome = get_int4(res, 0);
	incarnation = get_int8(res, 1);
	promised = get_int8(res, 2);
	accepted = get_int8(res, 3);
	version = (int) get_int4(res, 4);
	peer->decodes = *PQgetvalue(res, 0, 5) != 0;
	PQclear(res);

	if (peer->node != our_node)
		paxos_peer_memory_note_version(peer->node, version);
	if (peer->node != our_node &&
		!paxos_peer_memory_compare(peer->node, incarnation, promised, accepted))
	{
		paxos_peer_cut(peer, "it remembers more of this node than this node itself", now);
		return false;
	}
	switch (welcome)
	{
		case PX_WELCOME:
			return true;
		case PX_WELCOME_OLDER:
			/* a former proposer of this server, on its way out */
			paxos_peer_cut(peer, "it has seen a later incarnation of this node", now);
			return false;
		case PX_WELCOME_TWIN:
			break;
	}
	if (peer->node == our_node)
		paxos_identity_twin(
			"this node's address leads to another server that claims to be this node");
	else
		paxos_peer_memory_twin(peer->node, our_incarnation);
	paxos_peer_cut(peer, "another server claims to be this node", now);
	return false;
}
