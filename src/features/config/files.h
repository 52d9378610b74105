/*
 * files.h
 *	  Small text files, which are read and replaced as a whole (config/files.c).
 */
#ifndef PAXOS_CONFIG_FILES_H
#define PAXOS_CONFIG_FILES_H

/* A missing file counts as empty. */
extern char *paxos_read_text_file(const char *path);

/* Atomic and durable.  A symbolic link stays one, an existing file keeps its group and mode, and a new one is private. */
extern void paxos_replace_text_file(const char *path, const char *text);

/* Raises an error if that would fail, or would change the file's owner. */
extern void paxos_check_replaceable(const char *path);

#endif /* PAXOS_CONFIG_FILES_H */
