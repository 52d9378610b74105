/*
 * alter_clauses.c
 *	  How the clauses of ALTER TABLE are written down, so that they mean the same at their slot
 *	  on every node.
 *
 * What makes something - a column, a constraint, a default - is written from the catalogs, as
 * the trial on a copy left it; what takes something away, by name.  Expressions that no catalog
 * keeps (USING) are analyzed here, in this session, and written from their tree.  So the text
 * that travels means the same whatever the session has set; some settings travel along all the
 * same (ddl/origin/alter.c), for what PostgreSQL calls immutable does depend on them (a float as text
 * on extra_float_digits).
 *
 * What would come out differently on each node is written down for an empty table (PAXOS_DDL_EMPTY), and the rows are
 * computed by the origin (ddl/origin/rewrite.c): a new column whose default is volatile, and conversions that are not
 * immutable, or depend on the server.
 * A stable default (now()), or one that depends on the
 * server, is computed here, once, for the rows that are there, as PostgreSQL does.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "parser/parse_collate.h"
#include "parser/parse_expr.h"
#include "parser/parse_node.h"
#include "parser/parse_relation.h"
#include "parser/parse_type.h"
#include "pgtime.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "command/command.h"
#include "ddl/apply/alter.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/cascade.h"
#include "ddl/catalog/object.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/printable.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/suspect.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/alter_clauses.h"
#include "ddl/origin/statement.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/copy_names.h"
#include "ddl/trial/subject.h"
#include "extensions/catalog.h"
#include "indexes/partitioned.h"
#include "sequences/identity_name.h"
#include "tables/constraint.h"
#include "tables/normalize.h"
#include "tables/origin_only.h"
#include "tables/table.h"
#include "values/normal_value.h"
#include "values/portable.h"
#include "values/value_check.h"
#include "values/value_text.h"

/* Like ChooseRelationName(), after the statement has dropped its constraints and added those in 'taken'. */
static char *
choose_key_name(const PaxosAlter *s, List *cmds, List *taken, const char *columns,
				const char *label)
{
	for (int pass = 0;; pass++)
	{
		char *name =
			makeObjectName(s->name, columns, pass == 0 ? label : psprintf("%s%d", label, pass));

		if (list_member(taken, makeString(name)))
			continue;
		if (paxos_drops_index_named(cmds, s->table, name))
			return name;
		if (!OidIsValid(get_relname_relid(name, s->nsp)) && !ConstraintNameExists(name, s->nsp))
			return name;
	}
}

static char *
key_columns(const Constraint *c, const char *column)
{
	List *names = list_concat_copy(
		column != NULL ? list_make1(makeString(pstrdup(column))) : c->keys, c->including);
	List *elements = NIL;
	ListCell *lc;

	foreach (lc, c->exclusions)
		elements = lappend(elements, linitial(lfirst_node(List, lc)));
	foreach (lc, names)
	{
		IndexElem *element = makeNode(IndexElem);

		element->name = strVal(lfirst(lc));
		elements = lappend(elements, element);
	}
	return paxos_ddl_index_columns(elements);
}

/*
 * The names of keys' indexes are chosen where they will stand: in the copy's schema
 * another would be free.  They are added to '*taken'.
 */
static void
name_keys(const PaxosAlter *s, List *cmds, List *constraints, const char *column, List **taken)
{
	ListCell *lc;

	foreach (lc, constraints)
	{
		Constraint *c = lfirst_node(Constraint, lc);

		if (!paxos_ddl_has_index(c) || c->indexname != NULL)
			continue;
		if (c->conname == NULL && c->contype == CONSTR_PRIMARY)
			c->conname = choose_key_name(s, cmds, *taken, NULL, "pkey");
		else if (c->conname == NULL)
			c->conname = choose_key_name(s, cmds, *taken, key_columns(c, column),
										 c->contype == CONSTR_UNIQUE ? "key" : "excl");
		*taken = lappend(*taken, makeString(c->conname));
	}
}

void
paxos_deparse_options(StringInfo out, List *options, bool values)
{
	ListCell *lc;

	appendStringInfoChar(out, '(');
	foreach (lc, options)
	{
		DefElem *e = lfirst_node(DefElem, lc);

		appendStringInfoString(out, foreach_current_index(lc) > 0 ? ", " : "");
		if (e->defnamespace != NULL)
			appendStringInfo(out, "%s.", quote_identifier(e->defnamespace));
		appendStringInfoString(out, quote_identifier(e->defname));
		if (values && e->arg != NULL)
			appendStringInfo(out, " = %s", quote_literal_cstr(defGetString(e)));
	}
	appendStringInfoChar(out, ')');
}

/*
 * Does what a type reads or writes as text depend on the clock, the time zone or another
 * setting?  An array's does as its elements' does, and labels of an enum are the same
 * everywhere, although the functions are declared stable.
 */
static bool
text_is_mutable(Oid type, bool input)
{
	Oid element = get_element_type(type);
	Oid func;
	Oid param;
	bool varlena;

	if (OidIsValid(element))
		return text_is_mutable(element, input);
	if (input)
		getTypeInputInfo(type, &func, &param);
	else
		getTypeOutputInfo(type, &func, &varlena);
	return func != F_ENUM_IN && func != F_ENUM_OUT && func_volatile(func) != PROVOLATILE_IMMUTABLE;
}

/* Between timestamp and timestamptz in UTC, which changes no value.  The session's zone is sent along. */
static bool
is_cast_in_utc(const Node *node)
{
	const char *zone = pg_get_timezone_name(session_timezone);
	Oid function = IsA(node, FuncExpr) ? ((const FuncExpr *) node)->funcid : InvalidOid;

	return (function == F_TIMESTAMPTZ_TIMESTAMP || function == F_TIMESTAMP_TIMESTAMPTZ) &&
		   (strcmp(zone, "UTC") == 0 || strcmp(zone, "Etc/UTC") == 0 || strcmp(zone, "GMT") == 0);
}

/* Without the stable conversions that are the same everywhere. */
static Node *
without_texts(Node *node, void *context)
{
	CoerceViaIO *c = (CoerceViaIO *) node;

	if (node == NULL)
		return NULL;
	if (IsA(node, CoerceViaIO) && !text_is_mutable(exprType((Node *) c->arg), false) &&
		!text_is_mutable(c->resulttype, true))
		return (Node *) makeRelabelType((Expr *) without_texts((Node *) c->arg, context),
										c->resulttype, -1, c->resultcollid, COERCE_IMPLICIT_CAST);
	if (is_cast_in_utc(node))
		return without_texts(linitial(((FuncExpr *) node)->args), context);
	return expression_tree_mutator(node, without_texts, context);
}

/* Everything in an expression that no catalog keeps must be built in. */
static bool
uses_own(Oid func, void *context)
{
	return func >= FirstUnpinnedObjectId;
}

static bool
calls_own(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (check_functions_in_node(node, uses_own, context) ||
		(!IsA(node, List) && paxos_object_type_trouble(exprType(node)) != NULL))
		return true;
	return expression_tree_walker(node, calls_own, context);
}

/*
 * Can every node find what the text of USING names?  If so, the command needs these objects.  No catalog keeps the
 * expression, so its dependencies are recorded for a moment.  Its text cannot always name an operator.
 */
static bool
need_named_objects(PaxosDdlOp *op, Oid copy, Node *expr)
{
	ObjectAddress nothing = {AttrDefaultRelationId, InvalidOid, 0};
	List *dependencies;
	ListCell *lc;

	recordDependencyOnSingleRelExpr(&nothing, expr, copy, DEPENDENCY_NORMAL, DEPENDENCY_NORMAL,
									false);
	CommandCounterIncrement();
	dependencies = paxos_dependencies_of(&nothing);
	(void) deleteDependencyRecordsFor(nothing.classId, nothing.objectId, false);
	CommandCounterIncrement();
	foreach (lc, dependencies)
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress used = {d->refclassid, d->refobjid, 0};

		if (used.classId == RelationRelationId && used.objectId == copy)
			continue;
		if (used.classId == OperatorRelationId || !paxos_ddl_need_object(op, &used))
			return false;
	}
	return true;
}

static bool
is_users_function(Oid function, void *context)
{
	return function >= FirstNormalObjectId &&
		   (!paxos_extension_trusted(ProcedureRelationId, function) ||
			paxos_portable_is_interpreted(function));
}

static bool
calls_users_function(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return check_functions_in_node(node, is_users_function, NULL) ||
		   paxos_is_replicated_operator(node) ||
		   expression_tree_walker(node, calls_users_function, context);
}

static Node *
converted(ParseState *pstate, Node *expr, Oid type, int32 typmod)
{
	return coerce_to_target_type(pstate, copyObject(expr), exprType(expr), type, typmod,
								 COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);
}

/* Replaces the STABLE functions that stand for a cast to text, which is judged when they have been inlined. */
static Node *
without_hidden_casts(Node *node, void *context)
{
	List *args;
	CoalesceExpr *instead;

	if (node == NULL)
		return NULL;
	if (paxos_operand_cast_to_text(node) == NULL)
		return expression_tree_mutator(node, without_hidden_casts, context);
	args = IsA(node, FuncExpr) ? ((FuncExpr *) node)->args : ((OpExpr *) node)->args;
	instead = makeNode(CoalesceExpr);
	instead->coalescetype = TEXTOID;
	instead->args = (List *) without_hidden_casts((Node *) args, context);
	return (Node *) instead;
}

/*
 * Can every node convert its rows by itself?  By a function that is not immutable they would
 * come out otherwise here and there: 'now' as a timestamp, or a time of day with a zone
 * that has summer time.  Nor may it depend on anything else that servers differ in
 * (values/portable.c).
 */
static bool
is_same_everywhere(ParseState *pstate, Node *expr, Oid type, int32 typmod)
{
	Node *value = converted(pstate, expr, type, typmod);

	if (value == NULL)
		return true; /* PostgreSQL reports that */
	/* Before it is simplified, which can leave nothing of a function in SQL. */
	if (calls_users_function(value, NULL) || paxos_converts_to_origin_only(value))
		return false;
	assign_expr_collations(pstate, value);

	/* Other nodes get it as it was written, and need not find the same branches dead. */
	if (contain_mutable_functions(without_hidden_casts(without_texts(value, NULL), NULL)) ||
		paxos_portable_local_trouble(value) != NULL || !paxos_portable_domains_in(value))
		return false;

	/* what SQL functions stand for, as || of a text and something else */
	value = eval_const_expressions(NULL, value);
	return !contain_mutable_functions(without_texts(value, NULL)) &&
		   paxos_portable_trouble(value, PAXOS_ANY_SERVERS) == NULL;
}

/*
 * At the slot, nextval('name'::regclass) stands for the column's own sequence, which is created if there is none
 * (ddl/apply/alter.c).  A cast that changes nothing keeps a call about any other relation from being read that way.
 */
static char *
deparse_default(Relation copy, Node *expr)
{
	char *text = paxos_deparse_expression(copy, expr);
	FuncExpr *call = (FuncExpr *) strip_implicit_coercions(expr);
	const char *function = IsA(call, FuncExpr) ? get_func_name(call->funcid) : NULL;
	Const *name;
	Oid relid;

	if (function == NULL || list_length(call->args) != 1 || strcmp(function, "nextval") != 0)
		return text;
	name = linitial(call->args);
	relid = IsA(name, Const) && name->consttype == REGCLASSOID && !name->constisnull
				? DatumGetObjectId(name->constvalue)
				: InvalidOid;
	if (call->funcid == F_NEXTVAL && get_rel_relkind(relid) == RELKIND_SEQUENCE &&
		(paxos_object_id(RelationRelationId, relid) != 0 ||
		 OidIsValid(paxos_consensus_owner(relid))))
		return text;
	return psprintf("CAST(%s AS %s)", text, format_type_with_typemod(call->funcresulttype, -1));
}

/* Each node converts the column's default with its own cast, regardless of USING. */
static void
check_default_cast(ParseState *pstate, Relation rel, AttrNumber attnum, Oid type, int32 typmod)
{
	Node *expr = paxos_ddl_default(rel, attnum);

	if (expr == NULL)
		return;
	expr = strip_implicit_coercions(expr);
	expr = (Node *) makeNullConst(exprType(expr), -1, InvalidOid);
	if (calls_users_function(converted(pstate, expr, type, typmod), NULL))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("the conversion to type %s uses a cast that is local to this node",
							   format_type_be(type)),
						errhint("Drop the default of the column first.")));
	paxos_reparse_check_casts(converted(pstate, expr, type, typmod));
}

/*
 * ALTER TYPE, before the copy is altered: the conversion is looked at, and USING written
 * down, as its tree says.  NULL: without USING, or PostgreSQL has something to say.
 */
static char *
deparse_using(PaxosAlter *s, Oid copy, const AlterTableCmd *cmd, const char *query_string)
{
	ColumnDef *def = castNode(ColumnDef, cmd->def);
	ParseState *pstate = make_parsestate(NULL);
	Relation rel;
	ParseNamespaceItem *item;
	Form_pg_attribute att;
	bool by_origin;
	AttrNumber attnum = get_attnum(copy, cmd->name);
	Node *expr;
	Oid type;
	int32 typmod;
	char *text;
	int nest_level;

	if (attnum <= 0)
		return NULL;
	rel = table_open(copy, AccessShareLock);
	pstate->p_sourcetext = query_string;
	item = addRangeTableEntryForRelation(pstate, rel, AccessShareLock, NULL, false, true);
	addNSItemToQuery(pstate, item, false, true, true);
	typenameTypeIdAndMod(pstate, def->typeName, &type, &typmod);
	if (s->new_types == NULL)
		s->new_types = palloc0_array(Oid, MaxHeapAttributeNumber + 1);
	s->new_types[attnum] = type;
	check_default_cast(pstate, rel, attnum, type, typmod);
	att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	if (def->raw_default == NULL)
		expr = (Node *) makeVar(1, attnum, att->atttypid, att->atttypmod, att->attcollation, 0);
	else
		expr = transformExpr(pstate, copyObject(def->raw_default), EXPR_KIND_ALTER_COL_TRANSFORM);
	/* 'now' becomes a value here and now, not on each node when it comes to it */
	if (exprType(expr) == UNKNOWNOID)
		expr = coerce_type(pstate, expr, UNKNOWNOID, type, -1, COERCION_ASSIGNMENT,
						   COERCE_IMPLICIT_CAST, -1);
	by_origin = type == REGCONFIGOID || paxos_text_loss(type) == PAXOS_LOSES_CONTENT ||
				(def->raw_default != NULL && calls_own(expr, NULL)) ||
				!is_same_everywhere(pstate, expr, type, typmod) ||
				!need_named_objects(&s->op, copy, expr);
	s->op.may_take_long |= !by_origin && paxos_portable_takes_long(expr);
	if (by_origin)
		s->op.flags |= PAXOS_DDL_EMPTY;
	else
		paxos_reparse_check_casts(converted(pstate, expr, type, typmod));
	if (by_origin || def->raw_default == NULL)
	{
		table_close(rel, NoLock);
		return by_origin ? "NULL" : NULL;
	}

	paxos_make_printable(expr);
	paxos_keep_length_checks(expr);

	/* Constants in these formats can be read with any settings.  Those of the session could change them. */
	nest_level = paxos_deparse_begin();
	text = paxos_deparse_expression(rel, expr);
	AtEOXact_GUC(true, nest_level);
	table_close(rel, NoLock);
	return text;
}

/* The value that a default has now, as a literal. */
static char *
value_now(Relation rel, AttrNumber attnum, Node *expr)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	EState *estate = CreateExecutorState();
	ExprState *state = ExecPrepareExpr((Expr *) expr, estate);
	bool isnull;
	Datum value = ExecEvalExprSwitchContext(state, GetPerTupleExprContext(estate), &isnull);
	int nest_level;
	char *text;

	if (isnull)
		return pstrdup("NULL");
	paxos_normalize_computed(att, &value);
	nest_level = paxos_deparse_begin();
	text = paxos_fixed_text(att->atttypid, value);
	if (att->atttypid == REGCONFIGOID)
		(void) paxos_value_check_sent(att->atttypid, att->atttypmod, value, text);
	text = quote_literal_cstr(text);
	AtEOXact_GUC(true, nest_level);
	FreeExecutorState(estate);
	return text;
}

/* PostgreSQL decides that after it has simplified the default, and does not look into the constraints of domains. */
static bool
is_volatile(Node *expr)
{
	return expr != NULL && contain_volatile_functions((Node *) expression_planner((Expr *) expr));
}

/* Whichever way a node simplifies it, it is volatile, or null. */
static bool
is_volatile_call(Node *expr)
{
	const FuncExpr *call = (FuncExpr *) strip_implicit_coercions(expr);

	return IsA(call, FuncExpr) && func_volatile(call->funcid) == PROVOLATILE_VOLATILE &&
		   !calls_users_function(expr, NULL);
}

/* The statements that give a new column its storage mode and, after a substitute, its default. */
static void
complete_column(StringInfo more, const char *table, Relation copy, const char *name,
				bool sets_default)
{
	AttrNumber attnum = paxos_alter_column(copy, name);
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(copy), attnum - 1);
	char *alter = psprintf("; ALTER TABLE %s ALTER COLUMN %s", table, quote_identifier(name));
	Node *expr = sets_default ? paxos_ddl_default(copy, attnum) : NULL;

	if (expr != NULL)
		appendStringInfo(more, "%s SET DEFAULT %s", alter, deparse_default(copy, expr));
	else if (sets_default)
		appendStringInfo(more, "%s DROP DEFAULT", alter);
	if (att->attstorage != get_typstorage(att->atttypid))
		appendStringInfo(more, "%s SET STORAGE %s", alter,
						 att->attstorage == TYPSTORAGE_PLAIN      ? "PLAIN"
						 : att->attstorage == TYPSTORAGE_EXTERNAL ? "EXTERNAL"
						 : att->attstorage == TYPSTORAGE_MAIN     ? "MAIN"
																  : "EXTENDED");
}

static bool
drops_column(List *cmds, const char *name)
{
	ListCell *lc;

	foreach (lc, cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_DropColumn && strcmp(cmd->name, name) == 0)
			return true;
	}
	return false;
}

/* A child can have the column already, and then keeps its own default.  In that case the statements cannot recurse. */
static void
complete_columns(const PaxosAlter *s, StringInfo more, Relation copy, const char *name,
				 bool sets_default, List *cmds, List *below)
{
	bool is_merged = false;
	ListCell *lc;

	foreach (lc, below)
		is_merged |= lfirst_oid(lc) != s->table && !get_rel_relispartition(lfirst_oid(lc)) &&
					 get_attnum(lfirst_oid(lc), name) != InvalidAttrNumber;
	if (!is_merged)
		complete_column(more, paxos_alter_qualified(s), copy, name, sets_default);
	foreach (lc, is_merged ? below : NIL)
	{
		Oid table = lfirst_oid(lc);
		Relation its_copy;

		if (get_attnum(table, name) != InvalidAttrNumber && !drops_column(cmds, name))
			continue;
		its_copy = table_open(paxos_copy_of(table), AccessShareLock);
		complete_column(more, psprintf("ONLY %s", paxos_qualified_name(table)), its_copy, name,
						sets_default);
		table_close(its_copy, NoLock);
	}
}

/* What other nodes are to give the existing rows instead of a new column's default, or NULL.  Runs users' functions. */
static char *
substitute_for_default(PaxosAlter *s, Relation copy, AttrNumber attnum)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(copy), attnum - 1);
	Node *expr = att->attgenerated ? NULL : paxos_ddl_default(copy, attnum);
	bool has_sequence = OidIsValid(paxos_ddl_sequence_of(RelationGetRelid(copy), attnum));
	bool is_lossy = paxos_text_loss(att->atttypid) == PAXOS_LOSES_CONTENT;
	char *instead = NULL;

	/* the rows that are there get a domain's default, too */
	if (expr == NULL && !att->attgenerated && get_typtype(att->atttypid) == TYPTYPE_DOMAIN)
		expr = build_column_default(copy, attnum);
	s->creates_sequence |= has_sequence;
	if (has_sequence || contain_volatile_functions(expr) || is_volatile(expr) ||
		(is_lossy && att->attgenerated != '\0') ||
		paxos_column_is_origin_only(RelationGetDescr(copy), attnum) ||
		paxos_type_is_origin_only(att->atttypid) || paxos_converts_to_origin_only(expr))
	{
		s->op.flags |= PAXOS_DDL_EMPTY;

		/* Even without rows, each node would evaluate the default unless it finds it volatile. */
		if (expr != NULL && !has_sequence && !is_volatile_call(expr))
			instead = "NULL";
	}
	else if (expr != NULL && (is_lossy || contain_mutable_functions(expr) ||
							  calls_own(expr, NULL) || calls_users_function(expr, NULL) ||
							  paxos_portable_trouble(expr, PAXOS_ANY_SERVERS) != NULL))
		instead = value_now(copy, attnum, expr);
	return instead;
}

/* ADD COLUMN; what is to follow in a statement of its own goes to 'more'. */
static void
deparse_column(PaxosAlter *s, StringInfo out, Relation copy, const char *name, StringInfo more,
			   List *cmds, List *below)
{
	AttrNumber attnum = paxos_alter_column(copy, name);
	char *instead = s->substitutes[attnum];

	appendStringInfoString(out, "ADD COLUMN ");
	paxos_deparse_column(out, copy, attnum, false, instead);
	complete_columns(s, more, copy, name, instead != NULL, cmds, below);
}

static void
deparse_constraint(PaxosAlter *s, StringInfo out, StringInfo more, List *cmds, Oid copy,
				   const PaxosConstraint *c)
{
	appendStringInfo(out, "%sADD CONSTRAINT %s %s", out->len > 0 ? ", " : "",
					 quote_identifier(c->name), c->definition);
	if (c->validated)
		s->reads_rows = true;
	if (c->validated && paxos_origin_only_named(copy, c->name))
	{
		appendStringInfoString(out, " NOT VALID");
		appendStringInfo(more, "; ALTER TABLE %s VALIDATE CONSTRAINT %s", paxos_alter_qualified(s),
						 quote_identifier(c->name));
		s->validated = lappend(s->validated, c->name);
	}
	s->creates_index |= c->type != CONSTRAINT_CHECK;
	if (c->type == CONSTRAINT_CHECK || paxos_drops_index_named(cmds, s->table, c->name))
		return;
	paxos_ddl_check_name_free(c->name, s->nsp);
	s->names = lappend(s->names, c->name);
}

/* Do the clauses that drop something take this sequence along? */
static bool
drops_sequence(Oid table, List *cmds, Oid sequence)
{
	ListCell *lc;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if ((cmd->subtype == AT_DropColumn || cmd->subtype == AT_DropIdentity) &&
			paxos_ddl_sequence_of(table, get_attnum(table, cmd->name)) == sequence)
			return true;
	}
	return false;
}

/* What ADD GENERATED AS IDENTITY calls its sequence (pg_dump says so always), qualified; or NULL. */
static char *
sequence_name(const PaxosAlter *s, List *cmds, AlterTableCmd *cmd)
{
	char *name = paxos_sequence_name_take(copyObject(castNode(Constraint, cmd->def)), s->nsp);
	Oid holder;

	if (name == NULL)
		return NULL;
	holder = get_relname_relid(name, s->nsp);
	if (OidIsValid(holder) && !drops_sequence(s->table, cmds, holder))
		paxos_ddl_check_name_free(name, s->nsp);
	return quote_qualified_identifier(s->schema, name);
}

char **
paxos_alter_prepare(PaxosAlter *s, Oid copy, List *cmds)
{
	char **using = palloc0_array(char *, list_length(cmds));
	List *taken = NIL;
	ListCell *lc;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_AddConstraint || cmd->subtype == AT_AddColumn)
			paxos_copy_remove_row_casts(cmd->def, s->table);
		if (cmd->subtype == AT_AddConstraint)
			name_keys(s, cmds, list_make1(cmd->def), NULL, &taken);
		else if (cmd->subtype == AT_AddIdentity) /* the copy is in another schema */
			(void) paxos_sequence_name_take(castNode(Constraint, cmd->def), s->nsp);
		else if (cmd->subtype == AT_AddColumn)
			name_keys(s, cmds, castNode(ColumnDef, cmd->def)->constraints,
					  castNode(ColumnDef, cmd->def)->colname, &taken);
		else if (cmd->subtype == AT_AlterColumnType)
			using[foreach_current_index(lc)] = deparse_using(s, copy, cmd, s->u->query_string);
	}
	return using;
}

/* PostgreSQL 15 accepts this, but a node that joins would get another index. */
static void
check_index_for_key(Oid index)
{
	HeapTuple row = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));

	if (row != NULL && ((Form_pg_index) GETSTRUCT(row))->indnullsnotdistinct)
		paxos_ddl_not_supported("a primary key with NULLS NOT DISTINCT",
								"Use an index without that clause.");
}

static bool
named(List *constraints, const char *name)
{
	ListCell *lc;

	foreach (lc, constraints)
	{
		if (strcmp(((PaxosConstraint *) lfirst(lc))->name, name) == 0)
			return true;
	}
	return false;
}

static bool
was_valid(List *constraints, const char *name)
{
	ListCell *lc;

	foreach (lc, constraints)
	{
		if (strcmp(((PaxosConstraint *) lfirst(lc))->name, name) == 0)
			return ((PaxosConstraint *) lfirst(lc))->validated;
	}
	return false;
}

/* A new type makes PostgreSQL validate the column's constraints again, those of partitions included. */
static bool
needs_origin_check(List *below, const char *column)
{
	ListCell *lc;

	foreach (lc, below)
	{
		if (paxos_origin_only_uses(paxos_copy_of(lfirst_oid(lc)), column))
			return true;
	}
	return false;
}

/*
 * ADD COLUMN IF NOT EXISTS finds it: there before, and not dropped by another clause, all of
 * which come first; or added by a clause before this one.
 */
static bool
column_is_there(const PaxosAlter *s, List *cmds, const AlterTableCmd *cmd)
{
	const char *name = castNode(ColumnDef, cmd->def)->colname;
	bool there = get_attnum(s->table, name) != InvalidAttrNumber && !drops_column(cmds, name);
	ListCell *lc;

	foreach (lc, cmds)
	{
		AlterTableCmd *other = lfirst_node(AlterTableCmd, lc);

		if (other == cmd)
			break;
		if (other->subtype == AT_AddColumn &&
			strcmp(castNode(ColumnDef, other->def)->colname, name) == 0)
			there = true;
	}
	return there;
}

/* DEFAULT, which is no number since PostgreSQL 17, can be said so in all versions. */
int
paxos_alter_statistics_target(const AlterTableCmd *cmd)
{
	return cmd->def != NULL ? intVal(cmd->def) : -1;
}

/* One clause, as the copy is now; nothing for what new_constraints() writes. */
static void
deparse_clause(PaxosAlter *s, StringInfo out, List *cmds, AlterTableCmd *cmd, Relation copy,
			   const char *using, StringInfo more, List *before, List *below)
{
	const char *name = cmd->name != NULL ? quote_identifier(cmd->name) : "";
	const char *if_exists = cmd->missing_ok ? "IF EXISTS " : "";
	const char *cascade = cmd->behavior == DROP_CASCADE ? " CASCADE" : "";
	Form_pg_attribute att;

	switch (cmd->subtype)
	{
		case AT_AddColumn:
			name = castNode(ColumnDef, cmd->def)->colname;
			if (cmd->missing_ok && column_is_there(s, cmds, cmd))
				return;
			deparse_column(s, out, copy, name, more, cmds, below);
			break;
		case AT_DropColumn:
			appendStringInfo(out, "DROP COLUMN %s%s%s", if_exists, name, cascade);
			break;
		case AT_ColumnDefault:
		{
			/* SET DEFAULT NULL leaves none behind. */
			Node *expr =
				cmd->def ? paxos_ddl_default(copy, paxos_alter_column(copy, cmd->name)) : NULL;

			if (expr == NULL)
				appendStringInfo(out, "ALTER COLUMN %s DROP DEFAULT", name);
			else
				appendStringInfo(out, "ALTER COLUMN %s SET DEFAULT %s", name,
								 deparse_default(copy, expr));
			paxos_ddl_warn_of_default(cmd->name, expr);
			break;
		}
		case AT_DropNotNull:
			(void) paxos_serial_sequence(copy, paxos_alter_column(copy, cmd->name));
			appendStringInfo(out, "ALTER COLUMN %s DROP NOT NULL", name);
			break;
		case AT_SetNotNull:
			appendStringInfo(out, "ALTER COLUMN %s SET NOT NULL", name);
			s->reads_rows = true;
			break;
		case AT_DropExpression:
			appendStringInfo(out, "ALTER COLUMN %s DROP EXPRESSION %s", name, if_exists);
			break;
		case AT_SetStatistics:
			appendStringInfo(out, "ALTER COLUMN %s SET STATISTICS %d", name,
							 paxos_alter_statistics_target(cmd));
			break;
		case AT_SetOptions:
		case AT_ResetOptions:
			appendStringInfo(out, "ALTER COLUMN %s %s ", name,
							 cmd->subtype == AT_SetOptions ? "SET" : "RESET");
			paxos_deparse_options(out, castNode(List, cmd->def), cmd->subtype == AT_SetOptions);
			break;
		case AT_SetStorage:
			appendStringInfo(out, "ALTER COLUMN %s SET STORAGE %s", name,
							 quote_identifier(strVal(cmd->def)));
			break;
		case AT_SetCompression:
			appendStringInfo(out, "ALTER COLUMN %s SET COMPRESSION %s", name,
							 quote_identifier(strVal(cmd->def)));
			break;
		case AT_AlterColumnType:
			att = TupleDescAttr(RelationGetDescr(copy), paxos_alter_column(copy, cmd->name) - 1);
			if (s->new_types == NULL || s->new_types[att->attnum] != att->atttypid)
				paxos_subject_report_missed(
					psprintf("type %s", TypeNameToString(castNode(ColumnDef, cmd->def)->typeName)));
			(void) paxos_serial_sequence(copy, att->attnum);
			appendStringInfo(out, "ALTER COLUMN %s TYPE %s", name,
							 format_type_with_typemod(att->atttypid, att->atttypmod));
			if (OidIsValid(att->attcollation))
				appendStringInfo(out, " COLLATE %s", generate_collation_name(att->attcollation));
			if (using != NULL)
				appendStringInfo(out, " USING %s", using);
			s->reads_rows = true;
			break;
		case AT_AddConstraint:
		{
			Constraint *c = castNode(Constraint, cmd->def);

			if (c->indexname == NULL)
				return;
			if (c->contype == CONSTR_PRIMARY)
				check_index_for_key(get_relname_relid(c->indexname, s->nsp));
			if (c->conname != NULL && strcmp(c->conname, c->indexname) != 0 &&
				!paxos_drops_index_named(cmds, s->table, c->conname))
				paxos_ddl_check_name_free(c->conname, s->nsp);
			appendStringInfo(out, "ADD CONSTRAINT %s %s USING INDEX %s",
							 quote_identifier(c->conname ? c->conname : c->indexname),
							 c->contype == CONSTR_PRIMARY ? "PRIMARY KEY" : "UNIQUE",
							 quote_identifier(c->indexname));
			if (c->deferrable)
				appendStringInfo(out, " DEFERRABLE%s",
								 c->initdeferred ? " INITIALLY DEFERRED" : "");
			if (c->contype == CONSTR_PRIMARY)
				s->reads_rows = true;
			break;
		}
		case AT_ValidateConstraint:
			/* If the statement adds it, too, it is written down as a valid one. */
			if (cmd->name != NULL && paxos_origin_only_named(RelationGetRelid(copy), cmd->name))
			{
				if (!named(before, cmd->name) || paxos_drops_constraint(cmds, cmd->name) ||
					was_valid(before, cmd->name))
					return;
				s->validated = lappend(s->validated, cmd->name);
			}
			appendStringInfo(out, "VALIDATE CONSTRAINT %s", name);
			s->reads_rows = true;
			break;
		case AT_DropConstraint:
			if (cmd->missing_ok && !named(before, cmd->name))
				return;
			appendStringInfo(out, "DROP CONSTRAINT %s%s%s", if_exists, name, cascade);
			break;
		case AT_SetRelOptions:
		case AT_ResetRelOptions:
			appendStringInfoString(out, cmd->subtype == AT_SetRelOptions ? "SET " : "RESET ");
			paxos_deparse_options(out, castNode(List, cmd->def), cmd->subtype == AT_SetRelOptions);
			break;
		case AT_AddIdentity:
			s->creates_sequence = true;
			appendStringInfo(out, "ALTER COLUMN %s ADD", name);
			paxos_deparse_identity(out, copy, paxos_alter_column(copy, cmd->name), false,
								   sequence_name(s, cmds, cmd));
			break;
		case AT_SetIdentity:
			att = TupleDescAttr(RelationGetDescr(copy), paxos_alter_column(copy, cmd->name) - 1);
			appendStringInfo(out, "ALTER COLUMN %s SET GENERATED %s", name,
							 att->attidentity == ATTRIBUTE_IDENTITY_ALWAYS ? "ALWAYS"
																		   : "BY DEFAULT");
			break;
		case AT_DropIdentity:
			appendStringInfo(out, "ALTER COLUMN %s DROP IDENTITY %s", name, if_exists);
			break;
		case AT_ReplicaIdentity:
		{
			ReplicaIdentityStmt *r = castNode(ReplicaIdentityStmt, cmd->def);

			appendStringInfo(out, "REPLICA IDENTITY %s%s",
							 r->identity_type == REPLICA_IDENTITY_FULL      ? "FULL"
							 : r->identity_type == REPLICA_IDENTITY_NOTHING ? "NOTHING"
							 : r->identity_type == REPLICA_IDENTITY_INDEX   ? "USING INDEX "
																			: "DEFAULT",
							 r->identity_type == REPLICA_IDENTITY_INDEX ? quote_identifier(r->name)
																		: "");
			break;
		}
		case AT_AddOf:
			appendStringInfo(out, "OF %s", format_type_be_qualified(copy->rd_rel->reloftype));
			break;
		case AT_DropOf:
			appendStringInfoString(out, "NOT OF");
			break;
		case AT_ClusterOn:
			appendStringInfo(out, "CLUSTER ON %s", quote_identifier(cmd->name));
			break;
		case AT_DropCluster:
			appendStringInfoString(out, "SET WITHOUT CLUSTER");
			break;
		case AT_DropOids:
			appendStringInfoString(out, "SET WITHOUT OIDS");
			break;
		case AT_EnableRowSecurity:
			appendStringInfoString(out, "ENABLE ROW LEVEL SECURITY");
			break;
		case AT_DisableRowSecurity:
			appendStringInfoString(out, "DISABLE ROW LEVEL SECURITY");
			break;
		case AT_ForceRowSecurity:
			appendStringInfoString(out, "FORCE ROW LEVEL SECURITY");
			break;
		case AT_NoForceRowSecurity:
			appendStringInfoString(out, "NO FORCE ROW LEVEL SECURITY");
			break;
		default:
			elog(ERROR, "clause of an unknown kind %d", (int) cmd->subtype);
	}
}

static bool
made_of_index(List *cmds, const char *constraint)
{
	ListCell *lc;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		Constraint *c = (Constraint *) cmd->def;

		if (cmd->subtype == AT_AddConstraint && c->indexname != NULL &&
			strcmp(c->conname ? c->conname : c->indexname, constraint) == 0)
			return true;
	}
	return false;
}

/* PostgreSQL merges it with an inherited constraint of that name, which then is the table's own, too. */
static bool
adds_check(List *cmds, const char *constraint)
{
	ListCell *lc;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		Constraint *c = (Constraint *) cmd->def;

		if (cmd->subtype == AT_AddConstraint && c->contype == CONSTR_CHECK && c->conname != NULL &&
			strcmp(c->conname, constraint) == 0)
			return true;
	}
	return false;
}

/* The names that the clauses give to new constraints, and those that they drop. */
static List *
redefined_constraints(List *cmds)
{
	List *names = NIL;
	ListCell *lc;
	ListCell *lk;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		List *added = cmd->subtype == AT_AddColumn ? castNode(ColumnDef, cmd->def)->constraints
					  : cmd->subtype == AT_AddConstraint ? list_make1(cmd->def)
														 : NIL;

		if (cmd->subtype == AT_DropConstraint)
			names = lappend(names, makeString(cmd->name));
		foreach (lk, added)
		{
			if (lfirst_node(Constraint, lk)->conname != NULL)
				names = lappend(names, makeString(lfirst_node(Constraint, lk)->conname));
		}
	}
	return names;
}

void
paxos_alter_compute_defaults(PaxosAlter *s, List *cmds, Oid copy)
{
	Relation rel = table_open(copy, AccessShareLock);
	ListCell *lc;

	s->substitutes = palloc0_array(char *, RelationGetNumberOfAttributes(rel) + 1);
	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		AttrNumber attnum;

		if (cmd->subtype != AT_AddColumn || (cmd->missing_ok && column_is_there(s, cmds, cmd)))
			continue;
		attnum = paxos_alter_column(rel, castNode(ColumnDef, cmd->def)->colname);
		s->substitutes[attnum] = substitute_for_default(s, rel, attnum);
	}
	table_close(rel, NoLock);
}

void
paxos_deparse_alter(PaxosAlter *s, AlterTableStmt *stmt, Oid copy, char **using, List *before,
					List *below, List *indexes)
{
	Relation rel = table_open(copy, AccessShareLock);
	bool partitioned = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	int nest_level = paxos_deparse_begin();
	StringInfoData clauses;
	StringInfoData one;
	StringInfoData more;
	ListCell *lc;

	initStringInfo(&clauses);
	initStringInfo(&one);
	initStringInfo(&more);
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_AlterColumnType && needs_origin_check(below, cmd->name))
			s->op.flags |= PAXOS_DDL_EMPTY;
		resetStringInfo(&one);
		deparse_clause(s, &one, stmt->cmds, cmd, rel, using[foreach_current_index(lc)], &more,
					   before, below);
		if (one.len > 0)
			appendStringInfo(&clauses, "%s%s", clauses.len > 0 ? ", " : "", one.data);
	}

	/* With the names chosen, whatever clause they came with. */
	foreach (lc, paxos_ddl_constraints(copy))
	{
		PaxosConstraint *c = lfirst(lc);

		if ((!named(before, c->name) || paxos_drops_constraint(stmt->cmds, c->name) ||
			 adds_check(stmt->cmds, c->name)) &&
			!made_of_index(stmt->cmds, c->name) && (!partitioned || c->type == CONSTRAINT_CHECK))
			deparse_constraint(s, &clauses, &more, stmt->cmds, copy, c);
	}
	if (clauses.len > 0)
		appendStringInfo(&s->sql, "ALTER TABLE %s%s %s%s", stmt->relation->inh ? "" : "ONLY ",
						 paxos_alter_qualified(s), clauses.data, more.data);
	if (partitioned)
	{
		int len = s->sql.len;

		indexes =
			list_concat(paxos_partition_rebuilt(below, indexes, redefined_constraints(stmt->cmds),
												&s->partition_names),
						indexes);
		paxos_deparse_partition_indexes(&s->sql, s->table, below, indexes, &s->partition_names);
		s->reads_rows |= s->sql.len > len;
	}
	AtEOXact_GUC(true, nest_level);
	table_close(rel, NoLock);
}
