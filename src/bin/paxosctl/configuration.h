/*
 * configuration.h
 *	  The changes to postgresql.conf and pg_hba.conf.
 */
#ifndef PAXOSCTL_CONFIGURATION_H
#define PAXOSCTL_CONFIGURATION_H

#include "address.h"

/* The least value of a setting. */
typedef struct Minimum
{
	const char *name;
	int value;
	bool has_fitting_default; /* the library raises it, unless it is set */
} Minimum;

/* For so many further databases.  The last name is NULL. */
extern const Minimum *minimums_for(int databases);

/* The number of further databases after a restart. */
extern int configured_databases(void);

/*
 * Adds the steps that are needed to the plan.  Returns whether the server must then be restarted.  'databases' is the number
 * of further ones.
 */
extern bool plan_configuration(Address address, const char *database, int databases);

/* Takes back what these steps have changed, without a connection.  Returns false if there was nothing. */
extern bool undo_configuration(void);

/* Exits if the server would not start again because of an error in its configuration files. */
extern void check_configuration_files(void);

/* The values of shared_preload_libraries and paxos.database, and the text of pg_hba.conf, for a member. */
extern const char *libraries_with_extension(const char *libraries);
extern const char *database_setting(const char *database);
extern const char *hba_file_for_members(const char *path, const char *database, bool has_further);

/* What that file must begin with. */
extern const char *hba_lines_for_members(const char *database, bool has_further);

#endif /* PAXOSCTL_CONFIGURATION_H */
