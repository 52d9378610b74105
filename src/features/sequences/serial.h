/*
 * serial.h
 *	  The sequence of a serial column becomes a replicated object (sequences/serial.c).
 */
#ifndef PAXOS_SEQUENCES_SERIAL_H
#define PAXOS_SEQUENCES_SERIAL_H

#include "base/utility.h"

/* Before a statement is routed: does that for the sequences that it could not use otherwise. */
extern void paxos_serial_prepare(PaxosUtility *u);

#endif /* PAXOS_SEQUENCES_SERIAL_H */
