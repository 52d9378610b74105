/*
 * index_builder.h
 *	  The backend that builds an index for CREATE INDEX CONCURRENTLY (ddl/index_builder.c).
 */
#ifndef PAXOS_DDL_INDEX_BUILDER_H
#define PAXOS_DDL_INDEX_BUILDER_H

#include "base/hook_call.h"

extern PaxosAccessHandler paxos_index_builder_access;

#endif /* PAXOS_DDL_INDEX_BUILDER_H */
