/*
 * dictionary.c
 *	  Text search dictionaries in a snapshot.
 *
 * The options of a dictionary name files, and those of a thesaurus another dictionary.  Nothing depends on these, so
 * they may be missing here, or come later in the snapshot.  PostgreSQL would refuse to create the dictionary.  It is
 * therefore created with a template that needs no options, and gets its own afterwards.  What is missing is
 * reported to whoever uses it, as on the source.
 *
 * No state; all is part of the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_ts_template.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "ddl/apply/statement.h"
#include "snapshot/dictionary.h"

static void
set_template(Oid dictionary, Oid template, List *options)
{
	Relation catalog = table_open(TSDictionaryRelationId, RowExclusiveLock);
	HeapTuple tuple = SearchSysCacheCopy1(TSDICTOID, ObjectIdGetDatum(dictionary));
	int columns[] = {Anum_pg_ts_dict_dicttemplate, Anum_pg_ts_dict_dictinitoption};
	Datum values[] = {ObjectIdGetDatum(template), PointerGetDatum(serialize_deflist(options))};
	bool nulls[] = {false, options == NIL};
	ObjectAddress user = {TSDictionaryRelationId, dictionary, 0};
	ObjectAddress used = {TSTemplateRelationId, template, 0};

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for text search dictionary %u", dictionary);
	CatalogTupleUpdate(catalog, &tuple->t_self,
					   heap_modify_tuple_by_cols(tuple, RelationGetDescr(catalog),
												 lengthof(columns), columns, values, nulls));
	recordDependencyOn(&user, &used, DEPENDENCY_NORMAL);
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

/* The template is the first option (ddl/deparse/catalog.c). */
void
paxos_dictionary_load(const DefineStmt *stmt, const char *sql)
{
	Oid template =
		get_ts_template_oid(defGetQualifiedName(linitial_node(DefElem, stmt->definition)), false);
	DefineStmt plain = *stmt;

	plain.definition = list_make1(makeDefElem("template", (Node *) makeString("simple"), -1));
	paxos_ddl_run_statement((Node *) &plain, sql);
	set_template(get_ts_dict_oid(stmt->defnames, false), template,
				 list_copy_tail(stmt->definition, 1));
}
