/*
 * alter_clauses.c
 *	  How the clauses of ALTER TABLE are written down, so that they mean the same at their slot
 *	  on every node.
 *
 * What makes something - a column, a constraint, a default - is written from the catalogs, as the trial left it; what takes something away, by name.  Expressions that no catalog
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

#include "base/compat.h"
#include "base/error.h"
#include "command/command.h"
#include "ddl/apply/alter.h"
#include "ddl/bindings/altered_built_in.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/kinds.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/printable.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/suspect.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/alter_clauses.h"
#include "ddl/origin/not_null.h"
#include "ddl/origin/statement.h"
#include "ddl/trial/effect.h"
#include "indexes/partitioned.h"
#include "sequences/apply.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/normalize.h"
#include "tables/not_null.h"
#include "tables/object.h"
#include "tables/origin_only.h"
#include "tables/stored_tree.h"
#include "tables/table.h"
#include "values/exact_text.h"
#include "values/normal_value.h"
#include "values/portable.h"
#include "values/value_check.h"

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
need_named_objects(PaxosDdlOp *op, Oid table, Node *expr)
{
	ObjectAddress nothing = {AttrDefaultRelationId, InvalidOid, 0};
	List *dependencies;
	ListCell *lc;

	recordDependencyOnSingleRelExpr(&nothing, expr, table, DEPENDENCY_NORMAL, DEPENDENCY_NORMAL,
									false);
	CommandCounterIncrement();
	dependencies = paxos_dependencies_of(&nothing);
	(void) deleteDependencyRecordsFor(nothing.classId, nothing.objectId, false);
	CommandCounterIncrement();
	foreach (lc, dependencies)
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress used = {d->refclassid, d->refobjid, 0};

		if (used.classId == RelationRelationId && used.objectId == table)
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
	if (calls_users_function(value, NULL) || paxos_converts_to_origin_only(value) ||
		paxos_uses_altered_built_in(value))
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

/* Each node has its own names for the sequences of columns.  A column gets its own by a statement in sequences/origin.c. */
static void
check_default_sequences(Relation rel, AttrNumber attnum)
{
	Oid table = RelationGetRelid(rel);
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(
					 &(ObjectAddress){AttrDefaultRelationId, GetAttrDefaultOid(table, attnum), 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refclassid == RelationRelationId &&
			get_rel_relkind(d->refobjid) == RELKIND_SEQUENCE &&
			OidIsValid(paxos_consensus_owner(d->refobjid)) &&
			paxos_object_id(d->refclassid, d->refobjid) == 0)
			paxos_ddl_refuse_local(&(ObjectAddress){d->refclassid, d->refobjid, 0});
	}
}

/*
 * At the slot, nextval('name'::regclass) stands for the column's own sequence, which is created if there is none
 * (ddl/apply/alter.c).  A cast that changes nothing keeps a call about any other relation from being read that way.
 */
static char *
deparse_default(Relation rel, AttrNumber attnum)
{
	Node *expr = paxos_ddl_default(rel, attnum);
	char *text = paxos_deparse_expression(rel, expr);
	FuncExpr *call = (FuncExpr *) strip_implicit_coercions(expr);
	const char *function = IsA(call, FuncExpr) ? get_func_name(call->funcid) : NULL;
	Const *name;
	Oid relid;

	check_default_sequences(rel, attnum);
	if (function == NULL || list_length(call->args) != 1 || strcmp(function, "nextval") != 0)
		return text;
	name = linitial(call->args);
	relid = IsA(name, Const) && name->consttype == REGCLASSOID && !name->constisnull
				? DatumGetObjectId(name->constvalue)
				: InvalidOid;
	if (call->funcid == F_NEXTVAL && get_rel_relkind(relid) == RELKIND_SEQUENCE &&
		paxos_object_id(RelationRelationId, relid) != 0)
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
 * ALTER TYPE, before the table is altered: the conversion is looked at, and USING written
 * down, as its tree says.  NULL: without USING, or PostgreSQL has something to say.
 */
static char *
deparse_using(PaxosAlter *s, const AlterTableCmd *cmd)
{
	ColumnDef *def = castNode(ColumnDef, cmd->def);
	ParseState *pstate = make_parsestate(NULL);
	Relation rel;
	ParseNamespaceItem *item;
	Form_pg_attribute att;
	bool by_origin;
	bool is_generated;
	AttrNumber attnum = get_attnum(s->table, cmd->name);
	Node *expr;
	Oid type;
	int32 typmod;
	char *text;
	int nest_level;

	if (attnum <= 0)
		return NULL;
	rel = table_open(s->table, NoLock);
	pstate->p_sourcetext = s->u->query_string;
	item = addRangeTableEntryForRelation(pstate, rel, AccessShareLock, NULL, false, true);
	addNSItemToQuery(pstate, item, false, true, true);
	typenameTypeIdAndMod(pstate, def->typeName, &type, &typmod);
	if (s->new_types == NULL)
		s->new_types = palloc0_array(Oid, MaxHeapAttributeNumber + 1);
	s->new_types[attnum] = type;
	check_default_cast(pstate, rel, attnum, type, typmod);
	att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	is_generated = att->attgenerated != '\0';
	if (is_generated && att->attgenerated != ATTRIBUTE_GENERATED_STORED)
	{
		table_close(rel, NoLock); /* it has no values to convert */
		return NULL;
	}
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
				!is_same_everywhere(pstate, PaxosExpandGenerated(expr, rel), type, typmod) ||
				!need_named_objects(&s->op, s->table, expr);
	s->op.may_take_long |= !by_origin && paxos_portable_takes_long(expr);
	if (by_origin)
		s->op.flags |= PAXOS_DDL_EMPTY;
	else
		paxos_reparse_check_casts(converted(pstate, expr, type, typmod));
	if (by_origin || def->raw_default == NULL)
	{
		table_close(rel, NoLock);
		return by_origin && !is_generated ? "NULL" : NULL; /* a generated column takes no USING */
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
	text = paxos_exact_text(att->atttypid, value);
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
complete_column(StringInfo more, const char *table, Relation rel, const char *name,
				bool sets_default)
{
	AttrNumber attnum = paxos_alter_column(rel, name);
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	char *alter = psprintf("; ALTER TABLE %s ALTER COLUMN %s", table, quote_identifier(name));
	Node *expr = sets_default ? paxos_ddl_default(rel, attnum) : NULL;

	if (expr != NULL)
		appendStringInfo(more, "%s SET DEFAULT %s", alter, deparse_default(rel, attnum));
	else if (sets_default)
		appendStringInfo(more, "%s DROP DEFAULT", alter);
	paxos_deparse_storage(more, table, att);
}

static bool
is_new_column(const PaxosAlter *s, Oid table, const char *name)
{
	return paxos_effect_created(s->effect, RelationRelationId, table, get_attnum(table, name));
}

/* A child can have the column already, and then keeps its own default.  In that case the statements cannot recurse. */
static void
complete_columns(const PaxosAlter *s, StringInfo more, Relation rel, const char *name,
				 bool sets_default, List *below)
{
	bool is_merged = false;
	ListCell *lc;

	foreach (lc, below)
		is_merged |= !is_new_column(s, lfirst_oid(lc), name);
	if (!is_merged)
		complete_column(more, paxos_alter_qualified(s), rel, name, sets_default);
	foreach (lc, is_merged ? below : NIL)
	{
		Relation child = table_open(lfirst_oid(lc), NoLock);

		if (is_new_column(s, lfirst_oid(lc), name))
			complete_column(more, psprintf("ONLY %s", paxos_qualified_name(lfirst_oid(lc))), child,
							name, sets_default);
		table_close(child, NoLock);
	}
}

/* What other nodes are to give the existing rows instead of a new column's default, or NULL.  Runs users' functions. */
static char *
substitute_for_default(PaxosAlter *s, Relation rel, AttrNumber attnum)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	Node *expr = att->attgenerated ? NULL : paxos_ddl_default(rel, attnum);
	bool has_sequence = OidIsValid(paxos_ddl_sequence_of(RelationGetRelid(rel), attnum));
	bool is_lossy = paxos_text_loss(att->atttypid) == PAXOS_LOSES_CONTENT;
	char *instead = NULL;

	/* the rows that are there get a domain's default, too */
	if (expr == NULL && !att->attgenerated && get_typtype(att->atttypid) == TYPTYPE_DOMAIN)
		expr = build_column_default(rel, attnum);
	s->creates_sequence |= has_sequence;
	if (has_sequence || contain_volatile_functions(expr) || is_volatile(expr) ||
		(is_lossy && att->attgenerated != '\0') ||
		paxos_column_is_origin_only(RelationGetDescr(rel), attnum) ||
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
		instead = value_now(rel, attnum, expr);
	return instead;
}

/* ADD COLUMN; what is to follow in a statement of its own goes to 'more'. */
static void
deparse_column(PaxosAlter *s, StringInfo out, Relation rel, AttrNumber attnum, StringInfo more,
			   List *below)
{
	char *instead = s->substitutes[attnum];

	if (!OidIsValid(paxos_ddl_sequence_of(s->table, attnum)))
		check_default_sequences(rel, attnum);
	appendStringInfo(out, "%sADD COLUMN ", out->len > 0 ? ", " : "");
	paxos_deparse_column(out, rel, attnum, false, instead);
	complete_columns(s, more, rel, get_attname(s->table, attnum, false), instead != NULL, below);
}

/* The name of a new index is checked before its statement runs, so one that a dropped column frees needs a further statement. */
static void
deparse_constraint(PaxosAlter *s, StringInfo out, StringInfo more, List *cmds,
				   const PaxosConstraint *c)
{
	char *clause = psprintf("ADD CONSTRAINT %s %s", quote_identifier(c->name), c->definition);
	bool reuses_name = paxos_effect_dropped(s->effect, s->table, c->name) != NULL;

	if (c->type != CONSTRAINT_CHECK && reuses_name && !paxos_drops_constraint(cmds, c->name))
		appendStringInfo(more, "; ALTER TABLE %s %s", paxos_alter_qualified(s), clause);
	else
		appendStringInfo(out, "%s%s", out->len > 0 ? ", " : "", clause);
	if (c->validated)
		s->reads_rows_of = s->table;
	if (c->validated && paxos_origin_only_named(s->table, c->name))
	{
		appendStringInfoString(out, " NOT VALID");
		appendStringInfo(more, "; ALTER TABLE %s VALIDATE CONSTRAINT %s", paxos_alter_qualified(s),
						 quote_identifier(c->name));
		s->validated = lappend(s->validated, c->name);
	}
	s->creates_index |= c->type != CONSTRAINT_CHECK;
	if (c->type != CONSTRAINT_CHECK && !reuses_name)
		s->names = lappend(s->names, c->name);
}

static bool
is_valid(Oid table, const char *constraint)
{
	HeapTuple row = SearchSysCacheCopy1(
		CONSTROID, ObjectIdGetDatum(get_relation_constraint_oid(table, constraint, true)));

	return row != NULL && ((Form_pg_constraint) GETSTRUCT(row))->convalidated;
}

char **
paxos_alter_prepare(PaxosAlter *s, List *cmds)
{
	char **using = palloc0_array(char *, list_length(cmds));
	Relation rel = table_open(s->table, NoLock);
	ListCell *lc;

	foreach (lc, cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		const char *column = cmd->subtype == AT_DropConstraint
								 ? paxos_column_losing_not_null(s->table, cmd)
								 : cmd->name;
		AttrNumber attnum = column != NULL ? get_attnum(s->table, column) : InvalidAttrNumber;

		if (attnum > 0 && OidIsValid(paxos_late_sequence(rel, attnum)))
			s->late_columns = bms_add_member(s->late_columns, attnum);
		if (attnum > 0 && cmd->subtype == AT_DropConstraint)
			s->nullable_columns = bms_add_member(s->nullable_columns, attnum);
		if (cmd->subtype == AT_AlterColumnType)
		{
			using[foreach_current_index(lc)] = deparse_using(s, cmd);
			paxos_sequence_prepare_type(s->table, cmd);
		}
		if (cmd->subtype == AT_ValidateConstraint && is_valid(s->table, cmd->name))
			s->were_valid = lappend(s->were_valid, makeString(cmd->name));
	}
	table_close(rel, NoLock);
	return using;
}

/* A column that was like "serial" must stay so. */
static void
check_serial(const PaxosAlter *s, Relation rel, AttrNumber attnum)
{
	if (!bms_is_member(attnum, s->late_columns))
		(void) paxos_serial_sequence(rel, attnum);
}

static bool
is_new_constraint(const PaxosAlter *s, const char *name)
{
	return paxos_effect_created(s->effect, ConstraintRelationId,
								get_relation_constraint_oid(s->table, name, false), 0) &&
		   !paxos_effect_rebuilt(s->effect, s->table, name);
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

/* A new type or expression makes PostgreSQL validate the column's constraints again, those of partitions included. */
static bool
needs_origin_check(List *below, const char *column)
{
	ListCell *lc;

	foreach (lc, below)
	{
		if (paxos_origin_only_uses(lfirst_oid(lc), column))
			return true;
	}
	return false;
}

/* Can only the origin compute the values of a new generation expression? */
static bool
needs_origin_values(Relation rel, const char *column)
{
	AttrNumber attnum = paxos_alter_column(rel, column);
	const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);

	return att->attgenerated == ATTRIBUTE_GENERATED_STORED &&
		   (paxos_text_loss(att->atttypid) == PAXOS_LOSES_CONTENT ||
			paxos_column_is_origin_only(RelationGetDescr(rel), attnum) ||
			paxos_type_is_origin_only(att->atttypid));
}

/* DEFAULT, which is no number since PostgreSQL 17, can be said so in all versions. */
int
paxos_alter_statistics_target(const AlterTableCmd *cmd)
{
	return cmd->def != NULL ? intVal(cmd->def) : -1;
}

/* One clause, as the table is now.  New columns and constraints are written down from the trial's effect instead. */
static void
deparse_clause(PaxosAlter *s, StringInfo out, AlterTableCmd *cmd, Relation rel, const char *using)
{
	const char *name = cmd->name != NULL ? quote_identifier(cmd->name) : "";
	const char *if_exists = cmd->missing_ok ? "IF EXISTS " : "";
	const char *cascade = cmd->behavior == DROP_CASCADE ? " CASCADE" : "";
	Form_pg_attribute att;

	switch (cmd->subtype)
	{
		case AT_AddColumn:
			break;
		case AT_DropColumn:
			appendStringInfo(out, "DROP COLUMN %s%s%s", if_exists, name, cascade);
			break;
		case AT_ColumnDefault:
		{
			/* SET DEFAULT NULL leaves none behind. */
			Node *expr =
				cmd->def ? paxos_ddl_default(rel, paxos_alter_column(rel, cmd->name)) : NULL;

			if (expr == NULL)
				appendStringInfo(out, "ALTER COLUMN %s DROP DEFAULT", name);
			else
				appendStringInfo(out, "ALTER COLUMN %s SET DEFAULT %s", name,
								 deparse_default(rel, get_attnum(s->table, cmd->name)));
			paxos_ddl_warn_of_default(cmd->name, expr);
			break;
		}
		case AT_DropNotNull:
			/* A later clause can have dropped the column. */
			if (get_attnum(s->table, cmd->name) > 0)
				check_serial(s, rel, get_attnum(s->table, cmd->name));
			appendStringInfo(out, "ALTER COLUMN %s DROP NOT NULL", name);
			break;
		case AT_SetNotNull:
			appendStringInfo(out, "ALTER COLUMN %s SET NOT NULL", name);
			s->reads_rows_of = s->table;
			break;
#ifdef PAXOS_HAS_SET_EXPRESSION
		case AT_SetExpression:
			appendStringInfo(out, "ALTER COLUMN %s SET EXPRESSION AS (%s)", name,
							 paxos_deparse_expression(
								 rel, paxos_ddl_default(rel, paxos_alter_column(rel, cmd->name))));
			s->reads_rows_of = s->table;
			break;
#endif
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
			att = TupleDescAttr(RelationGetDescr(rel), paxos_alter_column(rel, cmd->name) - 1);
			if (s->new_types == NULL || s->new_types[att->attnum] != att->atttypid)
				paxos_effect_report_missed(
					psprintf("type %s", TypeNameToString(castNode(ColumnDef, cmd->def)->typeName)));
			check_serial(s, rel, att->attnum);
			appendStringInfo(out, "ALTER COLUMN %s TYPE %s", name,
							 format_type_with_typemod(att->atttypid, att->atttypmod));
			if (OidIsValid(att->attcollation))
				appendStringInfo(out, " COLLATE %s", generate_collation_name(att->attcollation));
			if (using != NULL)
				appendStringInfo(out, " USING %s", using);
			s->reads_rows_of = s->table;
			break;
		case AT_AddConstraint:
		{
			Constraint *c = castNode(Constraint, cmd->def);

			if (c->indexname == NULL)
				return;
			if (c->contype == CONSTR_PRIMARY)
				check_index_for_key(
					get_relname_relid(c->conname ? c->conname : c->indexname, s->nsp));
			appendStringInfo(out, "ADD CONSTRAINT %s %s USING INDEX %s",
							 quote_identifier(c->conname ? c->conname : c->indexname),
							 c->contype == CONSTR_PRIMARY ? "PRIMARY KEY" : "UNIQUE",
							 quote_identifier(c->indexname));
			if (c->deferrable)
				appendStringInfo(out, " DEFERRABLE%s",
								 c->initdeferred ? " INITIALLY DEFERRED" : "");
			if (c->contype == CONSTR_PRIMARY)
				s->reads_rows_of = s->table;
			break;
		}
		case AT_ValidateConstraint:
			/* If the statement adds it, too, it is written down as a valid one. */
			if (cmd->name != NULL && paxos_origin_only_named(RelationGetRelid(rel), cmd->name))
			{
				if (is_new_constraint(s, cmd->name) ||
					list_member(s->were_valid, makeString(cmd->name)))
					return;
				s->validated = lappend(s->validated, cmd->name);
			}
			appendStringInfo(out, "VALIDATE CONSTRAINT %s", name);
			s->reads_rows_of = s->table;
			break;
		case AT_DropConstraint:
			if (paxos_effect_dropped(s->effect, s->table, cmd->name) == NULL && cmd->missing_ok)
				return;
			appendStringInfo(out, "DROP CONSTRAINT %s%s%s", if_exists, name, cascade);
			break;
		case AT_SetRelOptions:
		case AT_ResetRelOptions:
			appendStringInfoString(out, cmd->subtype == AT_SetRelOptions ? "SET " : "RESET ");
			paxos_deparse_options(out, castNode(List, cmd->def), cmd->subtype == AT_SetRelOptions);
			break;
		case AT_AddIdentity:
			att = TupleDescAttr(RelationGetDescr(rel), paxos_alter_column(rel, cmd->name) - 1);
			s->creates_sequence = true;
			appendStringInfo(out, "ALTER COLUMN %s ADD", name);
			paxos_deparse_identity(
				out, rel, att->attnum, false,
				paxos_qualified_name(paxos_ddl_sequence_of(s->table, att->attnum)));
			break;
		case AT_SetIdentity:
			att = TupleDescAttr(RelationGetDescr(rel), paxos_alter_column(rel, cmd->name) - 1);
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
			appendStringInfo(out, "OF %s", format_type_be_qualified(rel->rd_rel->reloftype));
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
			paxos_refuse(s->table, "this form of ALTER TABLE", NULL);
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

/* The numbers of the table's new columns. */
static List *
new_columns(const PaxosAlter *s)
{
	List *columns = NIL;
	ListCell *lc;

	foreach (lc, s->effect->created)
	{
		const ObjectAddress *column = lfirst(lc);

		if (column->classId == RelationRelationId && column->objectId == s->table)
			columns = lappend_int(columns, column->objectSubId);
	}
	return columns;
}

void
paxos_alter_compute_defaults(PaxosAlter *s)
{
	Relation rel = table_open(s->table, NoLock);
	ListCell *lc;

	s->substitutes = palloc0_array(char *, RelationGetNumberOfAttributes(rel) + 1);
	foreach (lc, new_columns(s))
		s->substitutes[lfirst_int(lc)] =
			substitute_for_default(s, rel, (AttrNumber) lfirst_int(lc));
	table_close(rel, NoLock);
}

void
paxos_deparse_alter(PaxosAlter *s, const AlterTableStmt *stmt, char **using, List *below)
{
	Relation rel = table_open(s->table, NoLock);
	bool partitioned = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	int nest_level = paxos_deparse_begin();
	StringInfoData clauses;
	StringInfoData one;
	StringInfoData more;
	ListCell *lc;

	initStringInfo(&clauses);
	initStringInfo(&one);
	initStringInfo(&more);
	foreach (lc, new_columns(s))
		deparse_column(s, &clauses, rel, (AttrNumber) lfirst_int(lc), &more, below);
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (paxos_subcommand_treatment(cmd->subtype) != PAXOS_KIND_REPLICATED)
			paxos_refuse(s->table, "this form of ALTER TABLE", NULL);
		if ((PaxosRebuildsColumn(cmd) && needs_origin_check(below, cmd->name)) ||
			(PaxosSetsExpression(cmd) && needs_origin_values(rel, cmd->name)))
			s->op.flags |= PAXOS_DDL_EMPTY;
		resetStringInfo(&one);
		if (paxos_is_not_null_clause(s->table, cmd))
			paxos_deparse_not_null_clause(s, &one, cmd);
		else
			deparse_clause(s, &one, cmd, rel, using[foreach_current_index(lc)]);
		if (one.len > 0)
			appendStringInfo(&clauses, "%s%s", clauses.len > 0 ? ", " : "", one.data);
	}
	for (int attnum = -1; (attnum = bms_next_member(s->nullable_columns, attnum)) >= 0;)
		check_serial(s, rel, (AttrNumber) attnum);

	/* With the names chosen, whatever clause they came with. */
	foreach (lc, paxos_ddl_constraints(s->table))
	{
		PaxosConstraint *c = lfirst(lc);

		if ((is_new_constraint(s, c->name) || adds_check(stmt->cmds, c->name)) &&
			!made_of_index(stmt->cmds, c->name) && (!partitioned || c->type == CONSTRAINT_CHECK))
			deparse_constraint(s, &clauses, &more, stmt->cmds, c);
	}
	if (clauses.len > 0)
		appendStringInfo(&s->sql, "ALTER TABLE %s%s %s%s", stmt->relation->inh ? "" : "ONLY ",
						 paxos_alter_qualified(s), clauses.data, more.data);
	if (partitioned)
	{
		int len = s->sql.len;

		paxos_deparse_partition_indexes(&s->sql, s->effect, s->table, below);
		s->partition_names = paxos_partition_new_names(s->effect, below);
		if (s->sql.len > len)
			s->reads_rows_of = s->table;
	}
	AtEOXact_GUC(true, nest_level);
	table_close(rel, NoLock);
}
