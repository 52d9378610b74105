/*
 * copy.h
 *	  The files of a restored data directory, which is the working directory.
 */
#ifndef PAXOSCTL_COPY_H
#define PAXOSCTL_COPY_H

#include <stdbool.h>

/* Has isolate_copy() been completed? */
extern bool copy_is_isolated(void);

/* Exits if a server would write outside the directory, whose absolute path is given. */
extern void check_copy_has_own_files(const char *directory);

/* Exits if these are the very files that a member has run with.  Not every file system shows that. */
extern void check_is_no_member(const char *directory);

/* The replay of CREATE TABLESPACE would link to the original's directory, and overwrite its files.  It fails unless allowed. */
extern void allow_new_tablespaces(bool allow);

/* Replaces the configuration.  'control_data' is the output of pg_controldata, in English. */
extern void isolate_copy(long major_version, const char *control_data);

#endif /* PAXOSCTL_COPY_H */
