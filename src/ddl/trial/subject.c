/*
 * subject.c
 *	  Has a trial changed the object that the command is about?
 *
 * A command carries its object by number, but PostgreSQL looks up the name again in the trial.  The user can make it find
 * another object, for example by renaming a schema of the search path.  The trial's success would then say nothing about
 * the command.  So the object access hook records what the trial creates, alters or drops.
 *
 * COMMENT, GRANT and some statements without an effect do not call that hook.  Privileges must therefore still be checked
 * by OID.
 *
 * State: the changes of the statement that is being tried.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_type.h"
#include "storage/ipc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "ddl/trial/subject.h"

typedef struct Change
{
	ObjectAddress object;
	bool is_new;
} Change;

typedef struct Recording
{
	MemoryContext context;
	List *changes;
} Recording;

static Recording *recording = NULL;

void
paxos_subject_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	MemoryContext caller;
	Change *change;

	if (recording == NULL || proc_exit_inprogress ||
		(access != OAT_POST_CREATE && access != OAT_POST_ALTER && access != OAT_DROP))
		return;
	caller = MemoryContextSwitchTo(recording->context);
	change = palloc(sizeof(Change));
	change->is_new = access == OAT_POST_CREATE && sub_id == 0;

	/* A new default is reported with the OID of its relation. */
	if (class_id == AttrDefaultRelationId && access == OAT_POST_CREATE)
		class_id = RelationRelationId;
	ObjectAddressSet(change->object, class_id, object_id);
	recording->changes = lappend(recording->changes, change);
	MemoryContextSwitchTo(caller);
}

/* The subject has been found.  A trial that skipped it would check nothing. */
static void
remove_if_exists(Node *stmt)
{
	if (IsA(stmt, AlterTableStmt))
		((AlterTableStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, AlterSeqStmt))
		((AlterSeqStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, AlterStatsStmt))
		((AlterStatsStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, RenameStmt))
		((RenameStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, AlterObjectSchemaStmt))
		((AlterObjectSchemaStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, DropStmt))
		((DropStmt *) stmt)->missing_ok = false;
}

List *
paxos_subject_try(PaxosUtility *u)
{
	Recording *outer = recording;
	Recording own = {CurrentMemoryContext, NIL};

	remove_if_exists(u->pstmt->utilityStmt);
	recording = &own;
	PG_TRY();
	{
		paxos_utility_next(u);
	}
	PG_FINALLY();
	{
		recording = outer;
	}
	PG_END_TRY();
	CommandCounterIncrement();
	return own.changes;
}

/* Attributes and the constraints of a domain stand for their type. */
static ObjectAddress
whole_of(ObjectAddress part)
{
	HeapTuple constraint = part.classId == ConstraintRelationId
							   ? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(part.objectId))
							   : NULL;
	Oid type = InvalidOid;

	if (HeapTupleIsValid(constraint))
		type = ((Form_pg_constraint) GETSTRUCT(constraint))->contypid;
	else if (part.classId == RelationRelationId &&
			 get_rel_relkind(part.objectId) == RELKIND_COMPOSITE_TYPE)
		type = get_rel_type_id(part.objectId);
	return OidIsValid(type) ? (ObjectAddress){TypeRelationId, type, 0} : part;
}

bool
paxos_subject_missed(const List *changes, const ObjectAddress *subject)
{
	bool missed = false;
	ListCell *lc;

	foreach (lc, changes)
	{
		const Change *change = lfirst(lc);
		ObjectAddress changed = whole_of(change->object);

		/* Default privileges have no name, and are not reported with their own OID. */
		if (changed.classId != subject->classId || changed.classId == DefaultAclRelationId)
			continue;
		if (changed.objectId == subject->objectId)
			return false;

		/* An event trigger may well create a table or type, whatever the statement does. */
		missed |= !change->is_new || (change->object.classId != RelationRelationId &&
									  change->object.classId != TypeRelationId);
	}
	return missed;
}

bool
paxos_subject_created(const List *changes, const ObjectAddress *subject)
{
	ListCell *lc;

	foreach (lc, changes)
	{
		const Change *change = lfirst(lc);

		if (change->is_new && change->object.classId == subject->classId &&
			change->object.objectId == subject->objectId)
			return true;
	}
	return false;
}

void
paxos_subject_report_missed(const char *name)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("the name of %s has passed to another object concurrently", name),
					errhint("The statement might succeed if retried.")));
}
