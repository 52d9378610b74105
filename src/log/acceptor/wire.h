/*
 * wire.h
 *	  What the messages that travel as one argument have in common (acceptor/wire.c).
 */
#ifndef PAXOS_ACCEPTOR_WIRE_H
#define PAXOS_ACCEPTOR_WIRE_H

#include "lib/stringinfo.h"
#include "utils/uuid.h"

#include "core/px_base.h"

/* Who sends a message, as every function of peers is told (acceptor/caller.h). */
typedef struct PaxosSender
{
	pg_uuid_t cluster;
	int32 version;
	int32 node;
} PaxosSender;

extern void paxos_wire_put_sender(StringInfo buf, const PaxosSender *sender);
extern void paxos_wire_put_list(StringInfo buf, const px_bytes *list, int n);

/* These raise an error, with 'name' in it, for what is missing or out of range. */
extern void paxos_wire_get_sender(StringInfo buf, PaxosSender *sender);
extern uint64 paxos_wire_get_number(StringInfo buf, const char *name);

/* Returns how many there are; list[] has room for 'most', and points into buf. */
extern uint16 paxos_wire_get_list(StringInfo buf, const char *name, uint16 most, uint32 most_bytes,
								  px_bytes *list);

#endif /* PAXOS_ACCEPTOR_WIRE_H */
