/*
 * px_lock_manager.c
 *	  One node's part in cluster-wide row locks (protocol.md § 6.4).
 *
 * Every node has a table with the locks of its own transactions.  One node, the manager of the current epoch,
 * also has those of the others, and decides all requests.  A node that enters a new epoch ignores older ones, and
 * reports what it holds and awaits.  The manager grants nothing until all members have reported.  So
 * conflicting locks are held at the same time only if a node was excluded from an epoch.  Such a node requests its
 * locks again when it returns, and gets those that nobody else holds.
 *
 * A node that is cut off does not hear of its exclusion.  So it counts on its membership only for an election
 * timeout from the last call that the leader has confirmed, and as the manager it grants nothing afterwards.
 *
 * The holder of an implicit lock adds rows to a list of its own without asking, unless they are *marked* on its node.
 * Invariant: a row is marked there before another transaction can hold it together with the implicit lock.  The manager
 * names the rows that are locked when it grants the implicit lock, and later ones are marked by their inquiries.  Marks
 * are bits that many rows share, and are cleared only when the node has no implicit lock.  A needless one costs a request.
 *
 * A node can *keep* a lock (px_lock_keep.c), and grant *private* locks under it that the manager does not know of.
 * Invariant: each private lock is included in a kept lock that the manager knows.  So before a node gives a kept lock
 * back, it reports the private ones.  That waits for no transaction, so a kept lock is never part of a deadlock.
 *
 * A kept lock can be implicit, too.  Its node grants unmarked rows itself, and reports them without waiting for an answer.  So
 * it has no list.  The answer to an inquiry follows those reports, and the manager then finds the row in its own table.
 *
 * Nothing is durable, and nothing needs to be.  Locks make transactions wait; certification (px_window.c) keeps
 * the data right.
 *
 * Not its business: the rules of granting (px_lock_table.c), and the choice of epochs (px_lock_appoint.c).
 */
#include <string.h>

#include "px_lock_keep.h"
#include "px_lock_manager.h"
#include "px_table.h"

/* A call produces at most two actions for each lock, a question and an answer, and these. */
#define MARK_ACTIONS(capacity) ((capacity) / 4)
#define OTHER_ACTIONS (PX_MAX_MEMBERS * (PX_MAX_MEMBERS + 4))
#define MOST_ACTIONS(capacity) \
	(2 * (capacity) + PX_LOCK_KEPT_ROOM(capacity) + MARK_ACTIONS(capacity) + OTHER_ACTIONS)

/* The manager must have room for the private locks of all nodes, so few of them are unreserved. */
#define UNRESERVED_PRIVATE(capacity) ((capacity) / 32)

/* A table is not kept ahead while other nodes keep more of its rows. */
#define FEW_KEPT_ROWS 8

/* All links are tried once in an election timeout, and a failure shows within another. */
#define BAD_LINK_TIMEOUTS 3

#define MARK_BYTES(capacity) (16 * (size_t) (capacity))

/* With more marks no further table is kept ahead, so that the node soon has no implicit lock, and can clear them. */
#define MANY_MARKS(capacity) (MARK_BYTES(capacity) / 2)

/* What the manager has received from a node in this epoch. */
typedef struct sender
{
	px_node node;
	uint32_t count;
} sender;

struct px_locks
{
	px_node self;
	uint64_t instance;
	uint64_t last_id;
	uint32_t requests; /* so far; may wrap around */
	px_slot committed; /* the last commit under a lock that this node knows of */

	px_lock_epoch epoch;
	bool member;
	bool lost;
	uint32_t sent;

	/* as last observed, or viewed */
	px_usec now;
	px_slot applied;
	px_usec command_us;
	px_usec timeout_us;
	px_node leader;
	bool reaches_majority;
	bool draining;

	px_roster roster;
	px_roster next_roster; /* the ratings since the last appointment */
	px_usec confirmed_at;  /* 0: not active */
	px_node appointed_by;
	px_usec appointed_at;
	px_usec bad_link_until;
	px_usec call_all_at;
	px_usec tick_at;
	uint64_t random;
	bool suspended; /* it has left a request undecided, because it was not confirmed */

	uint64_t last_probe;
	int n_reported;
	int n_senders;
	sender senders[PX_MAX_MEMBERS];

	px_lock_appointer appointer;

	uint32_t own_implicit; /* held or awaited */
	uint32_t n_inquiries;
	uint64_t n_marks; /* at least as many as are set */

	uint32_t n_actions;
	uint32_t n_taken;
	px_lock_table table; /* followed by its entries, actions, inquiries, marks, and keep */
};

static px_lock_action *
actions(px_locks *l)
{
	return (px_lock_action *) ((char *) &l->table + px_lock_table_bytes(l->table.capacity));
}

static px_lock_message *
inquiries(px_locks *l)
{
	return (px_lock_message *) (actions(l) + MOST_ACTIONS(l->table.capacity));
}

static uint8_t *
marks(px_locks *l)
{
	return (uint8_t *) (inquiries(l) + l->table.capacity);
}

static px_lock_keep *
keep(px_locks *l)
{
	return (px_lock_keep *) (marks(l) + MARK_BYTES(l->table.capacity));
}

size_t
px_locks_bytes(uint32_t capacity)
{
	return offsetof(px_locks, table) + px_lock_table_bytes(capacity) +
		   sizeof(px_lock_action) * MOST_ACTIONS(capacity) + sizeof(px_lock_message) * capacity +
		   MARK_BYTES(capacity) + px_lock_keep_bytes(capacity);
}

px_locks *
px_locks_init(void *memory, uint32_t capacity, px_node self, uint64_t instance, uint64_t secret)
{
	px_locks *l = memory;

	memset(l, 0, offsetof(px_locks, table));
	l->self = l->roster.self = self;
	l->instance = l->last_id = l->random = instance;
	px_lock_table_init(&l->table, capacity, secret);
	px_lock_keep_init(keep(l), capacity);
	l->n_marks = 8 * MARK_BYTES(capacity);
	return l;
}

px_node
px_locks_manager(const px_locks *l)
{
	return l->member ? l->epoch.manager : 0;
}

px_lock_table *
px_locks_table(px_locks *l)
{
	return &l->table;
}

void
px_locks_observe(px_locks *l, px_slot applied, px_usec command_us, px_usec now)
{
	l->applied = applied;
	l->command_us = command_us;
	l->now = now;
}

static void
confirm(px_locks *l, px_usec at)
{
	l->confirmed_at = px_max64(l->confirmed_at, at);
	l->roster.valid_until = l->confirmed_at + l->timeout_us;
}

void
px_locks_activate(px_locks *l)
{
	if (l->confirmed_at == 0)
		confirm(l, l->now);
}

const px_roster *
px_locks_roster(const px_locks *l)
{
	return &l->roster;
}

bool
px_locks_prefers(const px_locks *l, px_ballot ballot, px_node node)
{
	return l->appointer.ballot == ballot && px_lock_appointer_prefers(&l->appointer, node);
}

bool
px_locks_next(px_locks *l, px_lock_action *action)
{
	if (l->n_taken == l->n_actions)
	{
		l->n_taken = l->n_actions = 0;
		return false;
	}
	*action = actions(l)[l->n_taken++];
	return true;
}

static px_lock_message *
act(px_locks *l, px_lock_action_kind kind, px_node to, px_lock_message_kind message,
	const px_lock *lock)
{
	px_lock_action *action = &actions(l)[l->n_actions++];

	PX_ASSERT(l->n_actions <= MOST_ACTIONS(l->table.capacity));
	*action = (px_lock_action){kind, to, {.kind = (uint8_t) message, .epoch = l->epoch}};
	if (lock != NULL)
		action->message.lock = *lock;
	return &action->message;
}

/* ---- marks and inquiries, on the node of an implicit lock ---- */

static uint32_t
mark_of(const px_locks *l, uint64_t key)
{
	return (uint32_t) ((key * l->table.secret >> 32) * (8 * MARK_BYTES(l->table.capacity)) >> 32);
}

static void
mark(px_locks *l, uint64_t key)
{
	marks(l)[mark_of(l, key) / 8] |= (uint8_t) (1 << mark_of(l, key) % 8);
	l->n_marks++;
}

static void
count_own_implicit(px_locks *l)
{
	if (l->own_implicit++ > 0 || l->n_marks == 0)
		return;
	memset(marks(l), 0, MARK_BYTES(l->table.capacity));
	l->n_marks = 0;
}

bool
px_locks_is_marked(px_locks *l, uint64_t key)
{
	return (marks(l)[mark_of(l, key) / 8] >> mark_of(l, key) % 8 & 1) != 0;
}

static void
keep_inquiry(px_locks *l, const px_lock *question)
{
	mark(l, question->key);
	if (l->n_inquiries == l->table.capacity)
		l->lost = true; /* the next epoch asks again */
	else
		inquiries(l)[l->n_inquiries++] = (px_lock_message){.epoch = l->epoch, .lock = *question};
}

bool
px_locks_next_inquiry(px_locks *l, px_lock_message *inquiry)
{
	if (l->n_inquiries == 0)
		return false;
	*inquiry = inquiries(l)[--l->n_inquiries];
	return true;
}

/* ---- the manager ---- */

static bool
manages(const px_locks *l)
{
	return px_locks_manager(l) == l->self;
}

static bool
has_all_reports(const px_locks *l)
{
	return manages(l) && l->n_reported == l->epoch.n_members;
}

static bool
is_confirmed(const px_locks *l)
{
	/* During an election only the former leader knows that its appointment is void. */
	bool same_leader = l->leader != 0 ? l->leader == l->appointed_by : l->appointed_by != l->self;

	return same_leader && l->now < l->roster.valid_until;
}

static bool
may_grant(px_locks *l)
{
	bool confirmed = is_confirmed(l);

	l->suspended |= !confirmed;
	return confirmed && has_all_reports(l);
}

static void
answer(px_locks *l, const px_lock *lock)
{
	act(l, lock->node == l->self ? PX_LOCK_WAKE : PX_LOCK_REPLY, lock->node, PX_LOCK_MSG_ANSWER,
		lock);
}

/*
 * A request that must not wait is blocked.  But the blocker may have ended, with its release still on the way,
 * and its client may know that.  So the request is refused only if all earlier messages of a blocker's node
 * have arrived.  Otherwise that node is probed, and the request keeps the probe's number in its slot.
 *
 * It does wait for blockers that are ending, and is decided anew when they have gone.
 */
static void
refuse_or_probe(px_locks *l, px_lock_ref ref, px_node probed)
{
	px_lock *request = px_lock_at(&l->table, ref);
	px_node unsure = 0;
	bool waits = false;

	for (px_lock_ref r = 0; (r = px_lock_next_blocker(&l->table, ref, r)) != 0;)
	{
		waits = px_lock_is_ending(px_lock_at(&l->table, r));
		if (waits)
			continue;
		unsure = px_lock_at(&l->table, r)->node;
		if (unsure == l->self || unsure == request->node || unsure == probed)
		{
			unsure = 0;
			break;
		}
	}
	if (unsure == 0 && waits)
	{
		request->slot = 0;
		return;
	}
	if (unsure == 0)
	{
		request->state = PX_LOCK_BUSY;
		request->slot = 0;
		answer(l, request);
		return;
	}
	request->slot = ++l->last_probe;
	act(l, PX_LOCK_REPLY, unsure, PX_LOCK_MSG_PROBE, request);
}

/*
 * Awaited rows are marked, too, or the node's transactions could pass one among themselves for ever.  The answer counts all marks,
 * also those for which there is no room.  The node can thus tell if it lacks one.
 */
static void
answer_with_marks(px_locks *l, const px_lock *implicit)
{
	px_lock named = *implicit;
	uint32_t n = 0;

	for (px_lock_ref r = 0; (r = px_lock_next(&l->table, r)) != 0;)
	{
		const px_lock *row = px_lock_at(&l->table, r);

		if (row->scope != PX_LOCK_ROW || row->state > PX_LOCK_GRANTED ||
			!px_lock_blocks(implicit, row))
			continue;
		n++;
		named.key = row->key;
		if (implicit->node == l->self)
			mark(l, row->key);
		else if (l->n_actions < MARK_ACTIONS(l->table.capacity))
			act(l, PX_LOCK_SEND, implicit->node, PX_LOCK_MSG_MARK, &named);
	}
	if (implicit->node == l->self || (n == 0 && px_lock_is_kept(implicit)))
		answer(l, implicit);
	else
		act(l, PX_LOCK_SEND, implicit->node, PX_LOCK_MSG_ANSWER, implicit)->count = n;
}

/* During an inquiry, the request keeps the number of the question in its slot. */
static void
inquire_or_grant(px_locks *l, px_lock_ref ref)
{
	px_lock *request = px_lock_at(&l->table, ref);
	px_lock_ref about = px_lock_inquire(&l->table, ref);
	px_lock question;

	if (about == 0)
	{
		px_lock_grant(&l->table, request, 0);
		if (request->scope == PX_LOCK_IMPLICIT)
			answer_with_marks(l, request);
		else
			answer(l, request);
		return;
	}
	question = *px_lock_at(&l->table, about);
	question.key = request->key;
	question.modes = px_lock_conflicting(request->modes);
	question.slot = request->slot = ++l->last_probe;
	if (question.node == l->self)
		keep_inquiry(l, &question);
	else
		act(l, PX_LOCK_SEND, question.node, PX_LOCK_MSG_INQUIRE, &question);
}

static void
recall(px_locks *l, px_lock *kept)
{
	if ((kept->flags & PX_LOCK_RECALLED) != 0)
		return;
	kept->flags |= PX_LOCK_RECALLED;
	px_lock_keep_discourage(keep(l), &l->table, kept, l->now);
	act(l, PX_LOCK_REPLY, kept->node, PX_LOCK_MSG_RECALL, kept);
}

/* Returns whether a kept lock blocks the request.  None is granted while the request waits, so once is enough. */
static bool
recall_blockers(px_locks *l, const px_lock *request)
{
	bool any = false;

	for (px_lock_ref r = 0;
		 l->table.n_kept > 0 && (r = px_lock_next_of_key(&l->table, request->key, r)) != 0;)
	{
		px_lock *kept = px_lock_at(&l->table, r);

		if (!px_lock_is_kept(kept) || kept->state != PX_LOCK_GRANTED ||
			!px_lock_blocks(kept, request))
			continue;
		any = true;
		recall(l, kept);
	}
	return any;
}

/* Each of them would be marked, and cost a recall of its own.  Returns whether they were many. */
static bool
recall_many_rows(px_locks *l, const px_lock *table_ahead)
{
	px_lock whole = *table_ahead;
	int n = 0;

	whole.scope = PX_LOCK_TABLE;
	for (px_lock_ref r = 0;
		 n <= FEW_KEPT_ROWS && (r = px_lock_keep_next_row(&l->table, &whole, r)) != 0;)
		n += !px_lock_is_ahead(px_lock_at(&l->table, r));
	for (px_lock_ref r = 0;
		 n > FEW_KEPT_ROWS && (r = px_lock_keep_next_row(&l->table, &whole, r)) != 0;)
	{
		if (!px_lock_is_ahead(px_lock_at(&l->table, r)))
			recall(l, px_lock_at(&l->table, r));
	}
	return n > FEW_KEPT_ROWS;
}

/*
 * A request to keep a lock never waits.  But idle kept locks must not stand in its way for long.  Kept rows
 * count as idle once no intent lock is left.
 */
static void
decide_kept(px_locks *l, px_lock_ref ref)
{
	px_lock *request = px_lock_at(&l->table, ref);
	bool rows_are_idle = px_lock_is_free(&l->table, ref);

	if (px_lock_keep_is_free(&l->table, ref) &&
		(request->scope != PX_LOCK_IMPLICIT || !recall_many_rows(l, request)))
		px_lock_grant(&l->table, request, 0);
	else
	{
		request->state = PX_LOCK_BUSY;
		px_lock_keep_discourage(keep(l), &l->table, request, l->now);
		(void) recall_blockers(l, request);
		for (px_lock_ref r = 0;
			 rows_are_idle && (r = px_lock_keep_next_row(&l->table, request, r)) != 0;)
			recall(l, px_lock_at(&l->table, r));
	}
	if (request->scope == PX_LOCK_IMPLICIT && request->state == PX_LOCK_GRANTED)
		answer_with_marks(l, request);
	else
		answer(l, request);
}

/* Returns whether it has granted the lock. */
static bool
decide_one(px_locks *l, px_lock_ref ref)
{
	const px_lock *lock = px_lock_at(&l->table, ref);

	if (!may_grant(l) || lock->state != PX_LOCK_WAITING || px_lock_is_taken(&l->table, ref))
		return false;
	if (px_lock_is_kept(lock))
		decide_kept(l, ref);
	else if (px_lock_is_free(&l->table, ref))
		inquire_or_grant(l, ref);
	else if (!recall_blockers(l, lock) && (lock->flags & PX_LOCK_NOWAIT) != 0 && lock->slot == 0 &&
			 !px_lock_awaits_intent(&l->table, ref))
		refuse_or_probe(l, ref, 0);
	return lock->state == PX_LOCK_GRANTED;
}

/* The rows that were requested after an intent lock have waited for it. */
static void
decide(px_locks *l, px_lock_ref ref)
{
	const px_lock *lock = px_lock_at(&l->table, ref);

	if (!decide_one(l, ref) || lock->scope != PX_LOCK_INTENT)
		return;
	for (px_lock_ref r = 0;
		 (r = px_lock_next_of_owner(&l->table, lock->node, lock->owner, r)) != ref;)
		(void) decide_one(l, r);
}

/* While the manager may not grant, a request can be waiting although its blocker has gone.  It is then decided anew. */
static void
take_probe(px_locks *l, px_node from, const px_lock *probe)
{
	for (px_lock_ref ref = 0; (ref = px_lock_next_of_key(&l->table, probe->key, ref)) != 0;)
	{
		px_lock *lock = px_lock_at(&l->table, ref);

		if (lock->state != PX_LOCK_WAITING || lock->slot != probe->slot || probe->slot == 0)
			continue;
		if (may_grant(l))
			refuse_or_probe(l, ref, from);
		else
			lock->slot = 0;
	}
}

static void
decide_key(px_locks *l, uint64_t key)
{
	for (px_lock_ref ref = 0; (ref = px_lock_next_of_key(&l->table, key, ref)) != 0;)
		decide(l, ref);
}

static void
take_inquired(px_locks *l, const px_lock *found)
{
	for (px_lock_ref ref = 0; (ref = px_lock_next_of_key(&l->table, found->key, ref)) != 0;)
	{
		px_lock *request = px_lock_at(&l->table, ref);
		px_lock_inquiry *inquiry = px_lock_inquiry_at(&l->table, ref);

		if (inquiry->state != PX_INQUIRY_OPEN || request->slot != found->slot)
			continue;
		if (found->modes == 0)
			inquire_or_grant(l, ref);
		else
		{
			inquiry->state = PX_INQUIRY_HELD;
			request->slot = 0;
			decide_key(l, found->key);
		}
		return;
	}
}

static void
decide_all(px_locks *l)
{
	for (px_lock_ref ref = 0; may_grant(l) && (ref = px_lock_next(&l->table, ref)) != 0;)
	{
		if (px_lock_at(&l->table, ref)->state == PX_LOCK_WAITING)
			decide_key(l, px_lock_at(&l->table, ref)->key);
	}
}

static void
count_report(px_locks *l, px_slot committed)
{
	l->committed = px_max64(l->committed, committed);
	l->table.floor = px_max64(l->table.floor, l->committed);
	l->n_reported++;
	decide_all(l);
}

/* Returns how many of them were not private. */
static uint32_t
remove_locks(px_locks *l, px_node node, uint32_t owner, uint64_t from_id, px_slot committed)
{
	uint32_t n = 0;
	uint32_t n_implicit = l->table.n_implicit;
	px_lock_ref ref = px_lock_next_of_owner(&l->table, node, owner, 0);

	l->committed = px_max64(l->committed, committed);

	/* None of them may be granted while the others are being removed. */
	for (px_lock_ref r = ref; r != 0 && px_lock_at(&l->table, r)->id >= from_id;
		 r = px_lock_next_of_owner(&l->table, node, owner, r))
	{
		if (px_lock_at(&l->table, r)->state == PX_LOCK_WAITING)
			px_lock_at(&l->table, r)->state = PX_LOCK_BUSY;
	}
	while (ref != 0 && px_lock_at(&l->table, ref)->id >= from_id)
	{
		uint64_t key = px_lock_at(&l->table, ref)->key;

		n += (px_lock_at(&l->table, ref)->flags & PX_LOCK_PRIVATE) == 0;
		l->own_implicit -= node == l->self && px_lock_at(&l->table, ref)->scope == PX_LOCK_IMPLICIT;
		px_lock_remove(&l->table, ref, committed);
		decide_key(l, key);
		ref = px_lock_next_of_owner(&l->table, node, owner, 0);
	}
	if (l->table.n_implicit < n_implicit)
		decide_all(l);
	return n;
}

/* Returns whether the manager knows one of the owner's locks. */
static bool
set_ending(px_locks *l, px_node node, uint32_t owner, uint8_t flag)
{
	bool known = false;

	for (px_lock_ref r = 0; (r = px_lock_next_of_owner(&l->table, node, owner, r)) != 0;)
	{
		px_lock *lock = px_lock_at(&l->table, r);

		lock->flags = (uint8_t) ((lock->flags & ~PX_LOCK_ENDING) | flag);
		known |= (lock->flags & PX_LOCK_PRIVATE) == 0;
	}
	if (flag == 0)
		decide_all(l);
	return known;
}

/* A node has granted itself this row.  An inquiry that has crossed the report is void, and its request must wait. */
static void
take_reported_row(px_locks *l, const px_lock *row)
{
	px_lock_table *t = &l->table;
	px_lock_ref table = t->unreserved >= t->capacity / 2 ? px_lock_keep_table_ahead(t, row) : 0;
	bool crossed = false;

	/* Further rows would take the room that is reserved for small transactions. */
	if (table != 0)
		recall(l, px_lock_at(t, table));
	for (px_lock_ref r = 0; (r = px_lock_next_of_key(t, row->key, r)) != 0;)
	{
		if (px_lock_inquiry_at(t, r)->state != PX_INQUIRY_OPEN ||
			!px_lock_blocks(row, px_lock_at(t, r)))
			continue;
		*px_lock_inquiry_at(t, r) = (px_lock_inquiry){0};
		px_lock_at(t, r)->slot = 0;
		crossed = true;
	}
	if (crossed)
		decide_key(l, row->key);
}

static void
add_remote(px_locks *l, px_node from, px_lock lock)
{
	px_lock_ref ref;

	lock.node = from;
	lock.slot = 0;
	if (lock.state == PX_LOCK_WAITING && (!px_lock_is_kept(&lock) || px_lock_is_ahead(&lock)))
		lock.flags |= px_lock_keep_advise(keep(l), &l->table, &lock, l->now);
	ref = px_lock_add(&l->table, &lock);
	if (ref != 0 && lock.state == PX_LOCK_GRANTED && lock.scope == PX_LOCK_ROW)
		take_reported_row(l, &lock);
	else if (ref != 0)
		decide(l, ref);
	else if (lock.state == PX_LOCK_WAITING)
	{
		lock.state = PX_LOCK_FULL;
		answer(l, &lock);
	}
}

/* After a gap nothing more is taken from that node in this epoch. */
static bool
is_next_message(px_locks *l, px_node from, uint32_t count)
{
	int i = 0;

	while (i < l->n_senders && l->senders[i].node != from)
		i++;
	if (i == l->n_senders && i < PX_MAX_MEMBERS)
		l->senders[l->n_senders++] = (sender){from, 0};
	if (i == PX_MAX_MEMBERS || count != l->senders[i].count + 1)
	{
		l->lost = true;
		return false;
	}
	l->senders[i].count = count;
	return true;
}

static void
serve(px_locks *l, px_node from, const px_lock_message *m)
{
	if (!manages(l) || !is_next_message(l, from, m->count))
		return;
	if (m->kind == PX_LOCK_MSG_LOCK)
		add_remote(l, from, m->lock);
	else if (m->kind == PX_LOCK_MSG_REPORTED)
		count_report(l, m->lock.slot);
	else if (m->kind == PX_LOCK_MSG_PROBED)
		take_probe(l, from, &m->lock);
	else if (m->kind == PX_LOCK_MSG_INQUIRED)
		take_inquired(l, &m->lock);
	else if (m->kind == PX_LOCK_MSG_ENDING)
		(void) set_ending(l, from, m->lock.owner, m->lock.flags & PX_LOCK_ENDING);
	else
		(void) remove_locks(l, from, m->lock.owner, m->lock.id, m->lock.slot);
}

/* ---- every node ---- */

static void
tell_manager(px_locks *l, px_lock_message_kind kind, const px_lock *lock)
{
	if (l->member && !manages(l))
		act(l, PX_LOCK_SEND, l->epoch.manager, kind, lock)->count = ++l->sent;
}

void
px_locks_answer_inquiry(px_locks *l, px_lock_message inquiry, bool held)
{
	if (px_lock_epoch_compare(&inquiry.epoch, &l->epoch) != 0)
		return;
	if (!held)
		inquiry.lock.modes = 0;
	if (manages(l))
		take_inquired(l, &inquiry.lock);
	else
		tell_manager(l, PX_LOCK_MSG_INQUIRED, &inquiry.lock);
}

/* ---- kept locks, on a node that is not the manager ---- */

static void
report_private(px_locks *l, const px_lock *kept)
{
	px_lock_table *t = &l->table;
	bool any_key = kept->scope == PX_LOCK_TABLE;

	for (px_lock_ref r = 0;
		 (r = any_key ? px_lock_next(t, r) : px_lock_next_of_key(t, kept->key, r)) != 0;)
	{
		px_lock *lock = px_lock_at(t, r);

		if ((lock->flags & PX_LOCK_PRIVATE) == 0 || !px_lock_keep_includes(kept, lock))
			continue;
		lock->flags &= (uint8_t) ~PX_LOCK_PRIVATE;
		tell_manager(l, PX_LOCK_MSG_LOCK, lock);
	}
}

/* The release stands for those of all private locks, so it names the node's last commit. */
static void
give_back_from(px_locks *l, uint32_t keeper, uint64_t from_id)
{
	for (px_lock_ref ref = 0; (ref = px_lock_next_of_owner(&l->table, l->self, keeper, ref)) != 0 &&
							  px_lock_at(&l->table, ref)->id >= from_id;)
		report_private(l, px_lock_at(&l->table, ref));
	px_locks_release(l, keeper, from_id, l->committed);
}

static void
give_back(px_locks *l, uint32_t keeper)
{
	*px_lock_keep_used_at(keep(l), keeper) = 0;
	give_back_from(l, keeper, 0);
}

/* The lock of this node that a message of the manager names; NULL if it has been released. */
static px_lock *
find_named(px_locks *l, const px_lock *named)
{
	px_lock_ref ref = 0;
	px_lock *lock;

	do
	{
		ref = px_lock_next_of_owner(&l->table, l->self, named->owner, ref);
		lock = ref != 0 ? px_lock_at(&l->table, ref) : NULL;
	} while (lock != NULL && lock->id > named->id);
	return lock != NULL && lock->id == named->id ? lock : NULL;
}

/*
 * A recall can overtake the grant, and can be about a lock that has been given back.  A lock that is kept ahead takes the
 * later ones with it, so no row outlasts its intent lock.
 */
static void
take_recall(px_locks *l, const px_lock *named)
{
	if (!px_lock_is_kept(named) || find_named(l, named) == NULL)
		return;
	if (px_lock_is_ahead(named))
		give_back_from(l, named->owner, named->id);
	else
		give_back(l, named->owner);
}

/* The rows of a table that is kept ahead have all been reported, so the answer is always no. */
static void
take_inquiry(px_locks *l, const px_lock_message *m)
{
	px_lock *table;

	if (!px_lock_is_kept(&m->lock))
	{
		keep_inquiry(l, &m->lock);
		return;
	}
	mark(l, m->lock.key);
	table = find_named(l, &m->lock);
	if (table != NULL && table->credit-- == 0)
		give_back_from(l, table->owner, table->id);
	px_locks_answer_inquiry(l, *m, false);
}

/* The others would have to wait for the answers of a slow node, or for the failure of one that stops. */
static bool
may_keep(const px_locks *l)
{
	return !l->draining && px_roster_get(&l->roster, l->self, l->now).grade == PX_FIT;
}

static void
give_back_unused(px_locks *l)
{
	px_usec limit_us = may_keep(l) ? PX_KEEP_US : 0;

	for (uint32_t i = 0; !manages(l) && l->table.n_kept > 0 && i < keep(l)->n_places; i++)
	{
		px_usec used_at = *px_lock_keep_used_at(keep(l), PX_LOCK_KEEPER + i);

		if (used_at != 0 && used_at + limit_us <= l->now)
			give_back(l, PX_LOCK_KEEPER + i);
	}
}

static void
ask_to_keep(px_locks *l, const px_lock *row, px_lock_scope scope)
{
	px_lock lock = {.key = scope == PX_LOCK_ROW ? row->key : px_key_any(row->table),
					.table = row->table,
					.node = l->self,
					.modes = row->modes,
					.scope = (uint8_t) scope,
					.flags = row->flags & PX_LOCK_KEYED};

	if (!may_keep(l) || px_lock_keep_find(&l->table, &lock, PX_LOCK_GRANTED) != 0 ||
		px_lock_keep_find(&l->table, &lock, PX_LOCK_WAITING) != 0)
		return;
	lock.owner = px_lock_keep_next_owner(keep(l));
	give_back(l, lock.owner);
	lock.id = ++l->last_id;
	if (px_lock_add(&l->table, &lock) == 0)
		return;
	*px_lock_keep_used_at(keep(l), lock.owner) = l->now;
	tell_manager(l, PX_LOCK_MSG_LOCK, &lock);
}

static void
follow_advice(px_locks *l, const px_lock *granted)
{
	if ((granted->flags & PX_LOCK_KEEP_TABLE) != 0)
		ask_to_keep(l, granted, PX_LOCK_TABLE);
	else if ((granted->flags & PX_LOCK_KEEP_ROW) != 0)
	{
		ask_to_keep(l, granted, PX_LOCK_INTENT);
		ask_to_keep(l, granted, PX_LOCK_ROW);
	}
}

/* The kept lock under which this node may grant the request, or 0.  One that is kept ahead has room at the manager. */
static px_lock_ref
find_cover(px_locks *l, const px_lock *lock)
{
	px_lock_table *t = &l->table;
	px_lock_ref kept = 0;

	if ((lock->flags & PX_LOCK_RESERVED) != 0 || t->unreserved <= UNRESERVED_PRIVATE(t->capacity))
		kept = px_lock_keep_find(t, lock, PX_LOCK_GRANTED);
	if (kept == 0 && lock->scope != PX_LOCK_IMPLICIT)
		kept = px_lock_keep_find_of(t, PX_LOCK_AHEAD_OF(lock->owner), lock, PX_LOCK_GRANTED);
	if (kept == 0 && l->own_implicit > 0 && !px_locks_is_marked(l, lock->key))
		kept = px_lock_keep_table_ahead(t, lock);
	return kept;
}

static bool
grant_privately(px_locks *l, px_lock_ref ref)
{
	px_lock_table *t = &l->table;
	px_lock *lock = px_lock_at(t, ref);
	px_lock_ref kept;

	if (t->n_kept == 0 || manages(l) || !is_confirmed(l) || px_lock_awaits_intent(t, ref) ||
		(kept = find_cover(l, lock)) == 0)
		return false;
	px_lock_grant(t, lock, px_lock_at(t, kept)->slot);
	if (px_lock_at(t, kept)->scope == PX_LOCK_IMPLICIT)
	{
		px_lock_at(t, kept)->credit += px_lock_at(t, kept)->credit < PX_KEEP_MOST_CREDIT;
		tell_manager(l, PX_LOCK_MSG_LOCK, lock);
		return true;
	}
	lock->flags |= PX_LOCK_PRIVATE;
	if (!px_lock_is_ahead(px_lock_at(t, kept)))
		*px_lock_keep_used_at(keep(l), px_lock_at(t, kept)->owner) = l->now;
	return true;
}

/* They end with their epoch, whose report includes the private locks. */
static void
forget_kept(px_locks *l)
{
	for (px_lock_ref ref = 0; (ref = px_lock_next(&l->table, ref)) != 0;)
	{
		px_lock *lock = px_lock_at(&l->table, ref);

		lock->flags &= (uint8_t) ~PX_LOCK_PRIVATE;
		if (!px_lock_is_kept(lock))
			continue;
		if (lock->node == l->self && !px_lock_is_ahead(lock))
			*px_lock_keep_used_at(keep(l), lock->owner) = 0;
		l->own_implicit -= lock->node == l->self && lock->scope == PX_LOCK_IMPLICIT;
		px_lock_remove(&l->table, ref, 0);
	}
}

/* ---- epochs and answers ---- */

/* Oldest first, because the manager relies on the order of each owner's locks. */
static void
report_owner(px_locks *l, uint32_t owner)
{
	uint32_t first = l->n_actions;
	uint32_t count = l->sent;

	for (px_lock_ref ref = 0; (ref = px_lock_next_of_owner(&l->table, l->self, owner, ref)) != 0;)
		tell_manager(l, PX_LOCK_MSG_LOCK, px_lock_at(&l->table, ref));
	for (uint32_t i = first, j = l->n_actions; i + 1 < j; i++, j--)
	{
		px_lock_action swapped = actions(l)[i];

		actions(l)[i] = actions(l)[j - 1];
		actions(l)[j - 1] = swapped;
	}
	for (uint32_t i = first; i < l->n_actions; i++)
		actions(l)[i].message.count = ++count;
}

/* The answer about an intent lock may have been overtaken or lost.  Its rows must not be held before it. */
static void
withdraw_early_rows(px_locks *l)
{
	for (px_lock_ref ref = 0; (ref = px_lock_next(&l->table, ref)) != 0;)
	{
		const px_lock *intent = px_lock_at(&l->table, ref);

		if (intent->scope != PX_LOCK_INTENT || intent->state != PX_LOCK_WAITING ||
			(intent->flags & PX_LOCK_NOWAIT) != 0)
			continue;
		for (px_lock_ref r = 0;
			 (r = px_lock_next_of_owner(&l->table, intent->node, intent->owner, r)) != ref;)
		{
			if (px_lock_at(&l->table, r)->state == PX_LOCK_GRANTED)
				px_lock_at(&l->table, r)->state = PX_LOCK_WAITING;
		}
	}
}

static void
enter_epoch(px_locks *l, const px_lock_epoch *epoch, bool member)
{
	l->epoch = *epoch;
	l->member = member;
	l->lost = false;
	l->sent = 0;
	l->n_reported = l->n_senders = 0;
	l->n_inquiries = 0;
	forget_kept(l);
	withdraw_early_rows(l);
	for (px_lock_ref ref = 0; (ref = px_lock_next(&l->table, ref)) != 0;)
	{
		px_lock *lock = px_lock_at(&l->table, ref);

		if (!member && lock->state == PX_LOCK_GRANTED)
		{
			lock->state = PX_LOCK_WAITING;
			lock->flags |= PX_LOCK_NOWAIT;
		}
		if (lock->state == PX_LOCK_WAITING)
			lock->slot = 0; /* its probe, inquiry or count of marks is void */
		*px_lock_inquiry_at(&l->table, ref) = (px_lock_inquiry){0};
		if (lock->node != l->self)
			px_lock_remove(&l->table, ref, 0);
		else if (px_lock_next_of_owner(&l->table, l->self, lock->owner, 0) == ref)
			report_owner(l, lock->owner);
	}
	tell_manager(l, PX_LOCK_MSG_REPORTED, &(px_lock){.slot = l->committed});
	if (manages(l))
		count_report(l, l->committed);
}

static px_lock *
find_waiting(px_locks *l, const px_lock *named)
{
	px_lock *lock = find_named(l, named);

	return lock != NULL && lock->state == PX_LOCK_WAITING ? lock : NULL;
}

/* A waiting implicit lock counts its marks in its slot. */
static void
take_mark(px_locks *l, const px_lock *named)
{
	px_lock *implicit = find_waiting(l, named);

	mark(l, named->key);
	if (implicit != NULL)
		implicit->slot++;
}

static void
take_answer(px_locks *l, const px_lock *decided, uint32_t n_marks)
{
	px_lock *lock = find_waiting(l, decided);

	if (lock == NULL)
		return;
	if (lock->slot < n_marks)
	{
		memset(marks(l), 0xff, MARK_BYTES(l->table.capacity));
		l->n_marks = 8 * MARK_BYTES(l->table.capacity);
	}
	lock->state = decided->state;
	l->committed = px_max64(l->committed, decided->slot);

	/* The manager does not know what has been committed under private locks. */
	if (lock->state == PX_LOCK_GRANTED)
		px_lock_grant(&l->table, lock, decided->slot);
	if (!px_lock_is_kept(lock))
		answer(l, lock);
	if (lock->state == PX_LOCK_GRANTED)
		follow_advice(l, decided);
	else if (px_lock_is_kept(lock) && !px_lock_is_ahead(lock))
		give_back(l, lock->owner);
}

/* ---- between a node and the leader ---- */

/* 'asked' is the leader's message, or all zeros. */
static void
send_status(px_locks *l, px_node leader, const px_lock *asked)
{
	px_lock_message status = {
		.kind = PX_LOCK_MSG_STATUS,
		.count = l->requests,
		.epoch = l->epoch,
		.lock = {.key = asked->key,
				 .id = l->instance,
				 .slot = l->applied,
				 .owner = (uint32_t) px_min64(l->command_us / 1000, UINT32_MAX),
				 .flags = PX_LOCK_STATUS_IN_USE | PX_LOCK_STATUS_CALLS |
						  (l->lost ? PX_LOCK_STATUS_LOST : 0) |
						  (l->applied < asked->slot ? PX_LOCK_STATUS_BEHIND : 0) |
						  (l->now < l->bad_link_until ? PX_LOCK_STATUS_BAD_LINK : 0) |
						  (l->draining ? PX_LOCK_STATUS_DRAINING : 0) |
						  (l->reaches_majority ? PX_LOCK_STATUS_MAJORITY : 0)}};

	if (leader == l->self)
		px_lock_appointer_hear(&l->appointer, leader, &status, l->now);
	else
		*act(l, PX_LOCK_REPLY, leader, PX_LOCK_MSG_STATUS, NULL) = status;
}

static void
hear_rating(px_locks *l, px_node node, px_grade grade)
{
	px_rating before = px_roster_get(&l->roster, node, l->now);

	px_roster_set(&l->next_roster,
				  (px_rating){node, grade, px_is_fit(before.grade) ? l->now : before.since});
}

static void
take_appointment(px_locks *l, px_node leader, const px_lock_message *m)
{
	bool member = m->kind == PX_LOCK_MSG_APPOINT;

	if (!member && px_is_fit(px_roster_get(&l->next_roster, l->self, l->now).grade))
		hear_rating(l, l->self, PX_UNFIT_UNREACHABLE);
	l->roster.n = l->next_roster.n;
	memcpy(l->roster.ratings, l->next_roster.ratings, sizeof(l->roster.ratings));
	l->roster.required = m->lock.slot;
	l->appointed_by = leader;
	l->appointed_at = l->now;

	/* The message may have waited in a broken network.  Only release 1.2 does not say which call it confirms. */
	if (m->lock.id <= l->now)
		confirm(l, m->lock.key != 0 ? m->lock.id : l->now);
	if (px_lock_epoch_compare(&m->epoch, &l->epoch) > 0)
		enter_epoch(l, &m->epoch, member);
	else if (l->suspended)
	{
		l->suspended = false;
		decide_all(l);
	}
}

static void
hear_leader(px_locks *l, px_node leader, const px_lock_message *m)
{
	if (px_lock_epoch_compare(&m->epoch, &l->epoch) >= 0)
		take_appointment(l, leader, m);
	l->next_roster.n = 0;
	send_status(l, leader, &m->lock);
}

void
px_locks_receive(px_locks *l, px_node from, const px_lock_message *m)
{
	int order = px_lock_epoch_compare(&m->epoch, &l->epoch);

	if (from == l->self || from == 0)
		return;
	px_locks_activate(l);
	switch (m->kind)
	{
		case PX_LOCK_MSG_RATING:
			if (order >= 0 && m->count < PX_GRADES)
				hear_rating(l, (px_node) m->lock.owner, (px_grade) m->count);
			break;
		case PX_LOCK_MSG_APPOINT:
		case PX_LOCK_MSG_EXCLUDE:
			hear_leader(l, from, m);
			break;
		case PX_LOCK_MSG_STATUS:
		case PX_LOCK_MSG_CALL:
			px_lock_appointer_hear(&l->appointer, from, m, l->now);
			break;
		case PX_LOCK_MSG_ANSWER:
			if (order == 0 && from == px_locks_manager(l))
				take_answer(l, &m->lock, m->count);
			break;
		case PX_LOCK_MSG_MARK:
			if (order == 0)
				take_mark(l, &m->lock);
			break;
		case PX_LOCK_MSG_INQUIRE:
			if (order == 0)
				take_inquiry(l, m);
			break;
		case PX_LOCK_MSG_RECALL:
			take_recall(l, &m->lock);
			break;
		case PX_LOCK_MSG_PROBE:
			if (order == 0)
				tell_manager(l, PX_LOCK_MSG_PROBED, &m->lock);
			break;
		default:
			/* A report can reach the manager before its appointment does. */
			if (order > 0 && m->epoch.manager == l->self)
				enter_epoch(l, &m->epoch, true);
			if (order >= 0)
				serve(l, from, m);
			break;
	}
}

void
px_locks_lost(px_locks *l, px_node node)
{
	l->lost |= node == px_locks_manager(l);
	for (int i = 0; i < l->n_senders; i++)
		l->lost |= l->senders[i].node == node;
	if (px_is_fit(px_roster_get(&l->roster, node, l->now).grade))
		l->bad_link_until = l->now + BAD_LINK_TIMEOUTS * l->timeout_us;
}

/* Calls to nodes other than the leader find bad links, and keep connections ready for the next leader or manager. */
static void
call(px_locks *l, const px_lock_view *view)
{
	bool all = l->now >= l->call_all_at;
	int n_reached = 0;

	if (all)
		l->call_all_at = l->now + l->timeout_us;
	for (int i = 0; i < view->config->n_members; i++)
	{
		const px_member *m = &view->config->members[i];

		n_reached += m->voter && px_lock_view_connected(view, m->node);
		if (m->node != l->self && (all || m->node == view->leader))
			act(l, PX_LOCK_SEND, m->node, PX_LOCK_MSG_CALL, &(px_lock){.id = l->now});
	}
	l->reaches_majority = n_reached >= px_quorum_size(view->config);
}

static void
announce(px_locks *l, const px_lock_peer *to)
{
	const px_lock_appointer *a = &l->appointer;
	bool own = to->node == l->self;
	px_lock_message appointment = {
		.kind = to->member ? PX_LOCK_MSG_APPOINT : PX_LOCK_MSG_EXCLUDE,
		.epoch = a->epoch,
		.lock = {.key = l->now, .id = own ? l->now : to->call_time, .slot = a->required}};

	for (const px_lock_peer *peer = a->peers; peer < a->peers + a->n_peers; peer++)
	{
		px_grade grade = peer->fitness.grade;

		if (grade == PX_FIT)
			continue;
		if (own)
			hear_rating(l, peer->node, grade);
		else
			*act(l, PX_LOCK_SEND, to->node, PX_LOCK_MSG_RATING, NULL) =
				(px_lock_message){PX_LOCK_MSG_RATING, grade, a->epoch, {.owner = peer->node}};
	}
	if (own)
		hear_leader(l, l->self, &appointment);
	else
		*act(l, PX_LOCK_SEND, to->node, appointment.kind, NULL) = appointment;
}

static void
lead(px_locks *l, const px_lock_view *view, px_usec late_us)
{
	px_lock_appointer *a = &l->appointer;

	/* Then the trouble is its own, and it must not take the locks of the others. */
	if (!l->reaches_majority)
		return;
	if (a->ballot != view->ballot)
		px_lock_appointer_begin(a, view, &l->roster, l->appointed_by, l->appointed_at, l->now);
	px_lock_appointer_tick(a, view, late_us, l->now);
	if (a->due)
		l->tick_at = l->now + px_lock_view_interval_us(view) / 4;
	for (int i = a->n_peers - 1; i >= 0; i--)
	{
		if (a->peers[i].fitness.connected)
			announce(l, &a->peers[i]);
	}
}

px_usec
px_locks_tick(px_locks *l, const px_lock_view *view)
{
	px_usec interval_us = px_lock_view_interval_us(view);
	px_usec late_us = l->tick_at != 0 ? l->now - px_min64(l->now, l->tick_at) : 0;

	/* At random, or ticks could fall in step with a throttled processor, and never find it stopped. */
	l->tick_at = l->now + interval_us * 3 / 4 + px_random(&l->random) % (interval_us / 2 + 1);
	l->timeout_us = view->timeout_us;
	l->leader = view->leader;
	l->draining = view->draining;
	keep(l)->for_keyed = view->keeps_keyed;

	/* Its report then covers the commits of nodes that have failed since. */
	l->committed = px_max64(l->committed, view->chosen);

	if (l->confirmed_at == 0)
		return l->tick_at;
	confirm(l, l->confirmed_at);
	give_back_unused(l);
	call(l, view);

	if (view->leader == l->self)
		lead(l, view, late_us);
	else if (view->leader != 0 &&
			 (view->leader != l->appointed_by || l->now - l->appointed_at > l->timeout_us / 4))
		send_status(l, view->leader, &(px_lock){0}); /* it may not know that locks are in use */
	return l->tick_at;
}

/* ---- transactions of this node ---- */

uint64_t
px_locks_request(px_locks *l, const px_lock *request)
{
	px_lock lock = *request;
	px_lock_ref ref;

	lock.node = l->self;
	lock.id = ++l->last_id;
	lock.slot = 0;
	lock.state = PX_LOCK_WAITING;
	ref = px_lock_add(&l->table, &lock);
	if (ref == 0)
		return 0;
	if (lock.scope == PX_LOCK_IMPLICIT)
		count_own_implicit(l);
	px_locks_activate(l);
	if (grant_privately(l, ref))
		return lock.id;
	l->requests++;
	if (manages(l))
		(void) px_lock_keep_advise(keep(l), &l->table, &lock, l->now);
	tell_manager(l, PX_LOCK_MSG_LOCK, &lock);
	decide(l, ref);
	return lock.id;
}

bool
px_locks_needs_message(px_locks *l, const px_lock *request)
{
	px_lock lock = *request;

	lock.node = l->self;
	return !manages(l) && find_cover(l, &lock) == 0;
}

void
px_locks_keep_ahead(px_locks *l, const px_lock *request)
{
	px_lock_table *t = &l->table;
	px_lock lock = {.key = request->key,
					.table = request->table,
					.owner = PX_LOCK_AHEAD_OF(request->owner),
					.node = l->self,
					.modes = request->modes,
					.scope = request->scope,
					.credit = PX_KEEP_FIRST_CREDIT};
	bool is_table = lock.scope == PX_LOCK_IMPLICIT;

	PX_ASSERT(px_lock_is_ahead(&lock) && lock.scope != PX_LOCK_TABLE);
	if (!l->member || manages(l) || !may_keep(l) ||
		(is_table && l->own_implicit > 0 && l->n_marks > MANY_MARKS(t->capacity)) ||
		(lock.scope == PX_LOCK_ROW && !px_locks_needs_message(l, request)) ||
		px_lock_keep_find_of(t, lock.owner, &lock, PX_LOCK_GRANTED) != 0 ||
		px_lock_keep_find_of(t, lock.owner, &lock, PX_LOCK_WAITING) != 0)
		return;
	lock.id = ++l->last_id;
	if (px_lock_add(t, &lock) == 0)
		return;
	if (is_table)
		count_own_implicit(l);
	l->requests++;
	tell_manager(l, PX_LOCK_MSG_LOCK, &lock);
}

void
px_locks_give_back_ahead(px_locks *l, uint32_t owner, bool all)
{
	px_lock_table *t = &l->table;
	uint32_t keeper = PX_LOCK_AHEAD_OF(owner);
	px_lock_ref last = 0;

	while (!all && (last = px_lock_next_of_owner(t, l->self, keeper, last)) != 0 &&
		   px_lock_at(t, last)->scope != PX_LOCK_IMPLICIT)
		continue;
	give_back_from(l, keeper, last != 0 ? px_lock_at(t, last)->id + 1 : 0);
}

px_lock_state
px_locks_state(px_locks *l, uint32_t owner, uint64_t from_id, px_slot *slot)
{
	px_lock_state state = PX_LOCK_GRANTED;

	*slot = 0;
	for (px_lock_ref ref = 0; (ref = px_lock_next_of_owner(&l->table, l->self, owner, ref)) != 0;)
	{
		const px_lock *lock = px_lock_at(&l->table, ref);

		if (lock->id < from_id)
			break;
		if (lock->state > PX_LOCK_GRANTED)
			return (px_lock_state) lock->state;
		if (lock->state == PX_LOCK_WAITING)
			state = PX_LOCK_WAITING;
		*slot = px_max64(*slot, lock->slot);
	}
	return state;
}

void
px_locks_ending(px_locks *l, uint32_t owner, bool ending)
{
	px_lock all = {.owner = owner, .flags = ending ? PX_LOCK_ENDING : 0};

	if (set_ending(l, l->self, owner, all.flags))
		tell_manager(l, PX_LOCK_MSG_ENDING, &all);
}

void
px_locks_release(px_locks *l, uint32_t owner, uint64_t from_id, px_slot committed)
{
	uint32_t n = remove_locks(l, l->self, owner, from_id, committed);

	if (n > 0)
		tell_manager(l, PX_LOCK_MSG_RELEASE,
					 &(px_lock){.id = from_id, .slot = committed, .owner = owner});
}
