/*
 * delegate.h
 *	  A worker that is connected to a cluster's database acts for a session of another database (roles/delegate.c).
 */
#ifndef PAXOS_ROLES_DELEGATE_H
#define PAXOS_ROLES_DELEGATE_H

/* Its type in pg_stat_activity. */
#define PAXOS_DELEGATE_TYPE "paxos role statement"

typedef enum PaxosDelegated
{
	PAXOS_DELEGATED_NO_WORKER,      /* none could be started, so nothing is known */
	PAXOS_DELEGATED_NOT_REPLICATED, /* nothing has been executed */
	PAXOS_DELEGATED_OF_1_2, /* version 1.2 has replicated it, under which such statements are local */
	PAXOS_DELEGATED_WITNESS, /* it is replicated, but nothing can be executed here */
	PAXOS_DELEGATED_DONE
} PaxosDelegated;

/*
 * Executes and commits a statement about roles in the database of that cluster, as the current user.  Its notices and errors are
 * raised here.  Without a statement, only finds out whether that would be possible.
 */
extern PaxosDelegated paxos_delegate(int cluster, const char *sql);

#endif /* PAXOS_ROLES_DELEGATE_H */
