/*
 * replace.c
 *	  A snapshot's table takes the place of the one that an extension's script has made.
 *
 * The script's table cannot just get the rows.  After an update on the source its columns can have other numbers than a new
 * installation gives them, and users may have added columns, indexes or triggers.  So the table is loaded like any other, and
 * inherits what ties the old one to the extension: its membership, its row type, which functions have in their signatures, its
 * initial privileges, and its entry among the configuration tables.  Views and function bodies are parsed again.
 *
 * The rows of an extension that was local until now can be the only copy.  Those that the source lacks are kept in a local table.
 *
 * State: which extensions were local, for the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/trial.h"
#include "ddl/apply/statement.h"
#include "ddl/deparse/function.h"
#include "ddl/deparse/query.h"
#include "ddl/trial/scratch_name.h"
#include "extensions/member.h"
#include "extensions/record.h"
#include "extensions/replace.h"
#include "session/yield.h"
#include "tables/acl.h"
#include "tables/cascade.h"
#include "tables/object.h"
#include "tables/table.h"

static List *were_local = NIL; /* in TopTransactionContext */
static LocalTransactionId noted_in = InvalidLocalTransactionId;

void
paxos_extension_was_local(Oid extension)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

	were_local = lappend_oid(noted_in == PaxosMyTransaction() ? were_local : NIL, extension);
	noted_in = PaxosMyTransaction();
	MemoryContextSwitchTo(caller);
}

Oid
paxos_extension_table_named(const char *schema, const char *name)
{
	ObjectAddress table = {RelationRelationId,
						   get_relname_relid(name, get_namespace_oid(schema, true)), 0};
	Oid extension = paxos_replicated_extension_of(&table);

	return OidIsValid(extension) && paxos_table_id(table.objectId) == 0 &&
				   list_member_oid(paxos_extension_tables(extension), table.objectId)
			   ? table.objectId
			   : InvalidOid;
}

/* ---- views and function bodies ---- */

/* NULL for a dependent that goes with the table. */
static char *
redefinition(const FormData_pg_depend *d, const List *old)
{
	ObjectAddress user = {d->classid, d->objid, 0};

	if (d->deptype != DEPENDENCY_NORMAL)
		return NULL;
	if (d->classid == ProcedureRelationId)
		return paxos_function_definition(d->objid);
	if (d->classid != RewriteRelationId || list_member_oid(old, paxos_object_relation(&user)) ||
		get_rel_relkind(paxos_object_relation(&user)) == RELKIND_MATVIEW)
		return NULL;
	(void) paxos_lock_for_apply(paxos_object_relation(&user), AccessExclusiveLock);
	return linitial(paxos_ddl_texts_of(
		"SELECT 'CREATE OR REPLACE' || substr(pg_get_ruledef($1), length('CREATE') + 1)",
		d->objid));
}

static List *
unbind_users(Oid relid, const List *old, ObjectAddresses *seen)
{
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, paxos_dependencies_on(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress user = {d->classid, d->objid, 0};
		char *sql = redefinition(d, old);

		if (sql == NULL)
			continue;
		(void) deleteDependencyRecordsForSpecific(d->classid, d->objid, DEPENDENCY_NORMAL,
												  RelationRelationId, relid);
		CommandCounterIncrement();
		if (!object_address_present(&user, seen))
			statements = lappend(statements, sql);
		add_exact_object_address(&user, seen);
	}
	return statements;
}

/* ---- the row type ---- */

static Form_pg_type
type_row(Oid type, HeapTuple *row)
{
	*row = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(type));
	if (*row == NULL)
		elog(ERROR, "cache lookup failed for type %u", type);
	return (Form_pg_type) GETSTRUCT(*row);
}

static void
update_row(Oid catalog_id, HeapTuple row)
{
	Relation catalog = table_open(catalog_id, RowExclusiveLock);

	CatalogTupleUpdate(catalog, &row->t_self, row);
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

/* 'name' is NULL for one that collides with nothing. */
static void
move_type(Oid type, const FormData_pg_class *table, const char *name)
{
	HeapTuple row;
	Form_pg_type form = type_row(type, &row);

	namestrcpy(&form->typname, name != NULL ? name : paxos_scratch_name(psprintf("type_%u", type)));
	form->typnamespace = table->relnamespace;
	form->typowner = table->relowner;
	if (OidIsValid(form->typrelid))
		form->typrelid = table->oid;
	update_row(TypeRelationId, row);
}

static void
give_row_type(Oid relid, Oid type, Oid former, bool is_named)
{
	HeapTuple row = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid));
	Form_pg_class table;

	if (row == NULL)
		elog(ERROR, "cache lookup failed for relation %u", relid);
	table = (Form_pg_class) GETSTRUCT(row);
	move_type(type, table, is_named ? pstrdup(NameStr(table->relname)) : NULL);
	move_type(get_array_type(type), table, NULL);
	(void) changeDependencyFor(TypeRelationId, type, RelationRelationId, former, relid);
	table->reltype = type;
	update_row(RelationRelationId, row);
}

/* ---- the rest ---- */

/* As JSON, because the columns can differ, and so that the table depends on nothing. */
static void
keep_other_rows(Oid old, Oid loaded)
{
	Oid nsp = get_rel_namespace(old);
	char *rows;
	char *name;

	if (noted_in != PaxosMyTransaction() || get_rel_relkind(old) != RELKIND_RELATION ||
		!list_member_oid(were_local, getExtensionOfObject(RelationRelationId, old)))
		return;
	rows = psprintf(
		"SELECT to_jsonb(o.*) AS content FROM ONLY %s o EXCEPT SELECT to_jsonb(l.*) FROM ONLY %s l",
		paxos_qualified_name(old), paxos_qualified_name(loaded));
	if (paxos_ddl_texts(psprintf("SELECT '' FROM (%s) r LIMIT 1", rows), 0, NULL, NULL, NULL) ==
		NIL)
		return;
	name = ChooseRelationName(get_rel_name(old), NULL, "local", nsp, false);
	paxos_ddl_run_text(psprintf("CREATE TABLE %s USING heap AS %s",
								quote_qualified_identifier(paxos_schema_name(nsp), name), rows));
	CommandCounterIncrement();
	paxos_acl_reset(&(ObjectAddress){RelationRelationId, get_relname_relid(name, nsp), 0});
	ereport(WARNING, (errmsg("paxos learner: table \"%s\" had rows that only this node has",
							 get_rel_name(old)),
					  errdetail("They are kept in the local table \"%s\".", name),
					  errhint("Insert those that you need, and drop that table.")));
}

static void
take_over(Oid old, Oid loaded)
{
	ObjectAddress former = {RelationRelationId, old, 0};
	Oid extension = getExtensionOfObject(RelationRelationId, old);

	if (!OidIsValid(extension))
		return;
	(void) deleteDependencyRecordsForClass(former.classId, old, ExtensionRelationId,
										   DEPENDENCY_EXTENSION);
	recordDependencyOn(&(ObjectAddress){RelationRelationId, loaded, 0},
					   &(ObjectAddress){ExtensionRelationId, extension, 0}, DEPENDENCY_EXTENSION);
	paxos_ddl_run_text(
		psprintf("UPDATE pg_extension SET extconfig = array_replace(extconfig, %u::oid, %u::oid)"
				 " WHERE oid = %u;"
				 "UPDATE pg_init_privs SET objoid = %u"
				 " WHERE (classoid, objoid, objsubid) = ('pg_class'::regclass, %u, 0)",
				 old, loaded, extension, loaded, old));
	CommandCounterIncrement();
}

/* A sequence that is replicated by itself has stayed, and will be given to the new table. */
static void
take_over_sequences(Oid old, Oid loaded)
{
	ListCell *lc;

	foreach (lc, getOwnedSequences(old))
	{
		Oid sequence = lfirst_oid(lc);
		AttrNumber column = get_attnum(loaded, paxos_ddl_column_of_sequence(sequence));

		if (paxos_object_id(RelationRelationId, sequence) != 0)
			(void) deleteDependencyRecordsForClass(RelationRelationId, sequence, RelationRelationId,
												   DEPENDENCY_AUTO);
		else if (column > 0 && OidIsValid(paxos_ddl_sequence_of(loaded, column)))
			take_over(sequence, paxos_ddl_sequence_of(loaded, column));
	}
}

List *
paxos_extension_replace_tables(const List *old, const List *loaded)
{
	int nest_level = paxos_deparse_begin();
	ObjectAddresses *seen = new_object_addresses();
	List *statements = NIL;
	ListCell *lo;
	ListCell *ll;

	foreach (lo, old)
	{
		(void) paxos_lock_for_apply(lfirst_oid(lo), AccessExclusiveLock);
		paxos_ddl_lock_parts(lfirst_oid(lo));
		keep_other_rows(lfirst_oid(lo), list_nth_oid(loaded, foreach_current_index(lo)));
		statements = list_concat(statements, unbind_users(lfirst_oid(lo), old, seen));
	}
	AtEOXact_GUC(true, nest_level);
	forboth (lo, old, ll, loaded)
	{
		Oid old_type = get_rel_type_id(lfirst_oid(lo));

		give_row_type(lfirst_oid(lo), get_rel_type_id(lfirst_oid(ll)), lfirst_oid(ll), false);
		give_row_type(lfirst_oid(ll), old_type, lfirst_oid(lo), true);
		take_over_sequences(lfirst_oid(lo), lfirst_oid(ll));
		take_over(lfirst_oid(lo), lfirst_oid(ll));
	}
	foreach (lo, old)
	{
		if (get_rel_relkind(lfirst_oid(lo)) != '\0') /* or it has gone with its parent */
			paxos_ddl_drop_relation(lfirst_oid(lo));
	}
	return statements;
}
