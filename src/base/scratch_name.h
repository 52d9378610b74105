/*
 * scratch_name.h
 *	  Names for objects that are never committed (base/scratch_name.c).
 */
#ifndef PAXOS_BASE_SCRATCH_NAME_H
#define PAXOS_BASE_SCRATCH_NAME_H

/* "paxos_<purpose>_<16 hexadecimal digits>".  The digits are the same for the life of the process. */
extern char *paxos_scratch_name(const char *purpose);

#endif /* PAXOS_BASE_SCRATCH_NAME_H */
