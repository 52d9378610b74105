/*
 * admission.h
 *	  The clients of a closed database (drain/admission.c).
 */
#ifndef PAXOS_DRAIN_ADMISSION_H
#define PAXOS_DRAIN_ADMISSION_H

#include "access/xact.h"
#include "libpq/libpq-be.h"

extern bool paxos_refuse_superusers;

/* Each of these raises FATAL for a client that must go elsewhere. */

/* At the end of authentication, whether it has succeeded or not. */
extern void paxos_admission_at_login(const Port *port, int status);

extern void paxos_admission_before_statement(void);

/* Before the transaction's write set is proposed. */
extern void paxos_admission_before_commit(void);

#endif /* PAXOS_DRAIN_ADMISSION_H */
