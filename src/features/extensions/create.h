/*
 * create.h
 *	  CREATE EXTENSION in a replicated database (extensions/create.c).
 */
#ifndef PAXOS_EXTENSIONS_CREATE_H
#define PAXOS_EXTENSIONS_CREATE_H

#include "base/utility.h"

/* Is it a CREATE EXTENSION that goes through the log, in this database and session? */
extern bool paxos_extension_creation_is_replicated(const Node *stmt);

/* Executes such a statement.  False for any other. */
extern bool paxos_extension_create(PaxosUtility *u);

/* 55000 unless every member that responds has the files of this version. */
extern void paxos_extension_ask_for_files(const char *name, const char *version);

/* In a trial: executes the statement as it was typed, with its script. */
extern void paxos_extension_try(const PaxosUtility *u);

/* Executes a CREATE EXTENSION that is not replicated. */
extern void paxos_extension_create_here(PaxosUtility *u);

#endif /* PAXOS_EXTENSIONS_CREATE_H */
