/*
 * adoption.c
 *	  A local object does not change while it becomes replicated.
 *
 * Replicated DDL and snapshots adopt a local object that has the name, definition and owner of a new one.  Until that
 * commits, sessions still take the object for local, so its owner could alter or drop it after it has been compared.
 *
 * PostgreSQL locks a relation for such a change, and any object for DROP and COMMENT, but not a type or function that is
 * altered or replaced.  A local statement therefore locks those in ROW EXCLUSIVE mode, before it checks that they are
 * still local.  That mode conflicts with adoption, and not with the use of the object.  A transaction that changes many, as
 * REASSIGN OWNED can, locks the rest together, by their owners.
 *
 * State: how many objects the transaction has locked.
 */
#include "postgres.h"

#include "access/relation.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "parser/parser.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "convert/convertible.h"
#include "ddl/apply/adoption.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/object.h"
#include "session/yield.h"
#include "tables/object.h"

static void
lock(const ObjectAddress *object, Oid owner)
{
	Oid relid = InvalidOid;

	if (object->classId == RelationRelationId)
		relid = object->objectId;
	else
	{
		paxos_lock_object_for_apply(AuthIdRelationId, owner, ShareLock);
		paxos_lock_object_for_apply(object->classId, object->objectId, ShareLock);
	}
	if (object->classId == TypeRelationId)
		relid = get_typ_typrelid(object->objectId);
	if (OidIsValid(relid))
		(void) paxos_lock_for_apply(relid, ShareUpdateExclusiveLock);
}

bool
paxos_adoption_find(ObjectType type, Node *name, ObjectAddress *object)
{
	Oid locked = InvalidOid;
	Oid owner = InvalidOid;
	int64 id;

	while (paxos_object_find(type, name, object))
	{
		if (paxos_object_place(object, &id) != PAXOS_PLACE_LOCAL ||
			(object->objectId == locked && paxos_object_owner(object) == owner))
			return true;
		locked = object->objectId;
		owner = paxos_object_owner(object);
		lock(object, owner);
	}
	return false;
}

List *
paxos_adoption_extras(const ObjectAddress *object)
{
	List *extras = NIL;
	ListCell *lc;

	foreach (lc, paxos_object_rest(object, false))
	{
		const Node *stmt = linitial_node(RawStmt, raw_parser(lfirst(lc), RAW_PARSE_DEFAULT))->stmt;

		if (IsA(stmt, AlterDomainStmt) ||
			(IsA(stmt, AlterTableStmt) && ((const AlterTableStmt *) stmt)->objtype == OBJECT_VIEW))
			extras = lappend(extras, lfirst(lc));
	}
	return extras;
}

static void
check_replicated(Oid view, Oid class_id, Oid object_id)
{
	ObjectAddress part = {class_id, object_id, 0};

	if (paxos_object_id(class_id, object_id) == 0)
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_OBJECT),
				 errmsg("local %s blocks replication", getObjectDescription(&part, false)),
				 errdetail("View \"%s\" would have it on one node only.", get_rel_name(view)),
				 errhint("Drop it on that node first.")));
}

void
paxos_adoption_check_view(const ObjectAddress *object)
{
	Oid view = object->objectId;
	Relation rel;

	if (object->classId != RelationRelationId || get_rel_relkind(view) != RELKIND_VIEW)
		return;
	rel = relation_open(view, AccessShareLock);
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
		check_replicated(view, TriggerRelationId, rel->trigdesc->triggers[i].tgoid);
	for (int i = 0; rel->rd_rules != NULL && i < rel->rd_rules->numLocks; i++)
	{
		if (rel->rd_rules->rules[i]->event != CMD_SELECT)
			check_replicated(view, RewriteRelationId, rel->rd_rules->rules[i]->ruleId);
	}
	relation_close(rel, AccessShareLock);
	paxos_require_convertible(view, ERRCODE_DUPLICATE_OBJECT);
}

/* A schema is locked if it really changes (hooks/dependents.c).  Any role may "give" one to its owner. */
void
paxos_adoption_exclude(const ObjectAddress *object)
{
	static LocalTransactionId counted_in = InvalidLocalTransactionId;
	static int n_locked = 0;

	if (object->classId == RelationRelationId || object->classId == NamespaceRelationId)
		return;
	if (counted_in != PaxosMyTransaction())
		n_locked = 0;
	counted_in = PaxosMyTransaction();
	if (n_locked == max_locks_per_xact && getObjectIdentity(object, true) != NULL)
		LockDatabaseObject(AuthIdRelationId, paxos_object_owner(object), 0, RowExclusiveLock);
	else
		LockDatabaseObject(object->classId, object->objectId, 0, RowExclusiveLock);
	n_locked = Min(n_locked + 1, max_locks_per_xact);
}
