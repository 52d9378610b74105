/*
 * admission.h
 *	  Whether this node may serve, and what happens to its clients if not (drain/admission.c).
 */
#ifndef PAXOS_DRAIN_ADMISSION_H
#define PAXOS_DRAIN_ADMISSION_H

#include "access/xact.h"
#include "libpq/libpq-be.h"

/* Each of these raises FATAL for a client that must go elsewhere. */

/* At the end of authentication, whether it has succeeded or not. */
extern void paxos_admission_at_login(const Port *port, int status);

extern void paxos_admission_before_statement(void);

/* Before the transaction's write set is proposed. */
extern void paxos_admission_before_commit(void);

/* What a session that has been admitted cannot use now (drain/withheld.c). */
typedef enum PaxosWithheld
{
	PAXOS_WITHHOLDS_NOTHING,
	PAXOS_WITHHOLDS_CONSENSUS_TABLES,
	PAXOS_WITHHOLDS_DATABASE
} PaxosWithheld;

extern PaxosWithheld paxos_admission_withholds(void);

/* The client is pg_dump, whatever its application name. */
extern void paxos_admission_note_dump(void);

/* Raises ERROR, with the reason and the remedy. */
extern void paxos_admission_reject(void);

#endif /* PAXOS_DRAIN_ADMISSION_H */
