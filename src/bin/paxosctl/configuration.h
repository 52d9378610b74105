/*
 * configuration.h
 *	  The changes to postgresql.conf and pg_hba.conf.
 */
#ifndef PAXOSCTL_CONFIGURATION_H
#define PAXOSCTL_CONFIGURATION_H

#include "address.h"

/* Adds the steps that are needed to the plan.  Returns whether the server must then be restarted. */
extern bool plan_configuration(Address address, const char *database);

/* Takes back what these steps have changed, without a connection.  Returns false if there was nothing. */
extern bool undo_configuration(void);

/* Exits if the server would not start again because of an error in its configuration files. */
extern void check_configuration_files(void);

/* The values of shared_preload_libraries and paxos.database, and the text of pg_hba.conf, for a member. */
extern const char *libraries_with_extension(const char *libraries);
extern const char *database_setting(const char *database);
extern const char *hba_file_for_members(const char *path, const char *database);

/* What that file must begin with. */
extern const char *hba_lines_for_members(const char *database);

#endif /* PAXOSCTL_CONFIGURATION_H */
