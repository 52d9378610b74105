/*
 * variables.h
 *	  What the environment tells "run" and "probe".
 */
#ifndef PAXOSCTL_VARIABLES_H
#define PAXOSCTL_VARIABLES_H

#include "address.h"

#define MAX_READINGS 3

/* What a variable can mean.  The values differ. */
typedef struct Readings
{
	const char *values[MAX_READINGS];
	int n;
} Readings;

typedef struct Container
{
	const char *directory; /* the data directory, as an absolute path */
	const char *database;
	const char *former_database; /* the name that version 1.3 may have given it; or NULL */
	Readings superusers;
	Readings passwords; /* none if none is given */

	/* The rest is for "run" only. */
	const Address *peers;
	int n_peers;
	const Address *self; /* one of them */
	const char *peers_text;
	long drain_seconds;
	Address http; /* where to answer the checks; the port is 0 for nowhere */
} Container;

extern Container container;

/* Both exit if a variable is wrong.  The second includes the first.  They read files, so call them before giving up root. */
extern void read_login_variables(void);
extern void read_container_variables(void);

/* NULL also if it is empty. */
extern const char *variable(const char *name);

/* Of the file that this variable names.  The function takes the value from the file's text. */
typedef char *(*Tidy)(const char *text);
extern Readings readings_of_file(const char *name, Tidy tidy);

/* Exits unless the files that the variables POSTGRES_*_FILE name are text, and have the names. */
extern void check_initial_files(void);

/* For a process that becomes the user's --init-command: makes these variables name files with plain lines. */
extern void substitute_initial_files(void);

#endif /* PAXOSCTL_VARIABLES_H */
