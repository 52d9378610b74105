/*
 * parts.h
 *	  The parts of write sets that are too large for one command: kept (replicated/parts.c), and
 *	  sent (session/send_parts.c).
 */
#ifndef PAXOS_REPLICATED_PARTS_H
#define PAXOS_REPLICATED_PARTS_H

#include "utils/relcache.h"

#include "command/command.h"
#include "core/px_part.h"
#include "replicated/watermark.h"

/* ---- learner ---- */

/* A transaction begins: what the table says is in memory. */
extern void paxos_part_begin(void);

/* The same outside of a transaction. */
extern void paxos_part_load(void);

/* After an error, or when the state was replaced: read it anew. */
extern void paxos_part_reset(void);

/*
 * At its slot: keep the part that these bytes, a decoded command's, are of; or do with its set what
 * it says.  They begin at 'offset' in the slot's value.
 */
extern px_part_fate paxos_part_store(const PaxosReplicated *r, px_node origin,
									 const PaxosSetPart *part, int version, px_bytes bytes,
									 uint32 offset);

/* Are all parts there? */
extern bool paxos_part_complete(const PaxosReplicated *r, px_node origin, uint64 set,
								uint32 n_parts);

/*
 * The part with this number, decoded in the current context; false if it has none of
 * what is wanted, and the body is then empty.  Also for a session in its turn.
 */
extern bool paxos_part_read(const PaxosReplicated *r, px_node origin, uint64 set, uint32 number,
							bool keys, PaxosWriteSet *body);

/* The copy of the set that paxos_part_announce() has sent as the part with this number, and the version of its format. */
extern PaxosWriteSet paxos_part_read_announcement(const PaxosReplicated *r, px_node origin,
												  uint64 set, uint32 number, int *version);

/* The set has been decided, in this transaction; and in a session's, which has called
 * paxos_part_finish_here(). */
extern void paxos_part_finish(const PaxosReplicated *r, px_node origin, uint64 set);
extern void paxos_part_finished(const PaxosReplicated *r, px_node origin, uint64 set);

/*
 * The set is prepared.  From now on its parts are read under this origin, which is no node, and stay until the second call.
 */
#define PAXOS_NO_ORIGIN 0

extern void paxos_part_keep_for_good(const PaxosReplicated *r, px_node origin, uint64 set);
extern void paxos_part_delete_kept(uint64 set);

/* Delete some of what no set needs any more, in a transaction of its own.  True: there is
 * more. */
extern bool paxos_part_sweep(const PaxosReplicated *r);

/* Which set, if any, holds a table (replicated/held.c); is a set of this origin that changes it lost by
 * that; does any hold one, perhaps; and which tables are held:
 * returns how many, of which there may be no room for some. */
typedef struct PaxosHolder
{
	px_node origin;
	uint64 set;
} PaxosHolder;

extern bool paxos_part_holder(const PaxosReplicated *r, int64 table_id, PaxosHolder *holder);
extern bool paxos_part_loses(const PaxosReplicated *r, px_node origin, int64 table_id);
extern bool paxos_part_any_held(void);
extern int paxos_part_held(const PaxosReplicated *r, int64 *table_ids, int room);

/* The sets of this node that are alive, one after the other; '*at' is 0 before the first. */
typedef struct PaxosOwnSet
{
	uint64 set;
	bool holds;
} PaxosOwnSet;

extern bool paxos_part_next_own(const PaxosReplicated *r, int *at, PaxosOwnSet *own);

/* ---- session or parallel apply worker ---- */

/* In its turn: 'parts' is paxos.set_part, locked before. */
extern void paxos_part_finish_here(Relation parts, const PaxosReplicated *r, px_node origin,
								   uint64 set);

#endif /* PAXOS_REPLICATED_PARTS_H */
