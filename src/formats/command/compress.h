/*
 * compress.h
 *	  Large commands, compressed on their way and in the log (command/compress.c).
 */
#ifndef PAXOS_COMMAND_COMPRESS_H
#define PAXOS_COMMAND_COMPRESS_H

/*
 * A command of so many bytes as it is to be sent: the same bytes, or others, palloc'd, which say in
 * '*len' how many they are.
 */
extern const char *paxos_command_pack(const char *bytes, Size *len);

/* Is it packed?  Then what it was made of, palloc'd; NULL: it is damaged. */
extern bool paxos_command_is_packed(const char *bytes, Size len);
extern char *paxos_command_unpack(const char *bytes, Size *len);

#endif /* PAXOS_COMMAND_COMPRESS_H */
