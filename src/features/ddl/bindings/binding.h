/*
 * binding.h
 *	  Replicated DDL must not be bound to what another role has created on one node.
 */
#ifndef PAXOS_DDL_BINDINGS_BINDING_H
#define PAXOS_DDL_BINDINGS_BINDING_H

#include "catalog/objectaddress.h"

#include "command/command.h"

/*
 * May this object of this node stand for one that belongs to role 'owner' on the origin?  That requires the same
 * owner or a superuser.  Returns NULL, or the reason why not.  'owner' can be NULL, and then only a superuser will do.
 */
extern char *paxos_binding_objection(const ObjectAddress *object, const char *owner);

/* Raise that reason, if any, as an error of this node: the command or snapshot is tried again until it is repaired. */
extern void paxos_binding_raise(const char *objection);
extern void paxos_binding_check(const ObjectAddress *object, const char *owner);

/* Both for the function of a trigger.  A superuser's will do only if 'owner' could use it on this node. */
extern char *paxos_binding_trigger_objection(Oid function, const char *owner);
extern void paxos_binding_check_trigger(Oid function, const char *owner);

/*
 * The same for a schema that gets an object of role 'owner', and belongs to 'schema_owner' on the origin.  Either
 * role will do.  The second form is an SQL expression for another node, which returns the reason or null.
 */
extern void paxos_binding_check_schema(Oid nsp, const char *owner, const char *schema_owner);
extern char *paxos_binding_schema_query(const char *schema, const char *owner,
										const char *schema_owner);

/* The same for an object that is about to be given to 'owner'.  A superuser's will do only for another superuser. */
extern void paxos_binding_check_transfer(const ObjectAddress *object, const char *owner);

/* The same for a shell that a new operator of this name would fill.  Here a superuser's will not do. */
extern void paxos_binding_check_shell(ObjectWithArgs *name, const char *owner);

/* The same for the commutator and negator of an operator that has just been created.  Other objects have none. */
extern void paxos_binding_check_partners(const ObjectAddress *object, const char *owner);

/* On the origin: adds its local casts and its extensions to the command, if that needs them. */
extern void paxos_binding_send(PaxosDdlOp *op);

/* Until the transaction ends, or the next call, these are expected.  NULL: any are. */
extern void paxos_binding_expect(const PaxosDdlOp *op);

/* The same for casts alone: any other local cast of a user's type is an error of this node.  NULL: none is. */
extern void paxos_binding_expect_casts(const char *casts);

/* Those others, a list of Form_pg_cast; and that error. */
extern List *paxos_binding_unexpected_casts(void);
extern void paxos_binding_refuse_cast(const char *description);

/* Before ALTER COLUMN TYPE, whose expression is not stored. */
extern void paxos_binding_check_conversion(Oid table, const AlterTableCmd *cmd);

/* The learner has created or altered this object.  For a default, it is the table and the column. */
extern void paxos_binding_note(Oid class_id, Oid object_id, int sub_id);

/* It has created this object, or is about to replace its definition.  Later definitions may refer to it. */
extern void paxos_binding_note_defined(Oid class_id, Oid object_id);

/*
 * A session begins or ends a step of a transaction.  Once it has committed that, no node can refuse it.  So it notes objects
 * as the learner does, and checks what they refer to.
 */
extern bool paxos_binding_in_step;
extern void paxos_binding_step(bool begins);

/* The owners of those members, since the last call.  They were superusers, and must be at the slot. */
extern List *paxos_binding_take_member_owners(void);

/* Does this part of a local object use a cast or an extension that an ordinary role has on this node, and the origin lacks? */
extern bool paxos_binding_differs_from_origin(const ObjectAddress *part);

/* After a statement: checks what the noted objects refer to. */
extern void paxos_binding_check_noted(void);

extern void paxos_binding_forget_all(void);

#endif /* PAXOS_DDL_BINDINGS_BINDING_H */
