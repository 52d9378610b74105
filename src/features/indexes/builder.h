/*
 * builder.h
 *	  The backend that builds an index for CREATE INDEX CONCURRENTLY (indexes/builder.c).
 */
#ifndef PAXOS_INDEXES_BUILDER_H
#define PAXOS_INDEXES_BUILDER_H

#include "base/hook_call.h"

extern PaxosAccessHandler paxos_index_builder_access;

extern void paxos_index_builder_at_abort(void);

#endif /* PAXOS_INDEXES_BUILDER_H */
