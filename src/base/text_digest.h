/*
 * text_digest.h
 *	  A number for a text, which users cannot make equal to that of another (base/text_digest.c).
 */
#ifndef PAXOS_BASE_TEXT_DIGEST_H
#define PAXOS_BASE_TEXT_DIGEST_H

/* The first 64 bits of its SHA-256.  The same on every node. */
extern uint64 paxos_text_digest(const char *text);

#endif /* PAXOS_BASE_TEXT_DIGEST_H */
