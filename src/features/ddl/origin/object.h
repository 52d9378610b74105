/*
 * object.h
 *	  Objects that exist on every node (tables/object.c), made, changed, granted and dropped where
 *	  the statement is issued: tried, written down, sent.
 */
#ifndef PAXOS_DDL_ORIGIN_OBJECT_H
#define PAXOS_DDL_ORIGIN_OBJECT_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

#include "base/utility.h"
#include "command/command.h"

/*
 * In an attempt (ddl/origin/retry.h), which returns the answer.  False: something that the statement
 * speaks of or needs was changed meanwhile, and nothing was done.
 */

/*
 * Under paxos.ddl = all: a statement that makes an object of this type and (qualified) name.
 * 'relation' is the one for which a rule, trigger, policy or statistics object has been checked, or InvalidOid.
 */
extern bool paxos_object_create(PaxosUtility *u, ObjectType type, Node *name, Oid relation,
								bool replace);

/* A local schema, or local default privileges, become replicated as they are. */
extern bool paxos_object_adopt(PaxosUtility *u, const ObjectAddress *object);

/* The same for a function, which need not be the user's.  55000 if a member has another one of its name, or none although it must. */
extern bool paxos_object_adopt_function(Oid function, bool must_exist);

/* ALTER, COMMENT, CREATE OR REPLACE of one that there is. */
extern bool paxos_object_change(PaxosUtility *u, const ObjectAddress *object);

/* Options that would change nothing are left out. */
extern bool paxos_object_alter_sequence(PaxosUtility *u, const ObjectAddress *object);

/* 0A000 if this is an object that is changed through the log, or part of one. */
extern void paxos_object_refuse_change(Oid class_id, Oid object_id, bool dropped);

/* Tries the command on all members, and sends it.  False: something that it needs was changed meanwhile. */
pg_nodiscard extern bool paxos_object_send(PaxosUtility *u, PaxosDdlOp *op);

#endif /* PAXOS_DDL_ORIGIN_OBJECT_H */
