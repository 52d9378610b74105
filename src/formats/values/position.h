/*
 * position.h
 *	  paxos_position(): a value that is given at the slot.
 */
#ifndef PAXOS_VALUES_POSITION_H
#define PAXOS_VALUES_POSITION_H

#include "nodes/nodes.h"

/*
 * So many operations of one slot have different positions (px_number()).  The smallest has so many
 * bytes that no value of a slot has room for more (apply/command.c).  The places above are for the end
 * of the slot (feed/position.c).
 */
#define PAXOS_PLACES_OF_SLOT 49152

/* Is the function paxos_position()? */
extern bool paxos_is_position(Oid function);

/* Does the expression call it? */
extern bool paxos_has_position(Node *expr);

#endif /* PAXOS_VALUES_POSITION_H */
