/*
 * fallback.h
 *	  The return to the last settings with which the server has started (config/fallback.c).
 */
#ifndef PAXOS_CONFIG_FALLBACK_H
#define PAXOS_CONFIG_FALLBACK_H

/* Before a shared setting that can fail a start is changed in postgresql.auto.conf. */
extern void paxos_fallback_remember(const char *name);

/* For the postmaster, as early as possible.  Further calls do nothing. */
extern void paxos_fallback_begin_start(void);

/* For a worker, whose running proves that the start has succeeded. */
extern void paxos_fallback_end_start(void);

/* Has a failed start taken settings back, of which none has been changed since? */
extern bool paxos_has_fallen_back(void);

#endif /* PAXOS_CONFIG_FALLBACK_H */
