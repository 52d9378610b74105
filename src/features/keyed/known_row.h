/*
 * known_row.h
 *	  Conditions that the nodes do not judge themselves: is the row still the one of which the session has
 *	  said that it holds?
 */
#ifndef PAXOS_KEYED_KNOWN_ROW_H
#define PAXOS_KEYED_KNOWN_ROW_H

/* What stands for a value, of its text as paxos_fixed_text() has it: bytes, as a bytea's text. */
extern char *paxos_known_digest(const char *text);

/* Does a value that stands so to the condition's own (below zero: is less) meet it? */
extern bool paxos_known_meets(uint8 op, int order);

#endif /* PAXOS_KEYED_KNOWN_ROW_H */
