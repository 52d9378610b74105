/*
 * capture.h
 *	  Changes of replicated large objects in a transaction's write set (large_objects/capture.c).
 */
#ifndef PAXOS_LARGE_OBJECTS_CAPTURE_H
#define PAXOS_LARGE_OBJECTS_CAPTURE_H

#include "large_objects/rows.h"
#include "writeset/capture.h"

/* The current command has created an object that is to be replicated. */
extern void paxos_large_object_created(Oid object);

/* These three are for replicated objects.  The current command has written or deleted the pages in this range. */
extern void paxos_large_object_written(Oid object, int32 first, int32 last);

/* Its owner, privileges or comment have changed.  The caller has locked it before. */
extern void paxos_large_object_altered(Oid object);

/* It is about to be dropped. */
extern void paxos_large_object_dropping(Oid object);

/* Has the transaction changed a replicated one? */
extern bool paxos_large_objects_changed(void);

/* A role is about to be renamed. */
extern void paxos_large_objects_before_rename(void);

/* Makes all local objects of this node replicated.  Nobody reads or writes any until the transaction ends. */
extern void paxos_large_objects_convert(void);

/* For the dry run: a NOTICE says how many that would be. */
extern void paxos_large_objects_report_local(void);

/* Adds the rows of one captured change.  'send' is called whenever they fill a part, and must empty them. */
extern void paxos_large_object_describe(const char *captured, PaxosPartRows *rows, uint16 table,
										void (*send)(void *arg), void *arg);

#endif /* PAXOS_LARGE_OBJECTS_CAPTURE_H */
