/*
 * lock_request.h
 *	  Taking a place in the queue of a lock, and waiting there (leases/lock_request.c).
 */
#ifndef PAXOS_LEASES_LOCK_REQUEST_H
#define PAXOS_LEASES_LOCK_REQUEST_H

#include "storage/lock.h"

#include "command/command.h"
#include "core/px_base.h"
#include "leases/lock_queue.h"

/* Of what a caller wants the first part is given; the rest is lock_request.c's. */
typedef struct PaxosPlaceCall
{
	PaxosPlace place;           /* its name, session and number of places; then all of it */
	const char *function;       /* as errors name it */
	bool stay;                  /* it keeps the place when its time is up */
	char *value;                /* NULL: leaves what is there */
	bool holds_locks;           /* its transaction may hold locks that the learner needs */
	bool others_decided;        /* paxos_command_decided, when the function was called */
	const LOCKTAG *shared_here; /* a local lock that it shares while it waits, or NULL */

	bool steps_back; /* the call has failed because a sharer of that lock wants to upgrade it */
	char *release;   /* a command that gives the place up */
	Size release_len;
	bool held;    /* the lock, by the session, before this call; not with 'holds_locks' */
	bool left;    /* with that: the call has failed, and its place is perhaps still there */
	bool expired; /* with that: the call has failed because the session has ended */
	bool asked;   /* there may be a place to give up ... */
	bool decided; /* ... and there is one */
	bool free;    /* the lock, to this place, when it was taken */
} PaxosPlaceCall;

/*
 * Does the place hold its lock by the deadline?  If not it is given up, unless it stays or held the lock
 * before.  With a deadline that has passed it is a try: who would have to wait takes no place.  'call' lives
 * as long as the process or the transaction does.
 */
extern bool paxos_place_take(PaxosPlaceCall *call, px_usec deadline);

/*
 * Makes a shared place exclusive, and deletes the request for that, which has been taken like any place.
 * False: there is another sharer after all, and the request must wait again.
 */
extern bool paxos_place_upgrade(const PaxosPlace *place, const PaxosPlace *upgrade);

/* Give it up, and wait for that.  False: it has gone, or another call has been there since. */
extern bool paxos_place_release(const PaxosPlace *place, const char *function);

/*
 * For a command that speaks of several places: this one is given up; or it lets others in that come behind it, and
 * nobody loses by that.  'place' needs its name, session and call.  And: the command, palloc'd.
 */
extern void paxos_place_give_up(PaxosTxn *txn, const PaxosPlace *place);
extern void paxos_place_share(PaxosTxn *txn, const PaxosPlace *place);
extern char *paxos_place_command(const PaxosTxn *txn, Size *len);

#endif /* PAXOS_LEASES_LOCK_REQUEST_H */
