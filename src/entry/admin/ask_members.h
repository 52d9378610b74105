/*
 * ask_members.h
 *	  One query on several members at the same time (admin/ask_members.c).
 */
#ifndef PAXOS_ADMIN_ASK_MEMBERS_H
#define PAXOS_ADMIN_ASK_MEMBERS_H

#include "acceptor/configuration.h"

typedef struct PaxosQuestion
{
	const PaxosMember *member; /* NULL: nobody is asked */
	const char *query;         /* must return one row */
	int n_params;
	const char *const *params;

	/* The answer: either the row, as text and with NULL for null, or an error. */
	char **values;
	int n_values;
	char *error;
	int sqlstate; /* 0 unless the member has raised the error */
	char *detail;
	bool sent; /* the query has left this node */
} PaxosQuestion;

/* Returns within paxos.connect_timeout. */
extern void paxos_ask_members(PaxosQuestion *questions, int n, const char *application_name);

#endif /* PAXOS_ADMIN_ASK_MEMBERS_H */
