/*
 * px_lock_table.h
 *	  Row locks that are held or awaited, and the rules by which they are granted (protocol.md § 6.4).
 *
 * Sessions of one node are left to PostgreSQL's own row locks, so here a lock blocks other nodes only.  The
 * exception is a keyed operation, which takes no lock in PostgreSQL.
 */
#ifndef PX_LOCK_TABLE_H
#define PX_LOCK_TABLE_H

#include "px_base.h"

/* Modes are bits.  The first four are PostgreSQL's.  All of these numbers are part of the protocol. */
#define PX_LOCK_KEY_SHARE 0x01
#define PX_LOCK_SHARE 0x02
#define PX_LOCK_NO_KEY_UPDATE 0x04
#define PX_LOCK_UPDATE 0x08
#define PX_LOCK_UNIQUE 0x10 /* adds a value to a unique index, or removes it */
#define PX_LOCK_DRAWN 0x20  /* the same for a number that no other node draws */
#define PX_LOCK_ALL_MODES 0x3f

typedef enum px_lock_scope
{
	PX_LOCK_ROW,     /* the key stands for a row, or for a value of a unique index */
	PX_LOCK_INTENT,  /* it stands for a table, some of whose rows are locked in these modes */
	PX_LOCK_TABLE,   /* and all of whose rows are */
	PX_LOCK_IMPLICIT /* and in which the owner's node knows the locked rows: lock escalation */
} px_lock_scope;

#define PX_LOCK_NOWAIT 0x01
#define PX_LOCK_KEYED 0x02 /* for a keyed operation.  The log orders those among themselves */
#define PX_LOCK_BRIEF 0x04 /* it is released as soon as it is granted */
#define PX_LOCK_RESERVED \
	0x08 /* one of the first few of its transaction, for which room is reserved */
#define PX_LOCK_KEEP_ROW 0x10   /* the manager's advice, in its answer (px_lock_keep.c) */
#define PX_LOCK_KEEP_TABLE 0x20 /* likewise */
#define PX_LOCK_PRIVATE 0x40    /* granted under a kept lock, and unknown to the manager */
#define PX_LOCK_RECALLED 0x80   /* the manager has asked for this kept lock back */
#define PX_LOCK_ENDING 0x80     /* of any other lock: px_locks_ending() */

/* Owners from this number on are no processes.  Each has one lock that its node keeps. */
#define PX_LOCK_KEEPER UINT32_C(0x80000000)

/* This one has all the locks that the node keeps *ahead* of a transaction. */
#define PX_LOCK_AHEAD_OF(owner) (~(uint32_t) (owner))

/* Kept locks have room of their own. */
#define PX_LOCK_KEPT_ROOM(capacity) ((capacity) / 4)

typedef enum px_lock_state
{
	PX_LOCK_WAITING,
	PX_LOCK_GRANTED,
	PX_LOCK_BUSY, /* refused, because it must not or cannot wait */
	PX_LOCK_FULL  /* refused for lack of memory */
} px_lock_state;

typedef struct px_lock
{
	uint64_t key;
	uint64_t id;    /* rises with each request of its node */
	px_slot slot;   /* once granted: its node must have applied this before it uses the lock */
	int64_t table;  /* locks of different tables never conflict; its own key is px_key_any(table) */
	uint32_t owner; /* the process ID of its transaction */
	px_node node;
	uint8_t modes;
	uint8_t scope;
	uint8_t flags;
	uint8_t state;
	uint16_t
		credit; /* of a table that is kept ahead: inquiries that it may still cause; not sent */
} px_lock;

static inline bool
px_lock_is_kept(const px_lock *lock)
{
	return lock->owner >= PX_LOCK_KEEPER;
}

static inline bool
px_lock_is_ending(const px_lock *lock)
{
	return !px_lock_is_kept(lock) && (lock->flags & PX_LOCK_ENDING) != 0;
}

static inline bool
px_lock_is_ahead(const px_lock *lock)
{
	return lock->owner >= PX_LOCK_AHEAD_OF(PX_LOCK_KEEPER / 2 - 1);
}

/* Locks are named by their position, from 1 on.  0 is none. */
typedef uint32_t px_lock_ref;

typedef enum px_lock_inquiry_state
{
	PX_INQUIRY_NONE,
	PX_INQUIRY_OPEN, /* the request blocks later ones, as if it were granted */
	PX_INQUIRY_HELD  /* it waits until that implicit lock is released */
} px_lock_inquiry_state;

/* The manager asks, for one implicit lock after the other, whether it includes a requested row. */
typedef struct px_lock_inquiry
{
	uint64_t id; /* of the last implicit lock that was asked about */
	px_node node;
	uint8_t state;
} px_lock_inquiry;

typedef struct px_lock_entry
{
	px_lock lock;
	px_lock_inquiry inquiry;
	px_lock_ref next_of_key;   /* in the order of arrival; also the list of free entries */
	px_lock_ref next_of_owner; /* newest first */
} px_lock_entry;

#define PX_LOCK_BUCKET_BITS 13
#define PX_LOCK_BUCKETS (1 << PX_LOCK_BUCKET_BITS)
#define PX_LOCK_OWNER_BUCKETS 1024

/* It holds no pointers, and is followed by its entries. */
typedef struct px_lock_table
{
	uint32_t capacity;
	uint32_t n_kept;
	uint32_t used;       /* by transactions */
	uint32_t unreserved; /* those without PX_LOCK_RESERVED, and the locks that are kept ahead */
	px_lock_ref highest; /* entries above it have never been used */
	px_lock_ref free;
	uint64_t secret;     /* an odd random number, by which keys are hashed */
	uint32_t n_implicit; /* entries with PX_LOCK_IMPLICIT */
	px_slot floor;       /* every grant names at least this slot */
	px_lock_ref of_key[PX_LOCK_BUCKETS];
	px_lock_ref of_owner[PX_LOCK_OWNER_BUCKETS];
	px_slot released_at[PX_LOCK_BUCKETS]; /* the last commit that held a key of the bucket */
} px_lock_table;

extern size_t px_lock_table_bytes(uint32_t capacity);
extern void px_lock_table_init(px_lock_table *t, uint32_t capacity, uint64_t secret);
extern px_lock *px_lock_at(px_lock_table *t, px_lock_ref ref);
extern px_lock_inquiry *px_lock_inquiry_at(px_lock_table *t, px_lock_ref ref);

/*
 * Returns 0 if there is no room.  Unreserved row locks can fill half of the table.  Unreserved locks on tables, and
 * brief ones, can fill another sixteenth.
 */
extern px_lock_ref px_lock_add(px_lock_table *t, const px_lock *lock);

/* 'committed' is the slot by which its transaction has committed, or 0. */
extern void px_lock_remove(px_lock_table *t, px_lock_ref ref, px_slot committed);

/* The lock after 'ref' (0: the first) with this key, oldest first; or of this owner, newest first. */
extern px_lock_ref px_lock_next_of_key(px_lock_table *t, uint64_t key, px_lock_ref ref);
extern px_lock_ref px_lock_next_of_owner(px_lock_table *t, px_node node, uint32_t owner,
										 px_lock_ref ref);

/* The lock after 'ref' in no particular order.  The lock 'ref' may have been removed. */
extern px_lock_ref px_lock_next(px_lock_table *t, px_lock_ref ref);

/* The modes that conflict with any of these. */
extern unsigned px_lock_conflicting(unsigned modes);

/* Can 'b' not be granted while 'a' is held?  For an implicit lock and a row: if it includes the row. */
extern bool px_lock_blocks(const px_lock *a, const px_lock *b);

/* Is it granted, or does it count as granted during its inquiry? */
extern bool px_lock_is_taken(px_lock_table *t, px_lock_ref ref);

/* Is it a row whose transaction still waits for the intent lock? */
extern bool px_lock_awaits_intent(px_lock_table *t, px_lock_ref ref);

/* Do the rules allow a waiting lock, unless an implicit lock includes its row? */
extern bool px_lock_is_free(px_lock_table *t, px_lock_ref ref);

/* Begins or continues the inquiry of a free lock.  Returns the implicit lock to ask about, or 0 if none is left. */
extern px_lock_ref px_lock_inquire(px_lock_table *t, px_lock_ref ref);

/* Grants it, with the slot that this table knows of, or 'least' if that is later. */
extern void px_lock_grant(px_lock_table *t, px_lock *request, px_slot least);

/* The next lock after 'after' (0: the first) that a waiting one's transaction waits for. */
extern px_lock_ref px_lock_next_blocker(px_lock_table *t, px_lock_ref waiter, px_lock_ref after);

#endif /* PX_LOCK_TABLE_H */
