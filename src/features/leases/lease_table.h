/*
 * lease_table.h
 *	  The sessions that this node keeps, in shared memory (leases/lease_table.c).
 */
#ifndef PAXOS_LEASES_LEASE_TABLE_H
#define PAXOS_LEASES_LEASE_TABLE_H

#include "nodes/pg_list.h"

#include "core/px_keeper.h"
#include "leases/deadline.h"

typedef struct PaxosKept
{
	px_kept s;              /* its id is the key */
	Oid role;               /* who may use it; InvalidOid: a role that this server does not have */
	Oid charged;            /* for a backlog: the login role of its connection, or else the same */
	int pid;                /* of the connection whose own it is, as long as that is there; or 0 */
	bool disconnects;       /* which ends when nobody can vouch for the session any more */
	PaxosDeadline deadline; /* ... at this time; its timer reads this without the lock */
	bool closing;           /* not vouched for until a command shows that it lives */
	px_usec reserved_until; /* nonzero: it is only a reservation for a command that has been sent */
	int64 places;           /* in queues of locks, at most, if it is a connection's */
	px_usec
		noted_us; /* when its last own command was applied: an older look at the tables knows less */
} PaxosKept;

/* What a row of paxos.session says. */
typedef struct PaxosSessionRow
{
	int64 id;
	bool ended;
	px_node node;
	int32 kept;
	bool connection;
	px_usec ttl_us;
	Oid role;
} PaxosSessionRow;

extern Size paxos_kept_shmem_size(void);
extern void paxos_kept_shmem_init(void);

/* ---- sessions of PostgreSQL ---- */

/* Does this node keep it, and may it vouch for it?  'heard': its client has called. */
extern bool paxos_kept_find(int64 id, bool heard, PaxosKept *copy);

/* This connection is about to open one of its own.  53400 if there are too many here. */
extern void paxos_kept_begin(const PaxosSessionRow *row, Oid login, bool disconnects);

/* Has the role left so many sessions of connections to the keeper that it should wait before it opens another? */
extern bool paxos_kept_has_backlog(Oid role);

/* Reserves an entry for the session, which is not a connection's, or raises 53400. */
extern void paxos_kept_reserve(const PaxosSessionRow *row);

/* A command sent at 'sent_us' has opened it or brought it here; it has been applied.  False: there is no room. */
extern bool paxos_kept_note(const PaxosSessionRow *row, px_usec sent_us, bool opened);

/* Raises 53400 in that case. */
extern void paxos_kept_refuse(const PaxosSessionRow *row);

/* A command is about to close a session that is not a connection's.  It keeps its room, in case that fails. */
extern void paxos_kept_closing(int64 id);

/*
 * It asks for a place in the queue of a lock: might it have that already?  And: it has given one back.  Who uses a
 * connection's session is on this node, so the places are counted here.
 */
extern bool paxos_kept_asks(int64 id);
extern void paxos_kept_gave_back(int64 id);

/* Its connection must end when nobody can vouch for it any more; or need not. */
extern void paxos_kept_needed(int64 id, bool needed);

/* Copies of those that belong to a process, as a list of PaxosKept. */
extern List *paxos_kept_of_connections(void);

/*
 * It is not vouched for from now on, and a connection of another process that must not outlive it ends: was
 * there one?  And: its connection has ended.
 */
extern bool paxos_kept_remove(int64 id);
extern void paxos_kept_disconnect(int64 id);

/* A connection's lease has been removed, but perhaps not closed.  The keeper is to end it. */
extern void paxos_kept_abandon(const PaxosSessionRow *row, Oid login);

/* ---- the process "paxos keeper" ---- */

/*
 * The tables have been looked at from 'looked_us' on, behind the result of a command sent at
 * 'sent_us' (0: none).
 */
extern void paxos_kept_compare(const PaxosSessionRow *rows, int n, px_node self, px_usec looked_us,
							   px_usec sent_us);

/* The latest 'sent_us' of such a comparison. */
extern px_usec paxos_kept_renewed(void);

/* The shortest time to live that this node keeps, or has kept since that comparison; 0: none. */
extern px_usec paxos_kept_shortest(void);

/* The sessions that this node keeps (palloc'd).  And: a command sent at 'sent_us' has shown one alive and here. */
extern int64 *paxos_kept_ids(int *n);
extern void paxos_kept_vouch(int64 id, int32 times_moved, px_usec sent_us);

/* Those to be ended, for their clients have gone; they are struck out.  Returns how many. */
extern int paxos_kept_strike(PaxosKept *found, int most);

/* The same for all of them, in a new array. */
extern PaxosKept *paxos_kept_strike_all(int *n);

/* Forgets a session that was struck out.  Its end has been applied, or it has moved. */
extern void paxos_kept_over(int64 id);

/* What the served clock (px_keeper.h) shows, with a copy of it unless that is NULL.  And: this node has beaten. */
extern px_usec paxos_kept_served(px_served *copy);
extern void paxos_kept_beat(px_usec interval_us);

/* When the keeper will look again by itself; who needs it before wakes it. */
extern void paxos_kept_sleeps(px_usec interval_us);

#endif /* PAXOS_LEASES_LEASE_TABLE_H */
