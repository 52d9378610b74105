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

/* The schema in which a trial has its copies of the tables of this one (ddl/trial/copy.c). */
extern char *paxos_copy_schema(Oid nsp);

/* The reverse; InvalidOid for any other schema. */
extern Oid paxos_copied_schema(const char *copy_schema);

#endif /* PAXOS_DDL_TRIAL_SCRATCH_NAME_H */
