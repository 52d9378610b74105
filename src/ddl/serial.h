/*
 * serial.h
 *	  The sequence of a serial column becomes a replicated object (ddl/serial.c).
 */
#ifndef PAXOS_DDL_SERIAL_H
#define PAXOS_DDL_SERIAL_H

#include "base/utility.h"

/* Before a statement is routed: does that for the sequences that it could not use otherwise. */
extern void paxos_serial_prepare(PaxosUtility *u);

#endif /* PAXOS_DDL_SERIAL_H */
