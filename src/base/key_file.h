/*
 * key_file.h
 *	  Sets of 64-bit keys in temporary files, which other processes can search (base/key_file.c).
 */
#ifndef PAXOS_BASE_KEY_FILE_H
#define PAXOS_BASE_KEY_FILE_H

/* A key is stored with some of these bits, at least one. */
#define PAXOS_KEY_FILE_BITS 0x3f

/* The answer for a file that cannot be read. */
#define PAXOS_KEY_FILE_UNKNOWN 0xff

typedef struct PaxosKeyFile PaxosKeyFile;

typedef struct PaxosKeyFileName
{
	char path[96];
} PaxosKeyFileName;

/* The name is unique within this database. */
extern PaxosKeyFileName paxos_key_file_name(const char *kind, uint64 number);

/*
 * No other running process may own a file of this name.  The file is removed when the memory of the top transaction is
 * freed, unless it was dropped before.
 */
extern PaxosKeyFile *paxos_key_file_create(PaxosKeyFileName name);
extern void paxos_key_file_drop(PaxosKeyFile *file);

extern void paxos_key_file_add(PaxosKeyFile *file, uint64 key, uint8 bits);
extern void paxos_key_file_add_all(PaxosKeyFile *file, const uint64 *keys, int n, uint8 bits);

/* Adds a key in two steps, of which the second is optional, cannot fail, and does not wait for the disk. */
extern uint64 *paxos_key_file_place(PaxosKeyFile *file, uint64 key);
extern void paxos_key_file_put(PaxosKeyFile *file, uint64 *place, uint64 key, uint8 bits);

/* All bits that were added for any of the keys; 0 if there is no such file.  Never raises an error. */
extern uint8 paxos_key_file_find(PaxosKeyFileName name, const uint64 *keys, int n);

#endif /* PAXOS_BASE_KEY_FILE_H */
