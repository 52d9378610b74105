/*
 * store.h
 *	  This node's copy of the shared settings (config/store.c).
 */
#ifndef PAXOS_CONFIG_STORE_H
#define PAXOS_CONFIG_STORE_H

#include "nodes/pg_list.h"
#include "utils/relcache.h"

#define PAXOS_SETTING_TABLE "setting"

typedef struct PaxosSetting
{
	char *name;
	char *value; /* as in postgresql.conf; NULL if it has been reset */
	int64 version;
	char *error; /* why this server has not adopted it, or NULL */
} PaxosSetting;

/* A list of PaxosSetting, oldest first. */
extern List *paxos_settings_read(Relation rel);

/* Replaces all rows.  The caller's lock must keep other writers out. */
extern void paxos_settings_write(Relation rel, List *settings);

extern PaxosSetting *paxos_setting_find(List *settings, const char *name);

/* Adds the setting to the list, unless that has the same version or a later one.  Returns whether it has. */
extern bool paxos_setting_merge(List **settings, PaxosSetting *setting);

#endif /* PAXOS_CONFIG_STORE_H */
