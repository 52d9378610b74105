/*
 * index_entry.h
 *	  Index entries that fit on every node (apply/index_entry.c).
 */
#ifndef PAXOS_APPLY_INDEX_ENTRY_H
#define PAXOS_APPLY_INDEX_ENTRY_H

extern void paxos_index_entry_install_hooks(void);

#endif /* PAXOS_APPLY_INDEX_ENTRY_H */
