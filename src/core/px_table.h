/*
 * px_table.h
 *	  What a table is known by: its number in the log, and the keys that stand for it as a
 *	  whole in the window (px_table.c; protocol.md § 6.1).
 */
#ifndef PX_TABLE_H
#define PX_TABLE_H

#include "px_base.h"

/* ---- numbers ---- */

/*
 * What a definition makes or changes is numbered by the slot and the place in it, so that the
 * number is the same on every node.  In a transaction that has no slot yet this one stands for it.
 * No log comes so far, and a number made of it is still positive.
 */
#define PX_OPEN_SLOT ((px_slot) 1 << 46)

extern int64_t px_number(px_slot slot, uint32_t place);

/* Was it given in a transaction that has not been decided?  And at which place. */
extern bool px_number_is_open(int64_t number);
extern int px_number_place(int64_t number);

/* The transaction has this slot: one that is open gets it, any other stays as it is. */
extern int64_t px_number_at(int64_t number, px_slot slot);

/* ---- keys ---- */

/* What a write set says of a table, as far as the window is concerned. */
#define PX_TABLE_LOCKED 0x01    /* rows of it are locked */
#define PX_TABLE_CHANGED 0x02   /* rows of it are changed */
#define PX_TABLE_SHARE 0x08     /* LOCK TABLE: nobody else changes a row */
#define PX_TABLE_EXCLUSIVE 0x10 /* LOCK TABLE: nobody else changes or locks one */
#define PX_TABLE_MANY 0x20      /* more rows than the window takes: it counts as a whole */
#define PX_TABLE_TRUNCATED 0x80 /* all its rows go */

/* 'any' changes with every row of it; 'whole' with what concerns all rows at once. */
extern uint64_t px_key_any(int64_t table);
extern uint64_t px_key_whole(int64_t table);

/* Changes with every definition, whatever it is about. */
extern uint64_t px_key_definitions(void);

/* Changes when the log says that this node has missed DDL (protocol.md § 9.4). */
extern uint64_t px_key_missed(px_node node);

/* Three more for each key, of a row or a table: it goes; it is locked FOR SHARE, FOR KEY SHARE. */
extern uint64_t px_key_gone(uint64_t key);
extern uint64_t px_key_shared(uint64_t key);
extern uint64_t px_key_kept(uint64_t key);

/*
 * The keys that a set changes, or depends on, by what it says of a table; and those of a definition
 * of the table.  Put at 'keys'; the end of them is returned.
 */
#define PX_MOST_TABLE_KEYS 4

extern uint64_t *px_table_changes(int64_t table, uint32_t says, uint64_t *keys);
extern uint64_t *px_table_depends(int64_t table, uint32_t says, uint64_t *keys);
extern uint64_t *px_definition_changes(int64_t table, uint64_t *keys);
extern uint64_t *px_definition_depends(int64_t table, uint64_t *keys);

#endif /* PX_TABLE_H */
