/*
 * table.c
 *	  The tables and sequences of a replicated extension, at the slots of its commands.
 *
 * A script works on ordinary tables, and its rows can differ between nodes: it may call now(), or read a file.  So a step of its
 * own then makes each table an empty consensus table, which is always logged, and the origin's rows follow in the write set (extensions/adopt.c).
 * During an update script the tables are ordinary ones again, but keep their numbers.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "utils/lsyscache.h"

#include "apply/write_set.h"
#include "base/error.h"
#include "command/ddl_option.h"
#include "convert/access_method.h"
#include "convert/apply.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "extensions/member.h"
#include "extensions/record.h"
#include "extensions/table.h"
#include "sequences/ordered_catalog.h"
#include "session/yield.h"
#include "tables/cascade.h"
#include "tables/object.h"
#include "tables/table.h"

char *
paxos_extension_table_layout(Oid relid)
{
	return linitial(paxos_ddl_texts_of(
		"SELECT coalesce(string_agg(CASE WHEN attisdropped THEN '-' ELSE attname || ' ' ||"
		" (SELECT typname FROM pg_type WHERE oid = atttypid) END, ', ' ORDER BY attnum), '')"
		" FROM pg_attribute WHERE attrelid = $1 AND attnum > 0",
		relid));
}

static bool
has_storage(Oid relid)
{
	return get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE;
}

void
paxos_extension_release_tables(const PaxosDdlOp *op)
{
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_ddl_lock_table(op->table_ids[i], AccessExclusiveLock);

		if (OidIsValid(relid) && get_rel_relkind(relid) == RELKIND_RELATION)
			paxos_method_heap(relid);
	}
	CommandCounterIncrement();
}

static void
report_difference(const PaxosDdlOp *op, const RangeVar *name)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the script of extension \"%s\" has not made \"%s\" as on the node where "
					"the statement was issued",
					op->schema, name->relname),
			 errhint("Install the same files of the extension on this node.")));
}

static Oid
lock_member(const PaxosDdlOp *op, const RangeVar *name)
{
	Oid relid = get_relname_relid(name->relname, paxos_ddl_schema_here(name->schemaname));

	if (!OidIsValid(relid) || !paxos_lock_for_apply(relid, AccessExclusiveLock) ||
		getExtensionOfObject(RelationRelationId, relid) != get_extension_oid(op->schema, false))
		report_difference(op, name);
	return relid;
}

void
paxos_extension_adopt_table(const PaxosDdlOp *op, const AlterTableStmt *stmt, int64 number)
{
	Oid relid = lock_member(op, stmt->relation);
	ListCell *lc;

	if (strcmp(paxos_extension_table_layout(relid), paxos_ddl_option(op, PAXOS_OPTION_LAYOUT)) != 0)
		report_difference(op, stmt->relation);
	foreach (lc, lcons_oid(relid, getOwnedSequences(relid)))
		paxos_make_logged(lfirst_oid(lc));
	if (has_storage(relid))
	{
		paxos_ddl_empty(relid);
		paxos_method_paxos(relid);
	}
	if (paxos_table_id(relid) == 0)
		paxos_ddl_record_table(number, relid, 0);
	CommandCounterIncrement();
}

void
paxos_extension_adopt_sequence(const PaxosDdlOp *op, const AlterSeqStmt *stmt, int64 number)
{
	ObjectAddress sequence = {RelationRelationId, lock_member(op, stmt->sequence), 0};
	px_sequence_position position = {defGetInt64(linitial_node(DefElem, stmt->options)),
									 paxos_ddl_option(op, PAXOS_OPTION_CALLED) != NULL};

	paxos_make_logged(sequence.objectId);
	paxos_ordered_create(sequence.objectId, &position);
	if (paxos_converted_kind(&sequence) == PAXOS_CONVERTED_OBJECT)
		paxos_object_record(number, &sequence, 0);
}

/* ---- a node that leaves, or loads a snapshot ---- */

void
paxos_extensions_detach_objects(void)
{
	ListCell *le;
	ListCell *lc;

	foreach (le, paxos_replicated_extensions())
	{
		foreach (lc, paxos_extension_members(lfirst_oid(le)))
		{
			const ObjectAddress *member = lfirst(lc);

			if (paxos_object_id(member->classId, member->objectId) != 0 &&
				!paxos_object_is_sequence(member))
				paxos_member_detach(member);
		}
	}
}

/* The first column or other part that would keep a replicated object from being dropped. */
static bool
find_user_of_objects(Oid relid, ObjectAddress *user)
{
	ListCell *lp;
	ListCell *lc;

	foreach (lp, paxos_table_parts(relid))
	{
		foreach (lc, paxos_dependencies_of(lfirst(lp)))
		{
			const FormData_pg_depend *d = lfirst(lc);
			int64 id;

			if (d->deptype != DEPENDENCY_NORMAL || d->refclassid == NamespaceRelationId ||
				(d->objid == relid && d->objsubid == 0) ||
				paxos_object_place(&(ObjectAddress){d->refclassid, d->refobjid, 0}, &id) !=
					PAXOS_PLACE_OBJECT)
				continue;
			ObjectAddressSubSet(*user, d->classid, d->objid, d->objsubid);
			*user = paxos_cascade_whole(user);
			return true;
		}
	}
	return false;
}

static void
make_table_local(Oid relid)
{
	ObjectAddress user;

	(void) paxos_lock_for_apply(relid, AccessExclusiveLock);
	paxos_ddl_lock_parts(relid);
	paxos_ddl_forget_table(paxos_table_id(relid), relid);
	CommandCounterIncrement();
	if (has_storage(relid))
		paxos_method_heap(relid);
	while (find_user_of_objects(relid, &user))
	{
		performDeletion(&user, DROP_CASCADE,
						PERFORM_DELETION_QUIETLY | PERFORM_DELETION_SKIP_EXTENSIONS |
							PERFORM_DELETION_INTERNAL);
		CommandCounterIncrement();
	}
}

static void
make_sequence_local(Oid relid)
{
	int64 id = paxos_object_id(RelationRelationId, relid);

	(void) paxos_lock_for_apply(relid, AccessExclusiveLock);
	paxos_ordered_end(relid);
	if (id != 0)
		paxos_object_forget(id);
}

void
paxos_extensions_make_tables_local(void)
{
	ListCell *le;
	ListCell *lc;

	foreach (le, paxos_replicated_extensions())
	{
		foreach (lc, paxos_extension_members(lfirst_oid(le)))
		{
			if (paxos_object_is_sequence(lfirst(lc)))
				make_sequence_local(((ObjectAddress *) lfirst(lc))->objectId);
		}
		foreach (lc, paxos_extension_tables(lfirst_oid(le)))
		{
			if (paxos_table_id(lfirst_oid(lc)) != 0)
				make_table_local(lfirst_oid(lc));
		}
	}
	paxos_objects_purge();
}
