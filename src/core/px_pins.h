/*
 * px_pins.h
 *	  The keys that prepared write sets depend on, and which commands they stop (px_pins.c; protocol.md § 6.8).
 *
 * A prepared set is named by the slot that has prepared it.  Functions that return a slot return that of a set which
 * is in the way, or 0 if none is.
 */
#ifndef PX_PINS_H
#define PX_PINS_H

#include "px_window.h"

/* Replicated constants: another value is another protocol. */
#define PX_PINS_SETS 1024
#define PX_PINS_KEYS (96 * 1024)
#define PX_PINS_SET_KEYS 4096 /* a set with more pins its rows, or else its tables */

/* Row pins have room of their own, so that a large set leaves small ones theirs. */
#define PX_PINS_ROWS(max_keys) ((max_keys) / 3 * 5)

/* PostgreSQL's four row locks, in their order, and a read. */
#define PX_PINS_HOLDS 5

/* One block of memory without pointers, given by the caller. */
typedef struct px_pins px_pins;

typedef struct px_tables
{
	const int64_t *at;
	size_t n;
} px_tables;

/* What a set does when it commits, and what must stay as it is until then. */
typedef struct px_claim
{
	px_keys changes;  /* the keys that the window will note */
	px_keys locks;    /* those by whose change it would lose */
	px_keys reads;    /* the same for what it has only read */
	px_tables uses;   /* it changes or locks these tables, or their rows */
	px_tables scans;  /* it has read these, at any isolation level */
	px_tables alters; /* its DDL is about these */

	/* For px_pins_add() only.  Each stands for all that its hold changes, locks and reads (replicated/window.c). */
	px_keys rows[PX_PINS_HOLDS];
} px_claim;

extern size_t px_pins_bytes(uint32_t max_keys);
extern px_pins *px_pins_init(void *memory, size_t bytes, uint32_t max_sets, uint32_t max_keys);

/* ---- at a slot ---- */

/* A write set, a keyed operation, DDL, and a set that is to be prepared. */
extern px_slot px_pins_stop_set(const px_pins *p, const px_claim *claim);
extern px_slot px_pins_stop_keyed(const px_pins *p, px_keys changes);
extern px_slot px_pins_stop_ddl(const px_pins *p, px_keys changes, px_tables alters);
extern px_slot px_pins_stop_prepare(const px_pins *p, const px_claim *claim);

/* How many more row pins fit. */
extern uint32_t px_pins_room_for_rows(const px_pins *p);

/* What a set that is too large to pin its rows says of a table instead; PX_TABLE_... */
extern uint32_t px_pins_coarse(uint32_t says);

/* Returns the set's place, which is below max_sets; or -1 if there is no room. */
extern int px_pins_add(px_pins *p, px_slot slot, const px_claim *claim);
extern void px_pins_remove(px_pins *p, int place);

/* The place of that set, or -1; the set at a place, or 0; and how many there are. */
extern int px_pins_place(const px_pins *p, px_slot slot);
extern px_slot px_pins_slot(const px_pins *p, int place);
extern uint32_t px_pins_count(const px_pins *p);

/* ---- for sessions, which wait where PostgreSQL would ---- */

/* Who has locked one of these keys; who uses the table; and who uses it or has read it. */
extern px_slot px_pins_locker(const px_pins *p, px_keys keys);
extern px_slot px_pins_user(const px_pins *p, int64_t table);
extern px_slot px_pins_visitor(const px_pins *p, int64_t table);

#endif /* PX_PINS_H */
