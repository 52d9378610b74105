/*
 * subscription_rows.h
 *	  The cluster's record of replicated subscriptions (logical/subscription_rows.c).
 */
#ifndef PAXOS_LOGICAL_SUBSCRIPTION_ROWS_H
#define PAXOS_LOGICAL_SUBSCRIPTION_ROWS_H

#include "access/genam.h"
#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* The tables in schema paxos. */
#define PAXOS_SUBSCRIPTIONS_TABLE "replicated_subscription"
#define PAXOS_STATES_TABLE "replicated_subscription_state"

/* Their rows, as in src/sql/1.4/60-subscriptions.sql. */
typedef struct PaxosSubscription
{
	int64 id;
	char *name;
	int64 owner;
	char *options; /* the text of an array of name=value */
	px_node holder;
	int64 term;
} PaxosSubscription;

typedef struct PaxosSubscriptionState
{
	int64 subscription;
	int64 table_id; /* 0: of the apply worker */
	char state;
	XLogRecPtr state_lsn;
	XLogRecPtr lsn;
	char *slot_name; /* or "" */
} PaxosSubscriptionState;

/* What a PAXOS_ROW_SUBSCRIPTION does.  In the log, this character is followed by the columns of the table. */
typedef enum PaxosSubscriptionAction
{
	PAXOS_PUT_SUBSCRIPTION = 's',
	PAXOS_DROP_SUBSCRIPTION = 'S',
	PAXOS_PUT_STATE = 't',
	PAXOS_DROP_STATE = 'T'
} PaxosSubscriptionAction;

/* These read what is committed now, and what the transaction has changed.  NULL or NIL if there is none. */
extern List *paxos_subscriptions(void);
extern PaxosSubscription *paxos_subscription_by_id(int64 id);
extern PaxosSubscription *paxos_subscription_by_name(const char *name);
extern List *paxos_subscription_table_states(int64 id);
extern PaxosSubscriptionState *paxos_subscription_state(int64 id, int64 table_id);

/* To and from the row of a write set. */
extern PaxosSetRow paxos_subscription_row(PaxosSubscriptionAction action,
										  const PaxosSubscription *s);
extern PaxosSetRow paxos_subscription_state_row(PaxosSubscriptionAction action,
												const PaxosSubscriptionState *s);
extern PaxosSubscription *paxos_subscription_of_row(const PaxosSetRow *row);
extern PaxosSubscriptionState *paxos_subscription_state_of_row(const PaxosSetRow *row);

#define PaxosActionOfRow(r) ((PaxosSubscriptionAction) (r)->row[0].text[0])

/* Makes the change in the two tables, but not in PostgreSQL's catalogs. */
extern void paxos_subscription_store(const PaxosSetRow *row);

/* The next row of a scan, which is about to be changed.  A learner ends the local transaction that has changed it. */
extern HeapTuple paxos_next_row_to_change(SysScanDesc scan);

#endif /* PAXOS_LOGICAL_SUBSCRIPTION_ROWS_H */
