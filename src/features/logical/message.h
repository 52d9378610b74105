/*
 * message.h
 *	  pg_logical_emit_message() for the slots of all nodes (logical/message.c).
 */
#ifndef PAXOS_LOGICAL_MESSAGE_H
#define PAXOS_LOGICAL_MESSAGE_H

#include "nodes/primnodes.h"

/* The OIDs of its two forms.  Their macros have other names from PostgreSQL 17 on. */
#define PAXOS_EMIT_TEXT_MESSAGE 3577
#define PAXOS_EMIT_BYTEA_MESSAGE 3578

/* Makes a call of one of them a call of paxos.emit_message(). */
extern void paxos_message_replace(FuncExpr *call);

#endif /* PAXOS_LOGICAL_MESSAGE_H */
