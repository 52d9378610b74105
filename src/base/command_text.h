/*
 * command_text.h
 *	  Parsing the text of replicated DDL in a user's session (base/command_text.c).
 */
#ifndef PAXOS_BASE_COMMAND_TEXT_H
#define PAXOS_BASE_COMMAND_TEXT_H

#include "nodes/parsenodes.h"

/* Returns a list of RawStmt. */
extern List *paxos_parse_command_text(const char *sql);

/* The first DefElem of that name, or NULL. */
extern DefElem *paxos_find_option(const List *options, const char *name);

#endif /* PAXOS_BASE_COMMAND_TEXT_H */
