/*
 * copy_names.h
 *	  Messages of a trial name a copy as they would name its original (ddl/copy_names.c).
 */
#ifndef PAXOS_DDL_COPY_NAMES_H
#define PAXOS_DDL_COPY_NAMES_H

/* For the copies of this schema's tables.  Call it within PAXOS_TRIAL(), whose end removes its error context callback. */
extern void paxos_copy_show(Oid nsp);

#endif /* PAXOS_DDL_COPY_NAMES_H */
