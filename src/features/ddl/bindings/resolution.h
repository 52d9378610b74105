/*
 * resolution.h
 *	  The objects that decide what the text of DDL means, although it does not depend on them (ddl/bindings/resolution.c).
 */
#ifndef PAXOS_DDL_BINDINGS_RESOLUTION_H
#define PAXOS_DDL_BINDINGS_RESOLUTION_H

#include "catalog/objectaddress.h"
#include "catalog/pg_cast.h"

#include "command/command.h"
#include "tables/table.h"

/*
 * An extension is no replicated object, and has no number.  The last ALTER or DROP of any extension is recorded as a
 * change of this internal table, which every node and every snapshot has.
 */
#define PAXOS_EXTENSIONS_CHANGED_IN PAXOS_KV_VERSION_TABLE_ID

/* The consensus table or replicated object that 'part' is, or is a part of.  Returns false if there is none. */
extern bool paxos_replicated_whole(const ObjectAddress *part, ObjectAddress *whole);

extern bool paxos_can_have_expressions(const PaxosDdlOp *op);

/* The replicated casts, of ObjectAddress *. */
extern List *paxos_replicated_casts(void);

/*
 * PostgreSQL takes a call with one argument for a cast to this type, unless a function matches exactly.  InvalidOid if there
 * is none, or only an array type, which gives way (ddl/apply/names.c).
 */
extern Oid paxos_type_for_call(Oid schema, const char *name);

/*
 * The functions or operators that have the schema and name of this one, itself included, and such a type.  NIL if it has no
 * other.  For a type, the functions whose calls it or its constructors could capture.
 */
extern List *paxos_overloads_of(const ObjectAddress *object);

/* The functions, operators and such types that have a name in the text of the command. */
extern List *paxos_overloads_mentioned(const PaxosDdlOp *op);

/* The number of the last change of one of them, or of a cast that can make one match a call. */
extern int64 paxos_overloads_last_change(const char *sql);

/* Can the expressions of the command have values of one of its types? */
extern bool paxos_may_use_cast(const PaxosDdlOp *op, const FormData_pg_cast *cast);

/* Add the casts that the command may use to the objects that it needs. */
extern void paxos_need_casts(PaxosDdlOp *op);

/* The name of the dictionary that a thesaurus has in its options.  NIL for other objects. */
extern List *paxos_subdictionary_name(const ObjectAddress *object);

/* That dictionary as a learner finds it, or InvalidOid. */
extern Oid paxos_subdictionary(const ObjectAddress *object);

/* Add that dictionary, as this session finds it, to the objects that the command needs. */
extern void paxos_need_subdictionary(PaxosDdlOp *op, const ObjectAddress *object);

/*
 * The number of the last committed change of any of these objects, or of the replicated table or object that it is a
 * part of; 0 if there is none.
 */
extern int64 paxos_last_change_of(const List *objects);

/* The same for the casts, overloads, row types and extensions that the command may use.  Compare it with PaxosDdlOp.unseen. */
extern int64 paxos_resolution_last_change(const PaxosDdlOp *op);
extern bool paxos_resolution_has_changed(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_BINDINGS_RESOLUTION_H */
