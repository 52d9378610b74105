/*
 * files.h
 *	  The files of paxosctl, and how to read and replace a file.
 */
#ifndef PAXOSCTL_FILES_H
#define PAXOSCTL_FILES_H

#include <stdio.h>

#include "text.h"

/*
 * These paths are relative to the data directory, which is the working directory of the server, and
 * of paxosctl (server.c).  One connection string is therefore valid on every member, wherever its
 * data directory is.  The extension also knows some of them (sql/1.2/80-invitations.sql, config/keys.c).
 */
#define OWN_DIRECTORY "paxosctl"
#define AUTHORITY_CERTIFICATE_FILE OWN_DIRECTORY "/ca.crt"
#define AUTHORITY_KEY_FILE OWN_DIRECTORY "/ca.key"

/* The node's key and certificate are in one file, so that both are replaced atomically. */
#define NODE_FILE OWN_DIRECTORY "/node.pem"

/* Says why the authority has to be replaced.  It is empty or missing otherwise. */
#define DUE_FILE OWN_DIRECTORY "/due"

/* These exist while "init" or "join" is unfinished. */
#define INIT_FILE OWN_DIRECTORY "/init"
#define CLAIM_FILE OWN_DIRECTORY "/claim"

/* Of "run".  The first exists while it initializes the volume.  The second names the cluster's database. */
#define INITIALIZING_FILE "paxosctl.initializing"
#define DATABASE_FILE OWN_DIRECTORY "/database"

/* Also of "run".  The first asks it to restart the server.  The second says that the databases of the initialization are to be converted. */
#define RESTART_FILE OWN_DIRECTORY "/restart"
#define CONVERT_FILE OWN_DIRECTORY "/convert"

/* The text, or the buffer's data, is NULL if the file does not exist. */
extern char *read_file(const char *path);
extern Buffer read_bytes(const char *path);
extern Buffer read_stream(FILE *file, const char *name);

/* Returns whether the command has succeeded, and sets *output to its standard output. */
extern bool run_shell(const char *command, char **output);

/* Exits if write_file() would be refused. */
extern void check_replaceable(const char *path);

/*
 * Atomic and durable.  An existing file keeps its owner, group and mode.  A new one in OWN_DIRECTORY
 * is private.  The second returns why it has left the file as it was, or NULL.
 */
extern void write_file(const char *path, const char *text);
extern const char *try_write_file(const char *path, const char *text);

extern void remove_file(const char *path);
extern void create_own_directory(void);
extern char *directory_of(const char *path);

#endif /* PAXOSCTL_FILES_H */
