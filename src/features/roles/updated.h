/*
 * updated.h
 *	  Whether the root's log can have what version 1.5 has added (roles/updated.c).
 */
#ifndef PAXOS_ROLES_UPDATED_H
#define PAXOS_ROLES_UPDATED_H

/* From any database of a replicated server. */
extern bool paxos_root_is_updated(void);
extern void paxos_root_require_updated(void);

#endif /* PAXOS_ROLES_UPDATED_H */
