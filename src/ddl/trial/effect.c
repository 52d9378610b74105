/*
 * effect.c
 *	  What a statement has created, altered and dropped.
 *
 * The object access hook reports that while a trial runs, so nothing has to be inferred from the statement.  It is
 * not called for comments, for privileges, and for some flags of tables.
 *
 * State: the effect of the statement that is being tried.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "storage/ipc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/utility.h"
#include "ddl/trial/effect.h"
#include "ddl/apply/derived_key.h"

static PaxosEffect *recording = NULL;

/* The hook is called before the catalog rows are deleted. */
static PaxosDropped *
describe_dropped(const ObjectAddress *object, const ObjectAccessDrop *drop)
{
	PaxosDropped *dropped = palloc(sizeof(PaxosDropped));
	HeapTuple constraint = object->classId == ConstraintRelationId
							   ? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(object->objectId))
							   : NULL;

	*dropped = (PaxosDropped){*object, (drop->dropflags & PERFORM_DELETION_INTERNAL) != 0};
	if (constraint != NULL)
	{
		dropped->table = ((Form_pg_constraint) GETSTRUCT(constraint))->conrelid;
		dropped->name = NameStr(((Form_pg_constraint) GETSTRUCT(constraint))->conname);
	}
	else if (object->classId == RelationRelationId)
	{
		dropped->table = IndexGetRelation(object->objectId, true);
		dropped->name = get_rel_name(object->objectId);
	}
	return dropped;
}

void
paxos_effect_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	MemoryContext caller;
	ObjectAddress *object;

	if (recording == NULL || proc_exit_inprogress)
		return;
	caller = MemoryContextSwitchTo(recording->context);
	object = palloc(sizeof(ObjectAddress));
	ObjectAddressSubSet(*object, class_id, object_id, sub_id);
	if (access == OAT_DROP)
		recording->dropped = lappend(recording->dropped, describe_dropped(object, arg));
	else if (access == OAT_POST_CREATE)
		recording->created = lappend(recording->created, object);
	else
		recording->altered = lappend(recording->altered, object);
	MemoryContextSwitchTo(caller);
}

static void
execute(void *u)
{
	paxos_utility_next(u);
}

PaxosEffect *
paxos_effect_of(PaxosUtility *u)
{
	PaxosEffect *outer = recording;
	PaxosEffect *effect = palloc0(sizeof(PaxosEffect));

	effect->context = CurrentMemoryContext;
	recording = effect;
	PG_TRY();
	{
		paxos_run_past_derived_keys(u->pstmt->utilityStmt, execute, u);
	}
	PG_FINALLY();
	{
		recording = outer;
	}
	PG_END_TRY();
	CommandCounterIncrement();
	return effect;
}

bool
paxos_effect_created(const PaxosEffect *effect, Oid class_id, Oid object_id, int column)
{
	ListCell *lc;

	foreach (lc, effect->created)
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->objectId == object_id && object->classId == class_id &&
			object->objectSubId == column)
			return true;
	}
	return false;
}

const PaxosDropped *
paxos_effect_dropped(const PaxosEffect *effect, Oid table, const char *name)
{
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);

		if (dropped->table == table && strcmp(dropped->name, name) == 0)
			return dropped;
	}
	return NULL;
}

bool
paxos_effect_rebuilt(const PaxosEffect *effect, Oid table, const char *name)
{
	const PaxosDropped *dropped = paxos_effect_dropped(effect, table, name);

	return dropped != NULL && dropped->is_internal;
}
