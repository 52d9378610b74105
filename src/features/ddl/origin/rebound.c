/*
 * rebound.c
 *	  Definitions whose calls move to another schema when a column changes its type.
 *
 * PostgreSQL prints the column's constraints, indexes and statistics, and parses them again with the session's search path.
 * So "a <> b" gets the operator of citext.  A command is executed without that path, and every call would stay in its
 * schema.  Where the trial has moved one, the definition is therefore dropped before the statement, and created after it as the
 * trial has left it.  These are ordinary statements of one transaction (ddl/origin/split_table.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_statistic_ext.h"
#include "commands/comment.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"

#include "ddl/origin/rebound.h"
#include "replicated/database.h"
#include "tables/object.h"
#include "tables/table.h"

static void
add_comment(PaxosRebound *rebound, const char *kind, const ObjectAddress *part)
{
	char *comment = GetComment(part->objectId, part->classId, 0);

	if (comment != NULL)
		rebound->create = lappend(rebound->create, psprintf("COMMENT ON %s %s IS %s", kind,
															getObjectIdentity(part, false),
															quote_literal_cstr(comment)));
}

/* An inherited one follows its parent's. */
static void
add_constraint(PaxosRebound *rebound, const ObjectAddress *part)
{
	HeapTuple row = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(part->objectId));
	const FormData_pg_constraint *form = (Form_pg_constraint) GETSTRUCT(row);

	if (OidIsValid(form->contypid))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot change the functions or operators that %s of type %s calls",
							   getObjectDescription(part, false), format_type_be(form->contypid)),
						errdetail("Every node parses it again, without the search path."),
						errhint("Drop the constraint first, and add it again afterwards.")));
	if (!form->conislocal)
		return;
	rebound->drop = lappend(rebound->drop, psprintf("ALTER TABLE %s DROP CONSTRAINT %s",
													paxos_qualified_name(form->conrelid),
													quote_identifier(NameStr(form->conname))));
	rebound->create = lappend(rebound->create, pg_get_constraintdef_command(part->objectId));
	add_comment(rebound, "CONSTRAINT", part);
}

static void
add_index(PaxosRebound *rebound, const ObjectAddress *part)
{
	Oid index = part->objectId;
	ObjectAddress constraint = {ConstraintRelationId, get_index_constraint(index), 0};

	if (get_rel_relispartition(index))
		return;
	if (OidIsValid(constraint.objectId))
		add_constraint(rebound, &constraint);
	else
	{
		rebound->drop =
			lappend(rebound->drop, psprintf("DROP INDEX %s", paxos_qualified_name(index)));
		rebound->create = lappend(rebound->create, pg_get_indexdef_string(index));
	}
	add_comment(rebound, "INDEX", part);
	if (get_index_isclustered(index))
		rebound->create =
			lappend(rebound->create, psprintf("ALTER TABLE %s CLUSTER ON %s",
											  paxos_qualified_name(IndexGetRelation(index, false)),
											  quote_identifier(get_rel_name(index))));
}

static void
add_statistics(PaxosRebound *rebound, const ObjectAddress *part)
{
	char *name = getObjectIdentity(part, false);

	rebound->drop = lappend(rebound->drop, psprintf("DROP STATISTICS %s", name));
	rebound->create = lappend(rebound->create, pg_get_statisticsobjdef_string(part->objectId));
	add_comment(rebound, "STATISTICS", part);
	if (paxos_object_owner(part) != GetUserId())
		rebound->create =
			lappend(rebound->create,
					psprintf("ALTER STATISTICS %s OWNER TO %s", name,
							 quote_identifier(GetUserNameFromId(paxos_object_owner(part), false))));
}

PaxosRebound
paxos_rebound_of(const PaxosEffect *effect)
{
	PaxosRebound rebound = {0};
	ListCell *lc;

	foreach (lc, paxos_effect_rebound(effect))
	{
		const ObjectAddress *part = lfirst(lc);

		if (part->classId == ConstraintRelationId)
			add_constraint(&rebound, part);
		else if (part->classId == RelationRelationId)
			add_index(&rebound, part);
		else if (paxos_database_replicated()) /* otherwise statistics are each node's own */
			add_statistics(&rebound, part);
	}
	return rebound;
}
