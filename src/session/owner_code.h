/*
 * owner_code.h
 *	  Whose code a maintenance command is running (session/owner_code.c).
 */
#ifndef PAXOS_SESSION_OWNER_CODE_H
#define PAXOS_SESSION_OWNER_CODE_H

#include "storage/proc.h"

#include "base/hook_call.h"

/* The ordinary role whose code has run in a maintenance command of that process, and may still hold locks; or InvalidOid. */
extern Oid paxos_owner_code_of(const PGPROC *proc);

/* Once for the server. */
extern Size paxos_owner_code_shmem_size(void);
extern void paxos_owner_code_shmem_init(void);

extern void paxos_owner_code_install(void);

/* For hooks/chains.c. */
extern PaxosAccessHandler paxos_owner_code_access;
extern PaxosExecutorHandler paxos_owner_code_start;
extern PaxosUtilityHandler paxos_owner_code_utility;
extern void paxos_owner_code_note(void);

#endif /* PAXOS_SESSION_OWNER_CODE_H */
