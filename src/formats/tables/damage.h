/*
 * damage.h
 *	  Whether this node's consensus tables are known to give wrong results (tables/damage.c).
 */
#ifndef PAXOS_TABLES_DAMAGE_H
#define PAXOS_TABLES_DAMAGE_H

#include "core/px_base.h"

typedef enum PaxosDamage
{
	PAXOS_DAMAGED_ROWS = 1,   /* the alarm "divergence" */
	PAXOS_DAMAGED_INDEXES = 2 /* the alarm "library changed", if it names a table */
} PaxosDamage;

/* A combination of those, or 0.  Takes no lock. */
extern uint32 paxos_damage(void);

extern void paxos_damage_of_indexes(bool found);

/* These also raise and clear the alarm. */
extern void paxos_damage_diverged(px_slot slot, const char *detail);
extern void paxos_damage_agrees(void);

/* For a learner that starts: this node has diverged if it had before the server stopped. */
extern void paxos_damage_recall(px_slot applied);

extern Size paxos_damage_shmem_size(void);
extern void paxos_damage_shmem_init(void);

#endif /* PAXOS_TABLES_DAMAGE_H */
