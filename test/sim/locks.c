/*
 * locks.c
 *	  Cluster-wide row locks (px_lock_manager.h) against delayed and lost messages, changes of the leader and
 *	  of the manager, cuts and crashes.
 *
 * What the rest of the simulator proves is taken for granted: there is one log, and every node applies it at
 * its own pace.  Transactions lock rows in ascending order, so they cannot deadlock.  Each reads the counters of the
 * rows that it changes from its node, and commits through the real window (px_window.h).  Some escalate: they take an
 * implicit lock on the table, and list their rows.  Inquiries about those lists are answered late, and in any order.
 * In some runs most transactions use only modes that let nodes keep the table.  In some they have rows kept ahead, in any
 * order and whether they will lock them or not, or the table.  In some there are long spells with only keyed operations, which
 * increment their rows at their slot.
 *
 * At no moment
 *	- is an increment lost, whatever the lock manager forgets;
 *	- do two transactions hold locks that block each other, or does one lose its certification, unless a node
 *	  has crashed or was excluded from an epoch;
 *	- is a request refused that has met no conflicting lock or request, or a row used before the last commit under a
 *	  conflicting lock is applied, with the same exception;
 *	- does the table of a node exceed its capacity.
 * When the faults have stopped, every transaction ends, and no lock is left on any node but those that are kept.
 * Those go in time, or when their node drains.  If only one node has clients, it becomes the manager.
 *
 * usage: locks [--stop] FIRST [LAST]	the seeds; --stop: until one fails.  Ends with "N passed, N failed".
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_lock_keep.h"
#include "px_lock_manager.h"
#include "px_table.h"
#include "px_window.h"

#define NODES 5
#define CLIENTS 3
#define ROWS 5
#define TABLE_KEY px_key_any(0)
#define MODES 6
#define WRITES (PX_LOCK_NO_KEY_UPDATE | PX_LOCK_UPDATE)
#define MOST_HELD (ROWS + 2)
#define LINK_MESSAGES 1024
#define MOST_SLOTS 4000
#define WINDOW_KEYS 1024
#define STEP_US 400
#define HEARTBEAT_US 100000
#define TIMEOUT_US 1000000
#define SPELL_US (PX_KEEP_PAUSE_US * 3 / 2)
#define CHAOS_STEPS 8000
#define END_STEPS 100000

typedef enum Phase
{
	IDLE,
	REQUESTING,
	WAITING,
	COMMITTING,
	APPLYING
} Phase;

typedef struct Client
{
	Phase phase;
	uint8_t flags;
	uint8_t modes; /* of its first lock, which is on the table */
	int next_row;
	int n_held;
	int n_awaited;
	px_lock held[MOST_HELD]; /* and, while it waits, the requests after them */
	bool contested;          /* a conflicting lock or request has existed during that request */
	px_lock listed[ROWS];    /* by row; without modes if it is not listed */
	bool increments[ROWS];
	int read[ROWS];
	px_slot base;
	px_slot slot;
} Client;

typedef struct Link
{
	int first;
	int n;
	uint8_t messages[LINK_MESSAGES][PX_LOCK_MESSAGE_BYTES];
} Link;

typedef struct Node
{
	px_locks *locks;
	px_node leader;
	px_ballot ballot;
	px_slot applied;
	int lag; /* it applies the log once in so many steps */
	px_usec tick_at;
	bool cut;
	Client clients[CLIENTS];
} Node;

typedef enum Situation
{
	SEEN_WAIT,
	SEEN_BUSY,
	SEEN_FULL,
	SEEN_MOVE,
	SEEN_LOST_SET,
	SEEN_TABLE_LOCK,
	SEEN_BRIEF_LOCK,
	SEEN_UNMARKED,
	SEEN_LISTED,
	SEEN_NOT_LISTED,
	SEEN_PRIVATE,
	SEEN_ROW_RECALLED,
	SEEN_TABLE_RECALLED,
	SEEN_EXPIRY,
	SEEN_AHEAD_USED,
	SEEN_AHEAD_RECALLED,
	SEEN_SELF_GRANTED,
	SEEN_TABLE_AHEAD_INQUIRED,
	SEEN_KEYED_PRIVATE,
	SEEN_KEYED_RECALLED,
	N_SITUATIONS
} Situation;

static const char *const situations[N_SITUATIONS] = {"a request waits",
													 "a request is refused",
													 "memory is full",
													 "the manager moves",
													 "certification rejects a set",
													 "a table is locked",
													 "a row is locked briefly",
													 "a row is listed without a request",
													 "an inquiry finds the row",
													 "an inquiry does not find it",
													 "a lock is granted without a message",
													 "a kept row is recalled",
													 "a kept table is recalled",
													 "a kept lock expires",
													 "a lock that is kept ahead is used",
													 "a lock that is kept ahead is recalled",
													 "a row is granted under a table kept ahead",
													 "such a table causes an inquiry",
													 "a keyed operation needs no message",
													 "a table that is kept for those is recalled"};
static uint64_t seen[N_SITUATIONS];

static struct
{
	uint64_t random;
	px_usec now;
	px_node n_nodes;
	uint32_t capacity;
	bool harsh;     /* nodes crash and are cut off */
	bool forgotten; /* the lock manager may have lost a lock */
	bool ending;
	bool draining;
	bool ahead; /* transactions have locks kept ahead */
	bool tables_ahead;
	bool spells;    /* of keyed operations */
	unsigned habit; /* which modes the other transactions use */
	int rarity;     /* one in so many transactions may use any mode */
	px_node only;   /* the only node with clients, or 0 */
	px_node leader;
	px_ballot ballot;
	px_slot last;
	px_slot committed_under[ROWS][MODES];
	px_window_span span;
	const char *wrong;
	Node nodes[NODES + 1];
} world;

static Link links[NODES + 1][NODES + 1][2]; /* from, to, is it for replies */
static int counters[MOST_SLOTS + 1][ROWS];  /* after each slot */
static px_window *window;
static void *memory[NODES + 1];

#define EACH_NODE(n) for (px_node n = 1; n <= world.n_nodes; n++)

void
px_assert_failed(const char *fact, const char *file, int line)
{
	printf("%s:%d: %s does not hold\n0 passed, 1 failed\n", file, line, fact);
	exit(1);
}

static int
below(int n)
{
	return (int) (px_random(&world.random) % (uint64_t) n);
}

static bool
one_in(int n)
{
	return below(n) == 0;
}

static px_node
some_node(void)
{
	return (px_node) (1 + below(world.n_nodes));
}

static void
wrong(const char *what)
{
	if (world.wrong == NULL)
		world.wrong = what;
}

/* ---- the network ---- */

static bool
connected(px_node a, px_node b)
{
	return a == b || (!world.nodes[a].cut && !world.nodes[b].cut);
}

static void
flush(px_node n)
{
	px_lock_action action;

	while (px_locks_next(world.nodes[n].locks, &action))
	{
		Link *link = &links[n][action.to][action.kind == PX_LOCK_REPLY && one_in(2)];

		if (action.kind == PX_LOCK_WAKE)
			continue;
		if (action.message.kind == PX_LOCK_MSG_RECALL && px_lock_is_ahead(&action.message.lock))
			seen[SEEN_AHEAD_RECALLED]++;
		else if (action.message.kind == PX_LOCK_MSG_RECALL &&
				 (action.message.lock.flags & PX_LOCK_KEYED) != 0)
			seen[SEEN_KEYED_RECALLED]++;
		else if (action.message.kind == PX_LOCK_MSG_RECALL)
			seen[action.message.lock.scope == PX_LOCK_ROW ? SEEN_ROW_RECALLED
														  : SEEN_TABLE_RECALLED]++;
		seen[SEEN_TABLE_AHEAD_INQUIRED] +=
			action.message.kind == PX_LOCK_MSG_INQUIRE && px_lock_is_kept(&action.message.lock);
		if (action.message.kind == PX_LOCK_MSG_APPOINT ||
			action.message.kind == PX_LOCK_MSG_EXCLUDE)
			world.forgotten |= action.message.epoch.n_members < world.n_nodes;
		if (!connected(n, action.to) || link->n == LINK_MESSAGES)
			px_locks_lost(world.nodes[n].locks, action.to);
		else
			px_lock_message_put(&action.message,
								link->messages[(link->first + link->n++) % LINK_MESSAGES]);
	}
}

static void
deliver(px_node from, px_node to, int replies)
{
	Link *link = &links[from][to][replies];

	for (int i = 1 + below(8); i > 0 && link->n > 0; i--)
	{
		px_lock_message m;

		if (!px_lock_message_get(link->messages[link->first], PX_LOCK_MESSAGE_BYTES, &m))
			wrong("a message cannot be read");
		link->first = (link->first + 1) % LINK_MESSAGES;
		link->n--;
		px_locks_receive(world.nodes[to].locks, from, &m);
		flush(to);
	}
}

/* The connection that 'a' has made to 'b' breaks, and only 'a' notices. */
static void
break_connection(px_node a, px_node b)
{
	links[a][b][0].n = links[b][a][1].n = 0;
	px_locks_lost(world.nodes[a].locks, b);
}

static void
disconnect(px_node n)
{
	EACH_NODE(other)
	{
		break_connection(n, other);
		break_connection(other, n);
	}
}

static void
start(px_node n)
{
	Node *node = &world.nodes[n];

	node->locks = px_locks_init(memory[n], world.capacity, n, px_random(&world.random) >> 2 | 1,
								UINT64_C(0x9E3779B97F4A7C15) * n);
	node->leader = 0;
	memset(node->clients, 0, sizeof(node->clients));
}

static void
elect(px_node n)
{
	world.leader = world.nodes[n].leader = n;
	world.nodes[n].ballot = ++world.ballot;
}

static void
tick(px_node n)
{
	Node *node = &world.nodes[n];
	px_config config = {0};
	px_lock_view view = {.timeout_us = TIMEOUT_US, .heartbeat_us = HEARTBEAT_US, .config = &config};

	if (world.now < node->tick_at)
		return;
	if (connected(n, world.leader) && one_in(2))
		node->leader = world.leader;
	view.leader = node->leader;
	view.ballot = node->ballot;
	view.draining = world.draining;
	view.keeps_keyed = true;
	EACH_NODE(other)
	{
		config.members[config.n_members++] = (px_member){other, true};
		if (connected(n, other))
			view.connected[view.n_connected++] = other;
	}
	world.forgotten |= view.leader == n && view.n_connected < world.n_nodes;
	node->tick_at = px_locks_tick(node->locks, &view);
	flush(n);
}

static void
fault(void)
{
	px_node n = some_node();

	switch (below(world.harsh ? 6 : 3))
	{
		case 0:
			elect(n);
			break;
		case 1:
		case 2:
			break_connection(n, some_node());
			break;
		case 3:
			disconnect(n);
			start(n);
			world.forgotten = true;
			if (n == world.leader)
				elect(some_node());
			break;
		default:
			world.nodes[n].cut = !world.nodes[n].cut;
			disconnect(n);
			break;
	}
}

/* ---- transactions ---- */

static uint32_t
owner_of(px_node n, const Client *c)
{
	return (uint32_t) (c - world.nodes[n].clients) + 1;
}

static void
release(px_node n, Client *c, uint64_t from_id, px_slot committed)
{
	px_locks_release(world.nodes[n].locks, owner_of(n, c), from_id, committed);
	flush(n);
}

static void
give_back_ahead(px_node n, const Client *c, bool all)
{
	px_locks_give_back_ahead(world.nodes[n].locks, owner_of(n, c), all);
	flush(n);
}

static void
keep_ahead(px_node n, const Client *c)
{
	px_lock lock = {
		.key = TABLE_KEY, .owner = owner_of(n, c), .modes = c->modes, .scope = PX_LOCK_INTENT};

	/* Always before the first lock, which may have to recall a table. */
	if (!world.ahead || c->flags != 0 || (c->n_held + c->n_awaited > 0 && !one_in(4)))
		return;
	if (one_in(4))
		give_back_ahead(n, c, !world.tables_ahead);
	for (int i = 2 + below(ROWS); i > 0; i--)
	{
		px_locks_keep_ahead(world.nodes[n].locks, &lock);
		flush(n);
		lock.key = 1 + (uint64_t) below(ROWS);
		lock.scope = PX_LOCK_ROW;
		if (world.tables_ahead && one_in(2))
		{
			lock.key = TABLE_KEY;
			lock.scope = PX_LOCK_IMPLICIT;
		}
	}
}

static void
note_commit(const px_lock *lock, px_slot committed)
{
	for (int mode = 0; lock->scope == PX_LOCK_ROW && mode < MODES; mode++)
	{
		if (lock->modes == 1 << mode && committed > world.committed_under[lock->key - 1][mode])
			world.committed_under[lock->key - 1][mode] = committed;
	}
}

static void
finish(px_node n, Client *c, px_slot committed)
{
	for (int i = 0; i < c->n_held; i++)
		note_commit(&c->held[i], committed);
	for (int row = 0; row < ROWS; row++)
		note_commit(&c->listed[row], committed);
	release(n, c, 0, committed);
	give_back_ahead(n, c, true);
	memset(c, 0, sizeof(*c));
}

static bool exclude(const px_lock *a, const px_lock *b);

static bool
has_escalated(const Client *c)
{
	return c->n_held > 0 && c->held[0].scope == PX_LOCK_IMPLICIT;
}

static void
note_contest(Client *c, const px_lock *lock)
{
	c->contested &= c->n_awaited > 0;
	EACH_NODE(n)
	{
		for (int k = 0; k < CLIENTS; k++)
		{
			Client *other = &world.nodes[n].clients[k];

			for (int i = 0; other != c && i < other->n_held + other->n_awaited; i++)
			{
				c->contested |= exclude(&other->held[i], lock);
				other->contested |= i >= other->n_held && exclude(lock, &other->held[i]);
			}
			for (int row = 0; other != c && row < ROWS; row++)
				c->contested |= exclude(&other->listed[row], lock);
		}
	}
}

static void list_row(px_node n, Client *c, const px_lock *lock);

static void
request(px_node n, Client *c, uint64_t key, px_lock_scope scope, uint8_t modes)
{
	px_lock *lock = &c->held[c->n_held + c->n_awaited];
	int nowait = c->n_awaited > 0 ? lock[-1].flags & PX_LOCK_NOWAIT
				 : one_in(8)      ? PX_LOCK_NOWAIT
								  : 0;

	*lock = (px_lock){.key = key,
					  .owner = owner_of(n, c),
					  .node = n,
					  .modes = modes,
					  .scope = (uint8_t) scope,
					  .flags = c->flags | (c->n_held < 2 ? PX_LOCK_RESERVED : 0) | nowait};
	note_contest(c, lock);
	if (has_escalated(c) && !px_locks_is_marked(world.nodes[n].locks, key))
	{
		seen[SEEN_UNMARKED]++;
		list_row(n, c, lock);
		return;
	}
	lock->id = px_locks_request(world.nodes[n].locks, lock);
	flush(n);
	c->phase = WAITING;
	c->n_awaited++;
	if (lock->id == 0)
	{
		seen[SEEN_FULL]++;
		finish(n, c, 0);
	}
	else
	{
		px_lock_table *table = px_locks_table(world.nodes[n].locks);
		const px_lock *added = px_lock_at(table, px_lock_next_of_owner(table, n, lock->owner, 0));

		if ((added->flags & PX_LOCK_PRIVATE) != 0 && c->flags == PX_LOCK_KEYED)
			seen[SEEN_KEYED_PRIVATE]++;
		else if ((added->flags & PX_LOCK_PRIVATE) != 0)
			seen[px_lock_keep_find(table, added, PX_LOCK_GRANTED) != 0 ? SEEN_PRIVATE
																	   : SEEN_AHEAD_USED]++;
		else if (added->state == PX_LOCK_GRANTED && px_locks_manager(world.nodes[n].locks) != n)
			seen[SEEN_SELF_GRANTED]++;
	}
}

/* Returns false if no row is left. */
static bool
request_row(px_node n, Client *c)
{
	uint8_t mode;

	c->next_row += 1 + below(3);
	if (c->next_row > ROWS)
		return false;
	do
		mode = (uint8_t) (1 << below(MODES));
	while ((mode & c->modes) == 0);
	keep_ahead(n, c);
	request(n, c, (uint64_t) c->next_row, PX_LOCK_ROW, mode);
	return true;
}

static void
begin(px_node n, Client *c)
{
	static const uint8_t usual[] = {PX_LOCK_KEY_SHARE, PX_LOCK_DRAWN, PX_LOCK_NO_KEY_UPDATE,
									PX_LOCK_KEY_SHARE | PX_LOCK_NO_KEY_UPDATE};
	bool unusual = one_in(world.rarity);
	bool in_spell = world.spells && world.now % SPELL_US > SPELL_US / 6;
	px_lock_scope scope = PX_LOCK_INTENT;

	c->flags = one_in(5) || in_spell ? PX_LOCK_KEYED : 0;
	c->modes =
		unusual ? (uint8_t) (1 + below(PX_LOCK_ALL_MODES)) : usual[world.habit % sizeof(usual)];
	if (c->flags == 0 && one_in(unusual ? 5 : 20))
		scope = unusual && one_in(4) ? PX_LOCK_TABLE : PX_LOCK_IMPLICIT;
	if (scope == PX_LOCK_TABLE)
		c->modes = PX_LOCK_UPDATE;
	keep_ahead(n, c);
	request(n, c, TABLE_KEY, scope, c->modes);
	if (scope == PX_LOCK_INTENT && c->phase == WAITING && one_in(2))
		(void) request_row(n, c);
}

/* PostgreSQL's own row lock: does another transaction of the node change the row? */
static bool
locked_locally(px_node n, const Client *c, int row)
{
	for (int i = 0; i < CLIENTS; i++)
	{
		if (&world.nodes[n].clients[i] != c && world.nodes[n].clients[i].increments[row])
			return true;
	}
	return false;
}

/* The rules are stated independently of the core. */
static bool
modes_conflict(uint8_t a, uint8_t b)
{
	static const uint8_t conflicts[MODES] = {0x8, 0xc, 0xe, 0xf, 0x30, 0x10};

	for (int mode = 0; mode < MODES; mode++)
	{
		if ((a & 1 << mode) != 0 && (conflicts[mode] & b) != 0)
			return true;
	}
	return false;
}

static bool
exclude(const px_lock *a, const px_lock *b)
{
	int keyed = !!(a->flags & PX_LOCK_KEYED) + !!(b->flags & PX_LOCK_KEYED);
	bool intent = a->scope == PX_LOCK_INTENT || b->scope == PX_LOCK_INTENT;

	return a->key == b->key && modes_conflict(a->modes, b->modes) &&
		   (!intent || a->scope == PX_LOCK_TABLE || b->scope == PX_LOCK_TABLE) &&
		   (keyed == 1 || (keyed == 0 && a->node != b->node));
}

/* A keyed operation uses its row only at its slot. */
static void
check_grant(const Client *c, const px_lock *lock)
{
	bool is_used = lock->scope == PX_LOCK_ROW && c->flags != PX_LOCK_KEYED;

	for (int mode = 0; is_used && mode < MODES && !world.forgotten; mode++)
	{
		if (modes_conflict((uint8_t) (1 << mode), lock->modes) &&
			world.nodes[lock->node].applied < world.committed_under[lock->key - 1][mode])
			wrong("a row is used before the commit of its last holder is applied");
	}
	EACH_NODE(n)
	{
		for (const Client *other = world.nodes[n].clients; other < world.nodes[n].clients + CLIENTS;
			 other++)
		{
			for (int i = 0; other != c && i < other->n_held && !world.forgotten; i++)
			{
				if (exclude(lock, &other->held[i]))
					wrong("two transactions hold conflicting locks");
			}
			for (int row = 0; other != c && row < ROWS && !world.forgotten; row++)
			{
				if (exclude(lock, &other->listed[row]))
					wrong("a row is granted that another transaction has listed");
			}
		}
	}
}

static void
change_row(px_node n, Client *c, int row)
{
	c->increments[row] = true;
	c->read[row] = counters[world.nodes[n].applied][row];
	if (c->base == 0)
		c->base = world.nodes[n].applied;
}

static void
list_row(px_node n, Client *c, const px_lock *lock)
{
	int row = (int) lock->key - 1;

	check_grant(c, lock);
	c->listed[row] = *lock;
	if ((lock->modes & WRITES) != 0 && !locked_locally(n, c, row))
		change_row(n, c, row);
}

static void
answer_inquiry(px_node n)
{
	px_lock_message inquiry;
	bool held;

	if (!px_locks_next_inquiry(world.nodes[n].locks, &inquiry))
		return;
	held = (world.nodes[n].clients[inquiry.lock.owner - 1].listed[inquiry.lock.key - 1].modes &
			inquiry.lock.modes) != 0;
	seen[held ? SEEN_LISTED : SEEN_NOT_LISTED]++;
	px_locks_answer_inquiry(world.nodes[n].locks, inquiry, held);
	flush(n);
}

static void
await(px_node n, Client *c)
{
	px_lock *lock = &c->held[c->n_held];
	px_slot slot;
	px_lock_state state = px_locks_state(world.nodes[n].locks, lock->owner, lock->id, &slot);
	bool writes = (lock->modes & WRITES) != 0 && (c->flags & PX_LOCK_KEYED) == 0;

	seen[SEEN_WAIT] += state == PX_LOCK_WAITING;
	seen[SEEN_BUSY] += state == PX_LOCK_BUSY;
	if (state == PX_LOCK_BUSY && !c->contested && !world.forgotten)
		wrong("a request is refused for a lock that had been released");
	if (state > PX_LOCK_GRANTED || (!world.ending && one_in(300)))
	{
		release(n, c, lock->id, 0); /* as at a savepoint */
		c->n_awaited = 0;
		c->phase = c->n_held == 0 ? IDLE : REQUESTING;
		c->next_row *= c->n_held > 0;
		if (c->phase == IDLE)
			give_back_ahead(n, c, true);
		return;
	}
	if (state == PX_LOCK_WAITING &&
		px_locks_state(world.nodes[n].locks, lock->owner, 0, &slot) > PX_LOCK_GRANTED)
		finish(n, c, 0); /* it has lost an earlier lock */
	if (state == PX_LOCK_WAITING || world.nodes[n].applied < slot)
		return;
	if (has_escalated(c))
	{
		seen[SEEN_BRIEF_LOCK]++;
		list_row(n, c, lock);
		release(n, c, lock->id, 0);
		c->n_awaited = 0;
		c->phase = REQUESTING;
		return;
	}
	if (lock->scope == PX_LOCK_ROW && writes && locked_locally(n, c, (int) lock->key - 1))
		return;
	check_grant(c, lock);
	c->n_held++;
	c->phase = --c->n_awaited > 0 ? WAITING : REQUESTING;
	if (lock->scope == PX_LOCK_ROW && writes)
		change_row(n, c, (int) lock->key - 1);
	if (lock->scope == PX_LOCK_TABLE)
	{
		int row = below(ROWS);

		seen[SEEN_TABLE_LOCK]++;
		if (!locked_locally(n, c, row))
			change_row(n, c, row);
		c->phase = COMMITTING;
	}
}

/* A keyed operation reads at its slot, so it cannot lose.  It can make a transaction lose. */
static void
read_at_slot(Client *c)
{
	for (const px_lock *lock = c->held; lock < c->held + c->n_held; lock++)
	{
		if (lock->scope != PX_LOCK_ROW || (lock->modes & WRITES) == 0)
			continue;
		c->increments[lock->key - 1] = true;
		c->read[lock->key - 1] = counters[world.last][lock->key - 1];
	}
}

/* Each row is judged from the slot at which it was read, which the learner enforces on a server. */
static void
commit(px_node n, Client *c)
{
	uint64_t keys[ROWS];
	size_t n_keys = 0;
	px_slot slot = world.last + 1;
	px_slot base = c->flags == PX_LOCK_KEYED ? world.last : world.nodes[n].applied;
	px_certificate verdict;
	uint64_t met;

	if (c->flags == PX_LOCK_KEYED)
		read_at_slot(c);
	for (int row = 0; row < ROWS; row++)
	{
		if (!c->increments[row])
			continue;
		keys[n_keys++] = (uint64_t) row + 1;
		if (c->read[row] != counters[base][row])
			base = c->base;
	}
	if (n_keys == 0 || slot > MOST_SLOTS)
	{
		finish(n, c, 0);
		return;
	}
	memcpy(counters[slot], counters[world.last], sizeof(counters[0]));
	world.last = slot;
	px_window_slot(window, &world.span, slot);
	verdict = px_window_judge(window, &world.span, slot, &(px_depends){base, true, {keys, n_keys}},
							  1, &met);
	if (verdict != PX_CERTIFIED)
	{
		seen[SEEN_LOST_SET] += verdict == PX_LOST;
		if (verdict == PX_LOST && !world.forgotten)
			wrong("a transaction that holds its locks has lost");
		finish(n, c, 0);
		return;
	}
	(void) px_window_record(window, &world.span, slot, (px_keys){keys, n_keys});
	for (int row = 0; row < ROWS; row++)
	{
		if (c->increments[row] && c->read[row] != counters[slot][row]++)
			wrong("an increment is lost");
	}
	c->slot = slot;
	c->phase = APPLYING;
}

static void
run_client(px_node n, Client *c)
{
	switch (c->phase)
	{
		case IDLE:
			if (!world.ending && (world.only == 0 || n == world.only))
				begin(n, c);
			break;
		case REQUESTING:
			if (!request_row(n, c))
				c->phase = COMMITTING;
			break;
		case WAITING:
			await(n, c);
			break;
		case COMMITTING:
			if (world.tables_ahead && one_in(2))
			{
				px_locks_ending(world.nodes[n].locks, owner_of(n, c), !one_in(4));
				flush(n);
			}
			else if (connected(n, world.leader))
				commit(n, c);
			break;
		case APPLYING:
			if (world.nodes[n].applied >= c->slot)
				finish(n, c, c->slot);
			break;
	}
}

static bool
is_held_elsewhere(const px_lock *lock)
{
	EACH_NODE(n)
	{
		for (const Client *c = world.nodes[n].clients; c < world.nodes[n].clients + CLIENTS; c++)
		{
			for (int i = 0; i < c->n_held; i++)
			{
				if (exclude(lock, &c->held[i]))
					return true;
			}
		}
	}
	return false;
}

/* A private lock under a kept table is unknown to the manager, so only the intent lock protects a row that is kept ahead. */
static void
check_ahead(px_node n)
{
	px_lock_table *table = px_locks_table(world.nodes[n].locks);

	for (px_lock_ref ref = 0;
		 world.ahead && !world.forgotten && (ref = px_lock_next(table, ref)) != 0;)
	{
		const px_lock *lock = px_lock_at(table, ref);

		if (px_lock_is_ahead(lock) && lock->node == n && lock->state == PX_LOCK_GRANTED &&
			lock->scope == PX_LOCK_ROW && is_held_elsewhere(lock))
			wrong("a row is kept ahead that another node holds");
	}
}

static void
step(void)
{
	px_node n = some_node();
	Node *node = &world.nodes[n];

	world.now += STEP_US;
	px_locks_observe(node->locks, node->applied, 0, world.now);
	tick(n);
	if (node->applied < world.last && connected(n, world.leader) && one_in(node->lag))
		node->applied += 1 + (px_slot) below((int) (world.last - node->applied));
	EACH_NODE(from)
	{
		if (one_in(2))
			deliver(from, n, below(2));
	}
	if (one_in(2))
		answer_inquiry(n);
	run_client(n, &node->clients[below(CLIENTS)]);
	check_ahead(n);
	if (px_locks_table(node->locks)->used > world.capacity)
		wrong("a table exceeds its capacity");
}

static bool
is_quiet(void)
{
	EACH_NODE(n)
	{
		for (int i = 0; i < CLIENTS; i++)
		{
			if (world.nodes[n].clients[i].phase != IDLE)
				return false;
		}
		if (px_locks_table(world.nodes[n].locks)->used != 0)
			return false;
	}
	return true;
}

static bool
keeps_locks(void)
{
	EACH_NODE(n)
	{
		if (px_locks_table(world.nodes[n].locks)->n_kept != 0)
			return true;
	}
	return false;
}

/* Waiting for their expiry takes ten times as long as the rest of a run, so it is seldom done. */
static const char *
end_kept_locks(void)
{
	px_usec deadline = world.now + 2 * (px_usec) TIMEOUT_US;

	world.draining = !one_in(40);
	deadline += world.draining ? 0 : PX_KEEP_US;
	seen[SEEN_EXPIRY] += !world.draining && keeps_locks();
	while (keeps_locks() && world.now < deadline)
		step();
	return keeps_locks() ? "a lock is kept for ever" : world.wrong;
}

static const char *
run(uint64_t seed)
{
	int calm;

	memset(&world, 0, sizeof(world));
	world.random = seed;
	world.now = 10 * (px_usec) TIMEOUT_US;
	world.n_nodes = (px_node) (1 + below(NODES));
	world.harsh = one_in(2);
	world.capacity = world.harsh && one_in(4) ? 8 : 256;
	world.only = one_in(4) ? some_node() : 0;
	world.habit = (unsigned) below(4);
	world.rarity = one_in(2) ? 1 : 16;
	world.tables_ahead = seed % 6 == 1 || seed % 12 == 2;
	world.ahead = seed % 3 == 0 || world.tables_ahead;
	world.spells = seed % 4 == 1;
	world.last = 1;
	calm = 50 + below(one_in(2) ? 1000 : 5000);
	window = px_window_init(window, px_window_bytes(WINDOW_KEYS), PX_WINDOW_SLOTS, WINDOW_KEYS);
	world.forgotten = world.capacity == 8;
	EACH_NODE(n)
	{
		start(n);
		world.nodes[n].applied = 1;
		world.nodes[n].lag = one_in(3) ? 100 : 3;
	}
	EACH_NODE(n)
	disconnect(n);
	elect(some_node());
	for (int i = 0; i < CHAOS_STEPS; i++)
	{
		if (one_in(calm))
			fault();
		step();
	}

	EACH_NODE(n)
	{
		world.nodes[n].cut = false;
		world.nodes[n].lag = 3;
	}
	for (int i = 0;
		 world.only != 0 && px_locks_manager(world.nodes[world.only].locks) != world.only; i++)
	{
		step();
		seen[SEEN_MOVE] += i == 0;
		if (i == END_STEPS)
			return "the manager does not move to the only node with clients";
	}
	world.ending = true;
	for (int i = 0; !is_quiet(); i++)
	{
		step();
		if (i == END_STEPS)
			return "a waiter or a lock is forgotten";
	}
	return end_kept_locks();
}

int
main(int argc, char **argv)
{
	bool stop = argc > 1 && strcmp(argv[1], "--stop") == 0;
	int a = stop ? 2 : 1;
	uint64_t first;
	uint64_t last;
	int passed = 0;
	int failed = 0;

	if (a >= argc)
	{
		fprintf(stderr, "usage: locks [--stop] FIRST [LAST]\n");
		return 2;
	}
	first = strtoull(argv[a], NULL, 10);
	last = a + 1 < argc ? strtoull(argv[a + 1], NULL, 10) : first;
	window = malloc(px_window_bytes(WINDOW_KEYS));
	for (int n = 1; n <= NODES; n++)
		memory[n] = malloc(px_locks_bytes(256));
	for (uint64_t seed = first; seed <= last && !(stop && failed > 0); seed++)
	{
		const char *what = run(seed);

		passed += what == NULL;
		failed += what != NULL;
		if (what != NULL)
			printf("seed %" PRIu64 ": %s\n", seed, what);
	}

	/* A set of this size reaches every situation. */
	for (int i = 0; i < N_SITUATIONS && passed >= 1000; i++)
	{
		if (seen[i] == 0)
			printf("never seen: %s\n", situations[i]);
		failed += seen[i] == 0;
	}
	printf("%d passed, %d failed\n", passed, failed);
	return failed != 0;
}
