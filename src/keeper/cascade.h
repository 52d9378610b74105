/*
 * cascade.h
 *	  Triggers that a cascade reaches run as the owner of their own table (keeper/cascade.c).
 */
#ifndef PAXOS_KEEPER_CASCADE_H
#define PAXOS_KEEPER_CASCADE_H

/* For the rest of this process, whose statements run as the current user. */
extern void paxos_cascade_install_hooks(void);

#endif /* PAXOS_KEEPER_CASCADE_H */
