/*
 * form_node.h
 *	  Forming a cluster: what runs on each of its nodes.
 */
#ifndef PAXOS_ADMIN_FORM_NODE_H
#define PAXOS_ADMIN_FORM_NODE_H

#include "utils/array.h"
#include "utils/uuid.h"

#include "base/settings.h"

#define PAXOS_FORM_TIMEOUT_MS 10000

extern pg_uuid_t paxos_random_uuid(void);

/* This session holds the forming lock of this server, or an error. */
extern void paxos_require_forming_lock(void);

/* This server can be a node, and this is its database; or an error. */
extern void paxos_require_right_place(void);

/* Tables as CREATE EXTENSION left them, or an error: a node begins knowing
 * nothing.  Under the acceptor lock and the active snapshot. */
extern void paxos_require_new_node(void);

/* The elements of an array of text without nulls, and their number. */
extern int paxos_text_array(ArrayType *array, const char *what, char ***out);

/* Patience with a connection: once in a cluster's life. */
#define PAXOS_FORM_CONNECT_MS Max(paxos_connect_timeout_ms, 10000)

#endif /* PAXOS_ADMIN_FORM_NODE_H */
