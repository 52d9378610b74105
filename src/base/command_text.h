/*
 * command_text.h
 *	  Parsing the text of replicated DDL in a user's session (base/command_text.c).
 */
#ifndef PAXOS_BASE_COMMAND_TEXT_H
#define PAXOS_BASE_COMMAND_TEXT_H

#include "nodes/pg_list.h"

/* Returns a list of RawStmt. */
extern List *paxos_parse_command_text(const char *sql);

#endif /* PAXOS_BASE_COMMAND_TEXT_H */
