/*
 * scratch_name.h
 *	  Names for objects that are never committed (ddl/trial/scratch_name.c).
 */
#ifndef PAXOS_DDL_TRIAL_SCRATCH_NAME_H
#define PAXOS_DDL_TRIAL_SCRATCH_NAME_H

/* "paxos_<purpose>_<16 hexadecimal digits>".  The digits are the same for the life of the process. */
extern char *paxos_scratch_name(const char *purpose);

/* A name that no object has.  It differs in each call, because a session's own role can find out the digits of those above. */
extern char *paxos_unused_name(void);

#endif /* PAXOS_DDL_TRIAL_SCRATCH_NAME_H */
