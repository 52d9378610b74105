/*
 * foreign.h
 *	  Changes of foreign tables (writeset/foreign.c).
 */
#ifndef PAXOS_WRITESET_FOREIGN_H
#define PAXOS_WRITESET_FOREIGN_H

/* Can this transaction have opened one on a foreign server? */
extern bool paxos_foreign_was_read(void);

extern void paxos_foreign_install_hooks(void);

#endif /* PAXOS_WRITESET_FOREIGN_H */
