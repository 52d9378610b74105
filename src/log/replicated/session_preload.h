/*
 * session_preload.h
 *	  The setting that loads the library into sessions if the server has not (replicated/session_preload.c).
 */
#ifndef PAXOS_REPLICATED_SESSION_PRELOAD_H
#define PAXOS_REPLICATED_SESSION_PRELOAD_H

#include "catalog/objectaccess.h"

extern void paxos_session_preload_install(void);

/* For the learner, outside a transaction: adds the entry if it is missing. */
extern void paxos_session_preload_look(void);

extern void paxos_session_preload_remove(void);

extern void paxos_session_preload_access(ObjectAccessType access, Oid class_id, Oid object_id,
										 int sub_id, void *arg);

#endif /* PAXOS_REPLICATED_SESSION_PRELOAD_H */
