/*
 * reassign.h
 *	  REASSIGN OWNED for an extension, where it is issued (extensions/reassign.c).
 */
#ifndef PAXOS_EXTENSIONS_REASSIGN_H
#define PAXOS_EXTENSIONS_REASSIGN_H

#include "base/utility.h"

/* A step of the REASSIGN OWNED in 'u', which has passed its trial. */
extern void paxos_extension_send_owner(const PaxosUtility *u, Oid extension);

#endif /* PAXOS_EXTENSIONS_REASSIGN_H */
