/*
 * certificates.h
 *	  The alarm "certificate expires" (config/certificates.c).
 */
#ifndef PAXOS_CONFIG_CERTIFICATES_H
#define PAXOS_CONFIG_CERTIFICATES_H

#include "nodes/pg_list.h"

/* Raises or clears it.  'members' is a list of PaxosMember, and empty outside a cluster. */
extern void paxos_certificates_look(List *members);

#endif /* PAXOS_CONFIG_CERTIFICATES_H */
