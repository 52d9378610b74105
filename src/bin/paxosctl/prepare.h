/*
 * prepare.h
 *	  What "init", "join" and "recover" do to make a server fit to be a member.
 */
#ifndef PAXOSCTL_PREPARE_H
#define PAXOSCTL_PREPARE_H

#include "address.h"

typedef struct Preparation
{
	Address address;
	const char *database;
	const char *database_options;  /* for CREATE DATABASE */
	const char *schema;            /* of the extension, not quoted */
	const char *schema_owner;      /* in the cluster; NULL for the first member */
	bool schema_is_private;        /* PUBLIC has no USAGE on it in the cluster */
	const char *extension_version; /* NULL for the default */
	int min_databases;             /* further ones that it needs room for */
	bool closes;                   /* it is going to get the data of a replicated database */
	bool new_authority;            /* an earlier step of the plan replaces the authority */
} Preparation;

/* Connects, checks that the server can be a member, and returns the state of its node. */
extern const char *open_for_preparation(const char *database);

/* The same for a database that has been in a cluster.  Returns false if the server is not configured to run its node. */
extern bool open_for_recovery(void);

/* True unless the state is one from before a cluster is formed or joined. */
extern bool is_in_cluster(const char *state);

/* Adds the steps that are still needed to the plan.  The argument must outlive the plan. */
extern void plan_preparation(const Preparation *preparation);

#endif /* PAXOSCTL_PREPARE_H */
