/*
 * drawn.h
 *	  Numbers that no other node draws (sequences/drawn.c).
 */
#ifndef PAXOS_SEQUENCES_DRAWN_H
#define PAXOS_SEQUENCES_DRAWN_H

#include "access/attnum.h"
#include "utils/relcache.h"

/* Does the column draw from a sequence that gives this number to this node alone?  The table is locked. */
extern bool paxos_number_is_drawn(Relation rel, AttrNumber attnum, int64 number);

#endif /* PAXOS_SEQUENCES_DRAWN_H */
