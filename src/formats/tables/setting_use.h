/*
 * setting_use.h
 *	  The settings on which an immutable expression depends nevertheless (tables/setting_use.c).
 */
#ifndef PAXOS_TABLES_SETTING_USE_H
#define PAXOS_TABLES_SETTING_USE_H

#include "utils/relcache.h"

/* Sets of settings.  These only choose between notations of the same value. */
#define PAXOS_USES_FLOAT_DIGITS (1 << 0)
#define PAXOS_USES_BYTEA_OUTPUT (1 << 1)
#define PAXOS_USES_QUOTING (1 << 2)
#define PAXOS_USES_XML_BINARY (1 << 3)
#define PAXOS_USES_NOTATION ((1 << 4) - 1)

/* And these also affect input, or arithmetic. */
#define PAXOS_USES_DATE_STYLE (1 << 4)
#define PAXOS_USES_INTERVAL_STYLE (1 << 5)
#define PAXOS_USES_TIME_ZONE (1 << 6)
#define PAXOS_USES_MONETARY (1 << 7)
#define PAXOS_USES_ABBREVIATIONS (1 << 8)
#define PAXOS_USES_TIME_NAMES (1 << 9)
#define PAXOS_USES_ALL ((1 << 10) - 1)

/* The most that the body of a function may use if it is inlined. */
#define PAXOS_USES_WHEN_INLINED (PAXOS_USES_NOTATION | PAXOS_USES_ABBREVIATIONS)

/* Of an expression as the catalogs have it.  It may use fewer. */
extern int paxos_settings_used(Node *expr);

/* Of its top node alone, which calls no function with default arguments. */
extern int paxos_settings_of_node(Node *node);

/* Of the expressions and the predicate of an index, and of the constraints of all domains within a type. */
extern int paxos_settings_of_index(Relation index);
extern int paxos_settings_of_domains(Oid type);

/* Those of a set that have another effect here than in a learner. */
extern int paxos_settings_differing(int settings);

/* A SET statement that corrects one of them. */
extern char *paxos_settings_advice(int differing);

/* Gives them the learner's values until paxos_settings_restore() is called with the result, or an error occurs. */
extern int paxos_settings_fix(int settings);
extern void paxos_settings_restore(int nest_level);

/* Can this node of an expression check the domains in its type?  A call can, as populate_record() does. */
extern bool paxos_may_check_domains(const Node *node);

/* Adds the OIDs of all types within those of such nodes. */
extern List *paxos_add_checked_types(List *types, Node *expr);

#endif /* PAXOS_TABLES_SETTING_USE_H */
