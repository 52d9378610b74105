/*
 * database_settings.h
 *	  Settings that may have a value for each database with a cluster (base/database_settings.c).
 */
#ifndef PAXOS_BASE_DATABASE_SETTINGS_H
#define PAXOS_BASE_DATABASE_SETTINGS_H

#include "utils/guc.h"

/* paxos.witness and paxos.leader_priority for this process's cluster. */
extern bool paxos_witness_here(void);
extern int paxos_leader_priority(void);

extern bool paxos_check_witness(char **value, void **extra, GucSource source);
extern bool paxos_check_leader_priority(char **value, void **extra, GucSource source);
extern const char *paxos_show_witness(void);
extern const char *paxos_show_leader_priority(void);

#endif /* PAXOS_BASE_DATABASE_SETTINGS_H */
