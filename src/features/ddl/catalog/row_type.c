/*
 * row_type.c
 *	  Columns that have the row type of another consensus table.
 *
 * That table is the *source*, and the table with the column its *user*.  A change of the source's columns changes the text
 * of the user's values, so its command lists the users, too (ddl/origin/attribute.c).  Their write sets then conflict with it.
 *
 * That list must still be complete at the slot.  So DDL on a user counts as a change of its sources, and is retried if one of
 * them has changed since its trial.  Of two concurrent statements, the later one thus begins again.
 *
 * A snapshot has the sources before their users (snapshot/load.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/transam.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "command/ddl_option.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "tables/extension_member.h"
#include "tables/table.h"
#include "values/inner_types.h"

Oid
paxos_row_type_source(Oid type)
{
	Oid relid = InvalidOid;

	if (type >= FirstNormalObjectId)
		relid = get_typ_typrelid(type_is_array(type) ? get_element_type(type) : type);
	return get_rel_relkind(relid) != RELKIND_COMPOSITE_TYPE ? relid : InvalidOid;
}

const char *
paxos_row_type_trouble(Oid source)
{
	if (get_rel_relkind(source) == RELKIND_VIEW)
		return "it is the row type of a view";
	if (paxos_table_id(source) == 0)
		return "it is the row type of a table that is not a consensus table";
	if (OidIsValid(paxos_extension_of(RelationRelationId, source)) ||
		PaxosTableIsOwn(paxos_table_id(source)))
		return "it is the row type of an extension's table";
	if (list_member_oid(paxos_types_within(get_rel_type_id(source)), REGCONFIGOID))
		return "it has a field of type regconfig";
	return NULL;
}

List *
paxos_row_type_sources(Oid table)
{
	List *tables = list_make1_oid(table);

	/* The list grows on the way. */
	for (int i = 0; i < list_length(tables); i++)
	{
		Relation rel = relation_open(list_nth_oid(tables, i), AccessShareLock);

		for (int j = 0; j < RelationGetNumberOfAttributes(rel); j++)
		{
			Oid source = paxos_row_type_source(TupleDescAttr(RelationGetDescr(rel), j)->atttypid);

			if (OidIsValid(source))
				tables = list_append_unique_oid(tables, source);
		}
		relation_close(rel, AccessShareLock);
	}
	return list_delete_first(tables);
}

List *
paxos_row_type_users(Oid source)
{
	List *tables = list_make1_oid(source);
	ListCell *lc;

	/* The list grows on the way. */
	for (int i = 0; i < list_length(tables); i++)
	{
		ObjectAddress type = {TypeRelationId, get_rel_type_id(list_nth_oid(tables, i)), 0};

		foreach (lc, OidIsValid(type.objectId) ? paxos_object_uses(paxos_object_parts(&type)) : NIL)
		{
			const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;

			if (user->classId == RelationRelationId && user->objectSubId != 0 &&
				paxos_table_id(user->objectId) != 0)
				tables = list_append_unique_oid(tables, user->objectId);
		}
	}
	return list_delete_first(tables);
}

/* A user has more sources than any of its sources. */
List *
paxos_row_type_order(const List *tables)
{
	List *counts = NIL;
	List *order = NIL;
	ListCell *lc;

	foreach (lc, tables)
		counts = lappend_int(counts, list_length(paxos_row_type_sources(lfirst_oid(lc))));
	for (int count = 0; list_length(order) < list_length(tables); count++)
	{
		foreach (lc, counts)
		{
			if (lfirst_int(lc) == count)
				order = lappend_int(order, foreach_current_index(lc));
		}
	}
	return order;
}

/* ---- commands ---- */

typedef struct Source
{
	int64 table_id;
	int64 altered;
} Source;

static List *
sources_in(const PaxosDdlOp *op, px_slot slot)
{
	List *sources = NIL;

	for (int i = 0; i < 2 * op->n_settings; i += 2)
	{
		Source *source;
		char *rest;

		if (strcmp(op->settings[i], PAXOS_OPTION_ROW_TYPE) != 0)
			continue;
		source = palloc(sizeof(Source));
		source->table_id = px_number_at(strtoi64(op->settings[i + 1], &rest, 10), slot);
		source->altered = px_number_at(strtoi64(rest, NULL, 10), slot);
		sources = lappend(sources, source);
	}
	return sources;
}

/* A command has room for 255 options. */
#define MAX_SOURCES 200

void
paxos_row_types_need(PaxosDdlOp *op, Oid table)
{
	ListCell *lc;

	foreach (lc, list_difference_oid(paxos_row_type_sources(table),
									 paxos_row_types_needed(op, PX_OPEN_SLOT)))
	{
		Oid source = lfirst_oid(lc);
		int64 table_id = paxos_table_id(source);
		int64 schema = paxos_object_id(NamespaceRelationId, get_rel_namespace(source));

		if (paxos_row_type_trouble(source) != NULL)
			continue; /* that of a local extension, or rejected elsewhere */
		if (op->n_settings >= MAX_SOURCES)
			ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
							errmsg("the statement uses the row types of too many tables")));
		paxos_ddl_add_option(
			op, PAXOS_OPTION_ROW_TYPE,
			psprintf(INT64_FORMAT " " INT64_FORMAT, table_id, paxos_table_altered(table_id)));
		if (schema != 0)
			paxos_object_need(op, schema);
	}
}

List *
paxos_row_types_needed(const PaxosDdlOp *op, px_slot slot)
{
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, sources_in(op, slot))
		relids = lappend_oid(relids, paxos_table_relid(((Source *) lfirst(lc))->table_id));
	return list_difference_oid(relids, list_make1_oid(InvalidOid));
}

bool
paxos_row_types_unaltered(const PaxosDdlOp *op, px_slot slot)
{
	ListCell *lc;

	foreach (lc, sources_in(op, slot))
	{
		const Source *source = lfirst(lc);

		if (!OidIsValid(paxos_table_relid(source->table_id)) ||
			paxos_table_altered(source->table_id) != source->altered)
			return false;
	}
	return true;
}
