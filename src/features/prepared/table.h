/*
 * table.h
 *	  The table paxos.prepared (prepared/table.c).
 */
#ifndef PAXOS_PREPARED_TABLE_H
#define PAXOS_PREPARED_TABLE_H

#include "command/command.h"

#define PAXOS_PREPARED_TABLE "prepared"

typedef struct PaxosPrepared
{
	px_slot slot;
	px_node origin;
	PaxosPreparation as; /* without its tables */
	bool has_ddl;
} PaxosPrepared;

/* ---- any process; these show the latest state, and nothing if there is no extension ---- */

/* NULL if there is none. */
extern PaxosPrepared *paxos_prepared_find(const char *gid);

/* PaxosPrepared, oldest first. */
extern List *paxos_prepared_all(void);

/* The role on this node, or InvalidOid. */
extern Oid paxos_prepared_owner(const PaxosPreparation *as);
extern void paxos_prepared_set_owner(PaxosPreparation *as, Oid role);

/* Error 55000 if there are any; or, if 'force', a warning that they are discarded. */
extern void paxos_prepared_check_none(const char *action, bool force);

/* ---- learner ---- */

extern void paxos_prepared_insert(const PaxosPrepared *entry, px_bytes command, bool pins_rows);
extern void paxos_prepared_delete(const char *gid);

/* The command of an entry that exists.  'pins_rows' may be NULL. */
extern PaxosCommand paxos_prepared_command(const char *gid, bool *pins_rows);

#endif /* PAXOS_PREPARED_TABLE_H */
