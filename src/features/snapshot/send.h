/*
 * send.h
 *	  A snapshot for this session's own use (snapshot/send.c).
 */
#ifndef PAXOS_SNAPSHOT_SEND_H
#define PAXOS_SNAPSHOT_SEND_H

#include "nodes/pg_list.h"

/*
 * In place of paxos.snapshot_open(): a snapshot of just these consensus tables, which the caller has locked.
 * Unless 'definitions', paxos.snapshot_parts() leaves out CREATE TABLE, and so does not check the columns.
 */
extern void paxos_snapshot_open_tables(List *relids, bool definitions);
extern void paxos_snapshot_close(void);

extern void paxos_snapshot_send_before_commit(void);
extern void paxos_snapshot_send_forget(void);

#endif /* PAXOS_SNAPSHOT_SEND_H */
