/*
 * logical_target.h
 *	  Keeps logical replication out of the internal tables (hooks/logical_target.c).
 */
#ifndef PAXOS_HOOKS_LOGICAL_TARGET_H
#define PAXOS_HOOKS_LOGICAL_TARGET_H

extern void paxos_logical_target_install_hooks(void);

#endif /* PAXOS_HOOKS_LOGICAL_TARGET_H */
