/*
 * number.h
 *	  Numbers of tables and objects whose slot is not known yet (tables/number.c).
 */
#ifndef PAXOS_TABLES_NUMBER_H
#define PAXOS_TABLES_NUMBER_H

#include "access/htup.h"
#include "utils/relcache.h"

#include "command/command.h"

#define PAXOS_OPEN_SLOT PX_OPEN_SLOT

/* Was it given in a transaction that has not been decided?  And at which place. */
extern bool paxos_number_is_open(int64 number);
extern int paxos_number_place(int64 number);

/* Write a row of paxos.tables or paxos.object, whose primary key is 'number', without waiting for other transactions' open numbers. */
extern void paxos_number_insert(Relation rel, int64 number, HeapTuple row);
extern void paxos_number_update(Relation rel, int64 number, ItemPointer old, HeapTuple row);

/* At the slot: in all of a set. */
extern void paxos_number_set(PaxosWriteSet *set, px_slot slot);

/* The same in the transaction's own rows of paxos.tables and paxos.object, in its turn. */
extern void paxos_number_catalogs(px_slot slot);

#endif /* PAXOS_TABLES_NUMBER_H */
