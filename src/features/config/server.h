/*
 * server.h
 *	  What the functions for shared settings cannot do in SQL (config/server.c).
 */
#ifndef PAXOS_CONFIG_SERVER_H
#define PAXOS_CONFIG_SERVER_H

/* EXECUTE is not enough, because some settings run programs. */
extern void paxos_settings_require_superuser(void);

#endif /* PAXOS_CONFIG_SERVER_H */
