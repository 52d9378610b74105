/*
 * truncate.h
 *	  Cutting the log, by the learner, between its transactions.
 */
#ifndef PAXOS_ACCEPTOR_TRUNCATE_H
#define PAXOS_ACCEPTOR_TRUNCATE_H

/*
 * Count or delete a little, if there is anything to; true if there is more to do
 * at once.  Outside a transaction, in one (or two) of its own.  Errors are thrown.
 */
extern bool paxos_truncate_some(void);

/* The counts are of another log than the one that is there now. */
extern void paxos_truncate_reset(void);

/* After an error: not again at once. */
extern void paxos_truncate_failed(void);

/* The setting paxos.witness_room_used. */
extern const char *paxos_show_witness_room_used(void);

#endif /* PAXOS_ACCEPTOR_TRUNCATE_H */
