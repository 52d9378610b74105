/*
 * px_table.c
 *	  What a table is known by: its number in the log, and the keys that stand for it as a whole
 *	  in the window (protocol.md § 6.1).
 *
 * Owns: how a transaction that changes definitions, and one that changes rows of the same table on
 * another node, find each other in the window.  Not its business: the keys of rows (command/row_key.c),
 * and the verdict that is drawn from all of them (px_window.c).
 *
 * Whoever changes a row changes the table's key 'any', and depends on 'whole'; a definition changes
 * both, and depends on both.  So a set whose rows were written for the former definition is lost, and
 * so is a definition whose table has got other rows since it was carried out where it was issued.
 * Locks of tables are keys of their kind, as those of rows are:
 *
 *		held				looks for			notes
 *		rows locked			gone				kept
 *		rows changed		shared				any
 *		SHARE				any					shared
 *		EXCLUSIVE			any, shared, kept	any, shared, gone
 *
 * Each looks for 'whole' besides.  A definition looks for what EXCLUSIVE does.  What it refers to has
 * no key: one that all definitions change stands for everything of that kind.
 *
 * Keys and numbers are replicated constants: others are another protocol.
 */
#include "px_table.h"

#define PLACE_BITS 16
#define PLACE_MASK ((1 << PLACE_BITS) - 1)

/* ---- numbers ---- */

int64_t
px_number(px_slot slot, uint32_t place)
{
	return (int64_t) (slot << PLACE_BITS | place);
}

bool
px_number_is_open(int64_t number)
{
	return (px_slot) number >> PLACE_BITS == PX_OPEN_SLOT;
}

int
px_number_place(int64_t number)
{
	return (int) (number & PLACE_MASK);
}

int64_t
px_number_at(int64_t number, px_slot slot)
{
	return px_number_is_open(number) ? px_number(slot, (uint32_t) px_number_place(number)) : number;
}

/* ---- keys ---- */

/* 0 is no key. */
static uint64_t
finish(uint64_t h)
{
	return h == 0 ? 1 : h;
}

uint64_t
px_key_any(int64_t table)
{
	return finish(px_fold(px_fold(0, (uint64_t) table), UINT64_MAX));
}

uint64_t
px_key_whole(int64_t table)
{
	return finish(px_fold(px_fold(0, (uint64_t) table), UINT64_MAX - 1));
}

uint64_t
px_key_definitions(void)
{
	return px_key_whole(-1);
}

uint64_t
px_key_missed(px_node node)
{
	return px_key_whole(INT64_MIN + node);
}

uint64_t
px_key_gone(uint64_t key)
{
	return finish(px_fold(key, UINT64_MAX - 3));
}

uint64_t
px_key_shared(uint64_t key)
{
	return finish(px_fold(key, UINT64_MAX - 4));
}

uint64_t
px_key_kept(uint64_t key)
{
	return finish(px_fold(key, UINT64_MAX - 5));
}

uint64_t *
px_table_changes(int64_t table, uint32_t says, uint64_t *keys)
{
	uint64_t any = px_key_any(table);

	if ((says & (PX_TABLE_MANY | PX_TABLE_TRUNCATED)) != 0)
		*keys++ = px_key_whole(table);
	if ((says & (PX_TABLE_CHANGED | PX_TABLE_EXCLUSIVE)) != 0)
		*keys++ = any;
	if ((says & (PX_TABLE_SHARE | PX_TABLE_EXCLUSIVE)) != 0)
		*keys++ = px_key_shared(any);
	if ((says & PX_TABLE_EXCLUSIVE) != 0)
		*keys++ = px_key_gone(any);
	else if ((says & PX_TABLE_LOCKED) != 0)
		*keys++ = px_key_kept(any);
	return keys;
}

uint64_t *
px_table_depends(int64_t table, uint32_t says, uint64_t *keys)
{
	uint64_t any = px_key_any(table);

	*keys++ = px_key_whole(table);
	if ((says & (PX_TABLE_SHARE | PX_TABLE_EXCLUSIVE)) != 0)
		*keys++ = any;
	if ((says & (PX_TABLE_CHANGED | PX_TABLE_EXCLUSIVE)) != 0)
		*keys++ = px_key_shared(any);
	if ((says & PX_TABLE_EXCLUSIVE) != 0)
		*keys++ = px_key_kept(any);
	else if ((says & PX_TABLE_LOCKED) != 0)
		*keys++ = px_key_gone(any);
	return keys;
}

/* Its lock keeps every writer of the table away. */
uint64_t *
px_definition_changes(int64_t table, uint64_t *keys)
{
	*keys++ = px_key_whole(table);
	*keys++ = px_key_any(table);
	return keys;
}

uint64_t *
px_definition_depends(int64_t table, uint64_t *keys)
{
	return px_table_depends(table, PX_TABLE_EXCLUSIVE, keys);
}
