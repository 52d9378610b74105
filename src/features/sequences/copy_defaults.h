/*
 * copy_defaults.h
 *	  COPY FROM into a table whose defaults draw from ordered sequences (sequences/copy_defaults.c).
 */
#ifndef PAXOS_SEQUENCES_COPY_DEFAULTS_H
#define PAXOS_SEQUENCES_COPY_DEFAULTS_H

#include "nodes/parsenodes.h"
#include "tcop/cmdtag.h"
#include "utils/queryenvironment.h"

/* Executes such a statement.  Returns false for any other, and for one that PostgreSQL will reject. */
extern bool paxos_copy_with_sequences(const CopyStmt *stmt, const char *query_string,
									  QueryEnvironment *query_env, QueryCompletion *qc);

#endif /* PAXOS_SEQUENCES_COPY_DEFAULTS_H */
