/*
 * name_parts.c
 *	  The objects on which the names in the text of DDL depend.
 *
 * Other nodes look up each name again, for some statements with the privileges of a role.  That fails if a
 * schema in the name has been renamed or closed since, or an argument type of a function has been renamed.  An
 * autocommit statement then fails on all nodes alike.  But the origin of a transaction does not execute its DDL
 * again, so it would commit what no other node can apply.  Therefore a transaction locks these objects
 * (table_locks/object_lock.c), and checks them before it commits (ddl/origin/referred.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "parser/scanner.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "ddl/catalog/name_parts.h"
#include "ddl/catalog/object_use.h"
#include "tables/object.h"
#include "tables/table.h"

static void
add_schema(PaxosDdlOp *parts, Oid schema)
{
	int64 id = OidIsValid(schema) ? paxos_object_id(NamespaceRelationId, schema) : 0;

	if (id != 0)
		paxos_object_need(parts, id);
}

/* Every identifier before a dot.  If it is an alias that is called like a schema, no harm is done. */
static void
add_qualifiers(PaxosDdlOp *parts, const char *sql)
{
	core_yy_extra_type extra;
	core_yyscan_t scanner = scanner_init(sql, &extra, &ScanKeywords, ScanKeywordTokens);
	core_YYSTYPE value;
	YYLTYPE previous = 0;
	YYLTYPE at;
	int token;

	extra.standard_conforming_strings = true;
	while ((token = core_yylex(&value, &at, scanner)) != 0)
	{
		List *names;

		if (token == '.' &&
			SplitIdentifierString(pnstrdup(sql + previous, at - previous), '.', &names) &&
			names != NIL)
			add_schema(parts, get_namespace_oid(linitial(names), true));
		previous = at;
	}
	scanner_finish(scanner);
}

static void
add_argument_types(PaxosDdlOp *parts, Oid function)
{
	HeapTuple tuple = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));
	const oidvector *types;

	if (!HeapTupleIsValid(tuple))
		return;
	types = &((Form_pg_proc) GETSTRUCT(tuple))->proargtypes;
	for (int i = 0; i < types->dim1; i++)
	{
		ObjectAddress type = {TypeRelationId, types->values[i], 0};
		int64 id;
		PaxosPlace place = paxos_object_place(&type, &id);

		if (place == PAXOS_PLACE_OBJECT)
			paxos_object_need(parts, id);
		else if (place == PAXOS_PLACE_TABLE)
			paxos_object_need_table(parts, id);
	}
}

PaxosDdlOp *
paxos_name_parts(const PaxosDdlOp *op)
{
	PaxosDdlOp *parts = palloc0(sizeof(PaxosDdlOp));

	if (op->sql != NULL)
		add_qualifiers(parts, op->sql);

	/* A table can also be named within a constant of type regclass. */
	for (int i = 0; i < op->n_tables; i++)
		add_schema(parts, get_rel_namespace(paxos_table_relid(op->table_ids[i])));

	/* Other kinds of commands list all that their object depends on. */
	for (int i = 0; op->kind == PAXOS_DDL_NOTE_OBJECT && i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(op->object_ids[i], &object, &altered) &&
			object.classId == ProcedureRelationId)
			add_argument_types(parts, object.objectId);
	}
	return parts;
}
