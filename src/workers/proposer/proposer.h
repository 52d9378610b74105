/*
 * proposer.h
 *	  The proposer process: an event loop around core/px_proposer.
 */
#ifndef PAXOS_PROPOSER_PROPOSER_H
#define PAXOS_PROPOSER_PROPOSER_H

/* The worker. */
extern PGDLLEXPORT void paxos_proposer_main(Datum arg);

#endif /* PAXOS_PROPOSER_PROPOSER_H */
