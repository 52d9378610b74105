/*
 * origin_only.c
 *	  Applying what the origin has checked or computed, without evaluating it again (tables/origin_only.c).
 *
 * PostgreSQL has no statement that marks a constraint as valid without a scan, or that copies values into a generated
 * column.  So one flag of each is changed in the catalogs.
 *
 * No state; all of it is part of the caller's transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/typecmds.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_type.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "apply/execution.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/version.h"
#include "ddl/apply/origin_only.h"
#include "ddl/apply/statement.h"
#include "tables/composite.h"
#include "tables/not_null.h"
#include "tables/origin_only.h"
#include "tables/setting_use.h"
#include "tables/table.h"
#include "values/normal_value.h"

struct PaxosSuspended
{
	Oid relid;
	List *names; /* of constraints */
	List *definitions;
	List *columns; /* attribute numbers */
};

/* Its origin has left the constraints to every node, and a member of that version evaluates them. */
static bool
is_older_command(void)
{
	return paxos_applying && paxos_execution.working != NULL && paxos_execution.inside != 0 &&
		   paxos_execution.version < PAXOS_VERSION_1_2;
}

static void
set_validated(Oid constraint, bool validated)
{
	(void) paxos_object_set(ConstraintRelationId, constraint, Anum_pg_constraint_convalidated,
							BoolGetDatum(validated), false);
	CommandCounterIncrement();
}

/* Do children inherit it? */
bool
paxos_constraint_is_inherited(Oid table, const char *name)
{
	Oid constraint = get_relation_constraint_oid(table, name, false);
	HeapTuple tuple = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(constraint));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for constraint %u", constraint);
	return !((Form_pg_constraint) GETSTRUCT(tuple))->connoinherit;
}

static void
mark_valid(Oid relid, const char *name, bool valid)
{
	CacheInvalidateRelcacheByRelid(relid);
	set_validated(get_relation_constraint_oid(relid, name, false), valid);
}

static void
mark_generated(Oid relid, List *columns, char generated)
{
	Relation catalog = table_open(AttributeRelationId, RowExclusiveLock);
	ListCell *lc;

	foreach (lc, columns)
	{
		HeapTuple tuple =
			SearchSysCacheCopy2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(lfirst_int(lc)));

		if (!HeapTupleIsValid(tuple))
			elog(ERROR, "cache lookup failed for attribute %d of relation %u", lfirst_int(lc),
				 relid);
		((Form_pg_attribute) GETSTRUCT(tuple))->attgenerated = generated;
		CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	}
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

void
paxos_origin_only_validate(AlterTableStmt *stmt, Oid table)
{
	ListCell *lc;
	ListCell *lt;

	foreach (lc, is_older_command() ? NIL : stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype != AT_ValidateConstraint || !paxos_origin_only_named(table, cmd->name))
			continue;
		foreach (lt, paxos_constraint_is_inherited(table, cmd->name)
						 ? find_all_inheritors(table, NoLock, NULL)
						 : list_make1_oid(table))
			mark_valid(lfirst_oid(lt), cmd->name, true);
		stmt->cmds = foreach_delete_current (stmt->cmds, lc);
	}
}

/* The tables whose valid constraints PostgreSQL simplifies for this clause, or compares with such. */
static List *
tables_simplified_by(const AlterTableCmd *cmd, Oid table)
{
	List *tables;
	Oid other;

	if (cmd->subtype == AT_SetNotNull || PaxosRebuildsColumn(cmd) ||
		paxos_is_not_null_clause(table, cmd) ||
		(cmd->subtype == AT_AddConstraint && ((Constraint *) cmd->def)->contype == CONSTR_PRIMARY))
		return find_all_inheritors(table, NoLock, NULL);
	if (cmd->subtype != AT_AttachPartition || get_rel_relkind(table) != RELKIND_PARTITIONED_TABLE)
		return NIL;
	other = RangeVarGetRelid(castNode(PartitionCmd, cmd->def)->name, NoLock, false);
	tables = lcons_oid(table, find_all_inheritors(other, NoLock, NULL));
	other = get_default_partition_oid(table);
	return OidIsValid(other) ? list_concat(tables, find_all_inheritors(other, NoLock, NULL))
							 : tables;
}

/* The constraint that has this name after the statement would be another one. */
static bool
reuses_name(const AlterTableStmt *stmt, const char *name)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		const Constraint *c = (Constraint *) cmd->def;

		if (cmd->subtype == AT_AddConstraint && c->conname != NULL && strcmp(c->conname, name) == 0)
			return true;
	}
	return false;
}

static PaxosSuspended *
hide_checks(Oid relid, const AlterTableStmt *stmt)
{
	PaxosSuspended *hidden = palloc0(sizeof(PaxosSuspended));
	Relation rel = table_open(relid, AccessShareLock);
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	ListCell *lc;

	hidden->relid = relid;
	for (int i = 0; constr != NULL && i < constr->num_check; i++)
	{
		const ConstrCheck *check = &constr->check[i];

		if (check->ccvalid && paxos_check_is_origin_only(check) &&
			!reuses_name(stmt, check->ccname))
			hidden->names = lappend(hidden->names, pstrdup(check->ccname));
	}
	table_close(rel, AccessShareLock);
	foreach (lc, hidden->names)
		mark_valid(relid, lfirst(lc), false);
	return hidden;
}

List *
paxos_origin_only_hide(const Node *node)
{
	const AlterTableStmt *stmt = (const AlterTableStmt *) node;
	List *tables = NIL;
	List *hidden = NIL;
	Oid table;
	ListCell *lc;

	if (!IsA(node, AlterTableStmt) || stmt->objtype != OBJECT_TABLE || is_older_command())
		return NIL;
	table = RangeVarGetRelid(stmt->relation, NoLock, true);
	foreach (lc, OidIsValid(table) ? stmt->cmds : NIL)
		tables = list_concat_unique_oid(tables, tables_simplified_by(lfirst(lc), table));
	foreach (lc, tables)
		hidden = lappend(hidden, hide_checks(lfirst_oid(lc), stmt));
	return hidden;
}

/* The statement can have dropped some. */
void
paxos_origin_only_show(const List *hidden)
{
	ListCell *lc;
	ListCell *ln;

	foreach (lc, hidden)
	{
		const PaxosSuspended *table = lfirst(lc);

		foreach (ln, table->names)
		{
			if (OidIsValid(get_relation_constraint_oid(table->relid, lfirst(ln), true)))
				mark_valid(table->relid, lfirst(ln), true);
		}
	}
}

static bool
uses_changing_value(Node *check)
{
	ListCell *lc;

	foreach (lc, pull_var_clause(check, 0))
	{
		if (paxos_text_loss(lfirst_node(Var, lc)->vartype) != PAXOS_LOSES_NOTHING)
			return true;
	}
	return false;
}

/*
 * The table has only valid constraints so far; the others follow its rows anyway.  One that uses a composite value, or
 * the whole row, need not hold for the rows either: PostgreSQL does not check it when columns are added or dropped.
 * The same goes for a value that was stored before it became replicated, and that its text does not preserve, or that was checked
 * with other settings.
 */
PaxosSuspended *
paxos_origin_only_suspend(Oid relid)
{
	PaxosSuspended *suspended = palloc0(sizeof(PaxosSuspended));
	Relation rel = table_open(relid, NoLock);
	TupleDesc desc = RelationGetDescr(rel);
	ListCell *lc;

	suspended->relid = relid;
	for (int i = 0; desc->constr != NULL && i < desc->constr->num_check; i++)
	{
		Node *check = stringToNode(desc->constr->check[i].ccbin);

		if (paxos_check_is_origin_only(&desc->constr->check[i]) ||
			paxos_expression_has_rows(check) || uses_changing_value(check) ||
			paxos_settings_used(check) != 0)
			suspended->names = lappend(suspended->names, pstrdup(desc->constr->check[i].ccname));
	}
	for (int attnum = 1; attnum <= desc->natts; attnum++)
	{
		if (TupleDescAttr(desc, attnum - 1)->attgenerated != '\0' &&
			paxos_column_is_in_snapshot(desc, (AttrNumber) attnum))
			suspended->columns = lappend_int(suspended->columns, attnum);
	}
	table_close(rel, NoLock);

	foreach (lc, suspended->names)
	{
		ObjectAddress check = {ConstraintRelationId,
							   get_relation_constraint_oid(relid, lfirst(lc), false), 0};
		Datum definition =
			OidFunctionCall1(F_PG_GET_CONSTRAINTDEF_OID, ObjectIdGetDatum(check.objectId));

		suspended->definitions = lappend(suspended->definitions, TextDatumGetCString(definition));
		performDeletion(&check, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
		CommandCounterIncrement();
	}
	mark_generated(relid, suspended->columns, '\0');
	return suspended;
}

/* Not valid yet, because ATTACH PARTITION simplifies valid constraints, which can call their functions. */
void
paxos_origin_only_resume(const PaxosSuspended *suspended)
{
	ListCell *name;
	ListCell *definition;

	mark_generated(suspended->relid, suspended->columns, ATTRIBUTE_GENERATED_STORED);
	forboth (name, suspended->names, definition, suspended->definitions)
	{
		char *sql = psprintf("ALTER TABLE %s ADD CONSTRAINT %s %s NOT VALID",
							 paxos_qualified_name(suspended->relid), quote_identifier(lfirst(name)),
							 (char *) lfirst(definition));

		paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_AlterTableStmt), sql);
	}
}

void
paxos_origin_only_finish(const PaxosSuspended *suspended)
{
	ListCell *lc;

	foreach (lc, suspended->names)
		mark_valid(suspended->relid, lfirst(lc), true);
}

/* ---- domains ---- */

bool
paxos_origin_only_validate_domain(const Node *stmt, Oid domain)
{
	const AlterDomainStmt *alter = (const AlterDomainStmt *) stmt;

	if (!IsA(stmt, AlterDomainStmt) || alter->subtype != 'V' ||
		!list_member(paxos_domain_origin_only(domain), makeString(alter->name)))
		return false;
	set_validated(get_domain_constraint_oid(domain, alter->name, false), true);
	return true;
}

/* PostgreSQL need not read the rows for a constraint that is marked as valid. */
void
paxos_origin_only_check_rows(Oid domain, const char *constraint)
{
	List *name = PaxosQualifiedNameList(format_type_be_qualified(domain));

	PAXOS_TRIAL();
	{
		set_validated(get_domain_constraint_oid(domain, constraint, false), false);
		(void) AlterDomainValidateConstraint(name, constraint);
	}
	PAXOS_END_TRIAL();
}

static Oid
domain_of(const CreateDomainStmt *definition)
{
	return typenameTypeId(NULL, makeTypeNameFromNameList(definition->domainname));
}

static void
set_not_null(Oid domain, bool not_null)
{
	(void) paxos_object_set(TypeRelationId, domain, Anum_pg_type_typnotnull, BoolGetDatum(not_null),
							false);
	CommandCounterIncrement();
}

/* All of its constraints, because an outer join yields null values that have passed none. */
void
paxos_origin_only_suspend_domain(const CreateDomainStmt *definition)
{
	ListCell *lc;

	paxos_domain_stays_origin_only(domain_of(definition));
	foreach (lc, definition->constraints)
	{
		const Constraint *c = lfirst_node(Constraint, lc);

		if (c->contype == CONSTR_NOTNULL)
			set_not_null(domain_of(definition), false);
		else if (c->contype == CONSTR_CHECK)
			(void) AlterDomainDropConstraint(definition->domainname, c->conname, DROP_RESTRICT,
											 false);
		CommandCounterIncrement();
	}
}

void
paxos_origin_only_resume_domain(const CreateDomainStmt *definition, const char *sql)
{
	Oid domain = domain_of(definition);
	ListCell *lc;

	foreach (lc, definition->constraints)
	{
		Constraint *check = copyObject(lfirst_node(Constraint, lc));
		AlterDomainStmt *add = makeNode(AlterDomainStmt);

		if (check->contype == CONSTR_NOTNULL)
			set_not_null(domain, true);
		if (check->contype != CONSTR_CHECK)
			continue;
		check->skip_validation = true;
		add->subtype = 'C';
		add->typeName = definition->domainname;
		add->def = (Node *) check;
		paxos_ddl_run_statement((Node *) add, sql);
		set_validated(get_domain_constraint_oid(domain, check->conname, false), true);
	}
}
