/*
 * members_built_ins.h
 *	  Asking whether other members have changed built-in objects (ddl/bindings/members_built_ins.c).
 */
#ifndef PAXOS_DDL_BINDINGS_MEMBERS_BUILT_INS_H
#define PAXOS_DDL_BINDINGS_MEMBERS_BUILT_INS_H

#include "nodes/pg_list.h"

/* These objects (ObjectAddress *) are original here.  55000 if a function or text search object among them is not elsewhere. */
extern void paxos_members_compare_built_ins(const List *objects);

#endif /* PAXOS_DDL_BINDINGS_MEMBERS_BUILT_INS_H */
