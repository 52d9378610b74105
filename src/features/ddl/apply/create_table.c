/*
 * create_table.c
 *	  CREATE TABLE from a deparsed definition.
 *
 * PostgreSQL generates the names of sequences before it creates anything, and compares them with existing relations
 * only.  After a RENAME, such a name can be that of the table, of a constraint's index, of a type, or of another
 * column's sequence.  The statement would then fail, although the table exists on the node that has described it.  So
 * these sequences get other names.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/sequence.h"
#include "nodes/makefuncs.h"
#include "parser/parse_node.h"
#include "parser/parse_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "ddl/apply/create_table.h"
#include "ddl/apply/statement.h"
#include "ddl/deparse/not_null.h"
#include "tables/not_null.h"

/* A serial column cannot name its sequence, so it is created without one. */
typedef struct LateSequence
{
	char *column;
	char *name;
	TypeName *type;
} LateSequence;

/* NULL if the column is not serial. */
static const char *
type_of_serial(const ColumnDef *column)
{
	static const char *const types[][2] = {
		{"smallserial", "smallint"}, {"serial", "integer"}, {"bigserial", "bigint"}};
	const List *names = column->typeName->names;

	for (int i = 0; list_length(names) == 1 && i < lengthof(types); i++)
	{
		if (strcmp(strVal(linitial(names)), types[i][0]) == 0)
			return types[i][1];
	}
	return NULL;
}

static Constraint *
identity_of(const ColumnDef *column)
{
	ListCell *lc;

	foreach (lc, column->constraints)
	{
		if (lfirst_node(Constraint, lc)->contype == CONSTR_IDENTITY)
			return lfirst(lc);
	}
	return NULL;
}

static bool
is_taken(char *name, const List *taken, Oid nsp)
{
	return list_member(taken, makeString(name)) || OidIsValid(get_relname_relid(name, nsp)) ||
		   SearchSysCacheExists2(TYPENAMENSP, CStringGetDatum(name), ObjectIdGetDatum(nsp));
}

static LateSequence *
postpone_sequence(ColumnDef *column, char *name)
{
	CreateStmt *plain = (CreateStmt *) paxos_ddl_parse_one(
		psprintf("CREATE TABLE x (x %s NOT NULL)", type_of_serial(column)), T_CreateStmt);
	const ColumnDef *model = linitial_node(ColumnDef, plain->tableElts);
	LateSequence *late = palloc(sizeof(LateSequence));

	column->typeName = model->typeName;
	column->constraints = list_concat(column->constraints, model->constraints);
	*late = (LateSequence){column->colname, name, copyObject(model->typeName)};
	return late;
}

/* Returns a list of LateSequence. */
static List *
name_sequences(CreateStmt *stmt, Oid nsp)
{
	char *table = stmt->relation->relname;
	List *taken = list_make1(makeString(table));
	List *colliding = NIL;
	List *late = NIL;
	ListCell *lc;

	foreach (lc, stmt->tableElts)
	{
		Constraint *c = lfirst(lc);

		if (IsA(c, Constraint) && c->conname != NULL && c->contype != CONSTR_CHECK)
			taken = lappend(taken, makeString(c->conname));
	}
	foreach (lc, stmt->tableElts)
	{
		ColumnDef *column = lfirst(lc);
		char *name;

		if (!IsA(column, ColumnDef) ||
			(type_of_serial(column) == NULL && identity_of(column) == NULL))
			continue;
		name = ChooseRelationName(table, column->colname, "seq", nsp, false);
		if (is_taken(name, taken, nsp))
			colliding = lappend(colliding, column);
		else
			taken = lappend(taken, makeString(name));
	}
	foreach (lc, colliding)
	{
		ColumnDef *column = lfirst(lc);
		Constraint *identity = identity_of(column);
		char *name;
		int n = 0;

		do
			name = makeObjectName(table, column->colname, psprintf("seq%d", ++n));
		while (is_taken(name, taken, nsp));
		taken = lappend(taken, makeString(name));
		if (identity == NULL)
			late = lappend(late, postpone_sequence(column, name));
		else
			identity->options =
				lappend(identity->options,
						makeDefElem("sequence_name",
									(Node *) list_make2(makeString(stmt->relation->schemaname),
														makeString(name)),
									-1));
	}
	return late;
}

static void
add_sequence(const RangeVar *table, const LateSequence *late)
{
	CreateSeqStmt *create = makeNode(CreateSeqStmt);
	List *column = list_make3(makeString(table->schemaname), makeString(table->relname),
							  makeString(late->column));
	char *sql;

	create->sequence = makeRangeVar(table->schemaname, late->name, -1);
	create->options = list_make2(makeDefElem("as", (Node *) late->type, -1),
								 makeDefElem("owned_by", (Node *) column, -1));
	(void) DefineSequence(make_parsestate(NULL), create);
	CommandCounterIncrement();
	sql = psprintf(
		"ALTER TABLE %s ALTER COLUMN %s SET DEFAULT pg_catalog.nextval(%s::pg_catalog.regclass)",
		quote_qualified_identifier(table->schemaname, table->relname),
		quote_identifier(late->column),
		quote_literal_cstr(quote_qualified_identifier(table->schemaname, late->name)));
	paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_AlterTableStmt), sql);
}

/* The columns stay NOT NULL. */
static void
remove_stand_ins(Oid relid)
{
	ListCell *lc;

	foreach (lc, paxos_not_nulls(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const PaxosNotNull *constraint = lfirst(lc);

		if (strncmp(constraint->name, PAXOS_NOT_NULL_FLAG, strlen(PAXOS_NOT_NULL_FLAG)) != 0)
			continue;
		performDeletion(&(ObjectAddress){ConstraintRelationId, constraint->oid, 0}, DROP_RESTRICT,
						PERFORM_DELETION_INTERNAL);
		CommandCounterIncrement();
	}
}

Oid
paxos_create_table(CreateStmt *stmt, const char *sql)
{
	Oid nsp = get_namespace_oid(stmt->relation->schemaname, false);
	List *late = name_sequences(stmt, nsp);
	Oid relid;
	ListCell *lc;

	paxos_ddl_run_statement((Node *) stmt, sql);
	relid = get_relname_relid(stmt->relation->relname, nsp);
	if (!OidIsValid(relid))
		elog(ERROR, "table \"%s\" was not created", stmt->relation->relname);
	foreach (lc, late)
		add_sequence(stmt->relation, lfirst(lc));
	remove_stand_ins(relid);
	return relid;
}

/* The type in DEFAULT NULL::type, or NULL. */
static TypeName *
null_default_type(const ColumnDef *column)
{
	ListCell *lc;

	foreach (lc, column->constraints)
	{
		const Constraint *c = lfirst_node(Constraint, lc);
		const TypeCast *cast = (TypeCast *) c->raw_expr;

		if (c->contype == CONSTR_DEFAULT && IsA(cast, TypeCast) && IsA(cast->arg, A_Const) &&
			((A_Const *) cast->arg)->isnull)
			return cast->typeName;
	}
	return NULL;
}

/*
 * CREATE TABLE discards a default that is a null constant, but ALTER TYPE can leave one behind.  What PostgreSQL allows
 * depends on there being a default.
 */
void
paxos_add_null_defaults(const CreateStmt *stmt, Oid relid, const char *sql)
{
	AlterTableStmt *alter = makeNode(AlterTableStmt);
	ListCell *lc;

	alter->objtype = OBJECT_TABLE;
	alter->relation = stmt->relation;
	foreach (lc, stmt->tableElts)
	{
		const ColumnDef *column = lfirst(lc);
		TypeName *name = IsA(column, ColumnDef) ? null_default_type(column) : NULL;
		AlterTableCmd *cmd;
		Oid type;
		int32 typmod;

		if (name == NULL ||
			OidIsValid(GetAttrDefaultOid(relid, get_attnum(relid, column->colname))))
			continue;
		typenameTypeIdAndMod(NULL, name, &type, &typmod);
		cmd = makeNode(AlterTableCmd);
		cmd->subtype = AT_CookedColumnDefault;
		cmd->num = get_attnum(relid, column->colname);
		cmd->def = (Node *) makeNullConst(type, typmod, get_typcollation(type));
		alter->cmds = lappend(alter->cmds, cmd);
	}
	if (alter->cmds != NIL)
		paxos_ddl_run_statement((Node *) alter, sql);
}
