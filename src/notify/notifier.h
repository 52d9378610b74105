/*
 * notifier.h
 *	  The process "paxos notifier" (notify/notifier.c).
 */
#ifndef PAXOS_NOTIFY_NOTIFIER_H
#define PAXOS_NOTIFY_NOTIFIER_H

#include "base/compat.h"

extern PGDLLEXPORT void paxos_notifier_main(Datum arg);

#endif /* PAXOS_NOTIFY_NOTIFIER_H */
