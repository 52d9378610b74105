/*
 * confidential.h
 *	  Error messages that not every role may see (base/confidential.c).
 */
#ifndef PAXOS_BASE_CONFIDENTIAL_H
#define PAXOS_BASE_CONFIDENTIAL_H

/* The text if the current user may see it, or else a phrase that says who may.  Reads the catalogs. */
extern const char *paxos_confidential(const char *text);

/* NULL if the current user may see such texts, or else that phrase. */
extern const char *paxos_confidential_substitute(void);

/* The same as paxos_confidential(), for a message, which reaches the caller of a SECURITY DEFINER function. */
extern const char *paxos_confidential_message(const char *text);

#endif /* PAXOS_BASE_CONFIDENTIAL_H */
