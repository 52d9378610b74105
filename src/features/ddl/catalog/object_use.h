/*
 * object_use.h
 *	  What uses an object that every node has, and what it uses: which of them a command needs, and which
 *	  keep it from being dropped.
 */
#ifndef PAXOS_DDL_CATALOG_OBJECT_USE_H
#define PAXOS_DDL_CATALOG_OBJECT_USE_H

#include "catalog/objectaddress.h"
#include "catalog/pg_depend.h"
#include "nodes/pg_list.h"

#include "command/command.h"
#include "tables/object.h"

extern PaxosPlace paxos_object_place(const ObjectAddress *part, int64 *id);

/* Itself and what is made with it: array types, constraints of domains ... */
extern List *paxos_object_parts(const ObjectAddress *object);

extern List *paxos_object_uses(List *parts);

/* Is it a replicated object, or a member of one, that is dropped with one of these without CASCADE? */
extern bool paxos_object_goes_with(const ObjectAddress *user, List *parts);
extern bool paxos_is_family_member(Oid class_id);

/* A member of an operator family, or an entry of a publication: a part that can go while its object stays. */
extern bool paxos_is_member(Oid class_id);

/* The family of an operator class, or the replicated classes of a family: a statement about one can give members to the other. */
extern List *paxos_object_relatives(const ObjectAddress *object);

/* The OIDs of an operator's commutator and negator, unless that is the operator itself.  NIL for other objects. */
extern List *paxos_operator_partners(const ObjectAddress *object);

/* The numbers of the consensus tables that hold values of this type, in order. */
extern List *paxos_object_tables(const ObjectAddress *type);

/*
 * The parts of a type, and of the replicated types and row types that contain it at any depth.  PostgreSQL examines
 * the users of all of them before it changes the type.
 */
extern List *paxos_object_containers(Oid type);

/* A command needs this object, as it is now; or all that this new one refers to.
 * 0A000 for what is of this node alone. */
extern void paxos_object_need(PaxosDdlOp *op, int64 id);
extern void paxos_object_need_use(PaxosDdlOp *op, int64 id); /* and its schema */
extern void paxos_object_need_table(PaxosDdlOp *op, int64 table_id);
extern void paxos_object_needs(PaxosDdlOp *op, const ObjectAddress *object);

/* The same for a statement that is being issued: 0A000 also for what a user has added to an extension. */
extern void paxos_object_needs_new(PaxosDdlOp *op, const ObjectAddress *object);

/* Does every node have this collation?  True for InvalidOid. */
extern bool paxos_object_collation_is_shared(Oid collation);

/* May a column of a consensus table be of this type?  If not, why: the end of a sentence. */
extern const char *paxos_object_type_trouble(Oid type);

/*
 * DROP TABLE of these consensus tables without CASCADE: 2BP01 if one of ours uses them.  And
 * after anything that may have taken some along with CASCADE: forget those that are gone.
 * 'version' is that of the command, at its slot; an origin applies the latest rules.
 */
extern void paxos_object_check_drop(const Oid *tables, int n, bool decided, int version);

/* The error if a view shows this column, whose type is to be changed; or if one of ours
 * refers to a table that is to be an ordinary one. */
extern void paxos_object_check_column(Oid table, const char *column, bool decided);
extern void paxos_object_check_leave(Oid table, bool decided, int version);
extern void paxos_objects_purge(void);

/* The addresses of those that have an owner, except for extensions. */
extern List *paxos_objects_in_schema(Oid nsp);

/* The OIDs of the schemas that hold the object or a part of it. */
extern List *paxos_object_schemas(const ObjectAddress *object);

extern bool paxos_use_is_of_trigger_function(const PaxosUse *use);

/*
 * Are triggers the only replicated users?  A trigger that was created with a local function can have another one on each
 * node, so an error about these uses need not be that of all nodes.
 */
extern bool paxos_uses_may_be_local(const List *uses);

#endif /* PAXOS_DDL_CATALOG_OBJECT_USE_H */
