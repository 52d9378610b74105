/*
 * options.h
 *	  The command line.
 */
#ifndef PAXOSCTL_OPTIONS_H
#define PAXOSCTL_OPTIONS_H

#include <stdbool.h>

/* Strings are NULL if the option was not given.  Durations are in seconds. */
typedef struct Options
{
	const char *argument;    /* a member, a directory, or the token */
	char **server_arguments; /* of "run"; the last is NULL */
	char **operands;         /* of "config", after its action; the last is NULL */

	const char *pgdata;
	const char *cluster;
	const char *host;
	const char *port;
	const char *username;
	const char *database;

	const char *address;
	const char *http;
	const char *init_command;
	const char *listen;
	const char *name;
	const char *schema;
	const char *restart_command;
	const char *token_file;
	const char *value_file;
	int max_databases; /* 0 if it was not given */
	long drain_timeout;
	long expires;
	long timeout;
	long valid_for;

	bool accept_loss;
	bool copied;
	bool dry_run;
	bool force;
	bool json;
	bool keep_keys;
	bool no_roles;
	bool no_update;
	bool no_vote;
	bool replace_tls;
	bool replicate_database;
	bool replicate_server;
	bool restart;
	bool rollback_prepared;
	bool watch;
	bool witness;
} Options;

extern Options options;

typedef void (*CommandFunction)(void);

/* Fills 'options', and returns the command.  Exits after --help, --version and errors. */
extern CommandFunction parse_command_line(int argc, char **argv);

#endif /* PAXOSCTL_OPTIONS_H */
