/*
 * px_lock_message.c
 *	  The encoding of messages about row locks: all fields in a fixed order, little-endian.
 */
#include "px_lock_appoint.h"

static void
put(uint8_t **at, uint64_t value, int bytes)
{
	for (int i = 0; i < bytes; i++)
		*(*at)++ = (uint8_t) (value >> 8 * i);
}

static uint64_t
get(const uint8_t **at, int bytes)
{
	uint64_t value = 0;

	for (int i = 0; i < bytes; i++)
		value |= (uint64_t) * (*at)++ << 8 * i;
	return value;
}

void
px_lock_message_put(const px_lock_message *m, uint8_t *to)
{
	uint8_t *at = to;

	put(&at, m->kind, 1);
	put(&at, m->count, 4);
	put(&at, m->epoch.ballot, 8);
	put(&at, m->epoch.number, 4);
	put(&at, m->epoch.manager, 2);
	put(&at, m->epoch.n_members, 2);
	put(&at, m->lock.key, 8);
	put(&at, m->lock.id, 8);
	put(&at, m->lock.slot, 8);
	put(&at, (uint64_t) m->lock.table, 8);
	put(&at, m->lock.owner, 4);
	put(&at, m->lock.modes, 1);
	put(&at, m->lock.scope, 1);
	put(&at, m->lock.flags, 1);
	put(&at, m->lock.state, 1);
	PX_ASSERT(at == to + PX_LOCK_MESSAGE_BYTES);
}

bool
px_lock_message_get(const uint8_t *from, size_t len, px_lock_message *m)
{
	if (len != PX_LOCK_MESSAGE_BYTES)
		return false;
	m->kind = (uint8_t) get(&from, 1);
	m->count = (uint32_t) get(&from, 4);
	m->epoch.ballot = get(&from, 8);
	m->epoch.number = (uint32_t) get(&from, 4);
	m->epoch.manager = (px_node) get(&from, 2);
	m->epoch.n_members = (uint16_t) get(&from, 2);
	m->lock.key = get(&from, 8);
	m->lock.id = get(&from, 8);
	m->lock.slot = get(&from, 8);
	m->lock.table = (int64_t) get(&from, 8);
	m->lock.owner = (uint32_t) get(&from, 4);
	m->lock.node = 0;
	m->lock.credit = 0;
	m->lock.modes = (uint8_t) get(&from, 1);
	m->lock.scope = (uint8_t) get(&from, 1);
	m->lock.flags = (uint8_t) get(&from, 1);
	m->lock.state = (uint8_t) get(&from, 1);
	return m->kind < PX_LOCK_MSG_KINDS && m->epoch.n_members <= PX_MAX_MEMBERS &&
		   m->lock.modes <= PX_LOCK_ALL_MODES && m->lock.scope <= PX_LOCK_IMPLICIT &&
		   m->lock.state <= PX_LOCK_FULL;
}
