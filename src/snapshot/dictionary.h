/*
 * dictionary.h
 *	  Text search dictionaries in a snapshot (snapshot/dictionary.c).
 */
#ifndef PAXOS_SNAPSHOT_DICTIONARY_H
#define PAXOS_SNAPSHOT_DICTIONARY_H

#include "nodes/parsenodes.h"

/* Execute CREATE TEXT SEARCH DICTIONARY without checking its options. */
extern void paxos_dictionary_load(const DefineStmt *stmt, const char *sql);

#endif /* PAXOS_SNAPSHOT_DICTIONARY_H */
