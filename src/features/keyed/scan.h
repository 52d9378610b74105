/*
 * scan.h
 *	  The custom scan in the place of the plan of a keyed operation (plan.c).
 */
#ifndef PAXOS_KEYED_SCAN_H
#define PAXOS_KEYED_SCAN_H

#include "nodes/extensible.h"

#include "command/command.h"

/* The custom scan that carries out a keyed operation. */
extern const CustomScanMethods paxos_keyed_scan;

/* After ExecutorStart(), which has checked the privileges. */
extern void paxos_keyed_scan_note_checked(PlanState *node, PaxosChecked checked);

/* An expression of the target list, of one row of VALUES. */
extern Node *paxos_keyed_over_values(Node *expr, List *values);

#endif /* PAXOS_KEYED_SCAN_H */
