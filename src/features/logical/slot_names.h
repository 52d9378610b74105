/*
 * slot_names.h
 *	  The names of the logical slots of all members (logical/slot_names.c).
 */
#ifndef PAXOS_LOGICAL_SLOT_NAMES_H
#define PAXOS_LOGICAL_SLOT_NAMES_H

#include "base/hook_call.h"

/* During decoding, with or without a transaction.  If the slot is being created, its name is recorded, or 55000 is raised. */
extern void paxos_slot_name_claim(void);

/* The same for the copies that a transaction has made.  One whose name is refused is dropped. */
extern PaxosAccessHandler paxos_slot_names_access;
extern void paxos_slot_names_before_commit(void);

/* The notifier calls this often, outside a transaction. */
extern void paxos_slot_names_watch(void);

#endif /* PAXOS_LOGICAL_SLOT_NAMES_H */
