/*
 * origin_only.c
 *	  CHECK constraints and generated columns that only the origin evaluates.
 *
 * These are the ones that call a replicated function or operator, which is a user's code, or that are not immutable.  The session
 * that writes a row evaluates them, as in PostgreSQL, and its write set carries the result.  Other nodes would
 * evaluate them in three places, and are kept from that:
 *
 *	keyed operations	the table takes none (tables/restriction.c)
 *	ALTER TABLE			the origin validates or rewrites the rows (ddl/origin/rewrite.c)
 *	snapshots			the rows are loaded as they come (ddl/apply/origin_only.c)
 *
 * So are those that may *vary* between nodes, such as exp() (values/portable.c).  But older versions have accepted
 * some of these, and evaluate them on every node.  Commands and snapshots of those versions keep that meaning, and so
 * do keyed operations.  Only a replicated database accepts new ones that vary, and rejects keyed operations on them.
 *
 * The constraints of a domain are origin-only if they call any function that is not built in, or are not immutable.
 * A learner reads the value of such a column as one of the base type.  It could not do that within an array or a
 * composite value, so no table may have the domain there.
 *
 * The answer depends on the expression and on replicated state alone, so it is the same on every node.
 *
 * State: the domains whose constraints the running transaction has suspended.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "rewrite/rewriteHandler.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/partcache.h"
#include "utils/regproc.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "base/built_in.h"
#include "base/compat.h"
#include "tables/composite.h"
#include "tables/function_catalog.h"
#include "tables/object.h"
#include "tables/origin_only.h"
#include "tables/stored_tree.h"
#include "values/contrib.h"
#include "values/expression_rules.h"
#include "values/portable.h"

static bool
is_replicated(Oid function, void *context)
{
	return function >= FirstNormalObjectId && paxos_object_id(ProcedureRelationId, function) != 0;
}

static bool
is_replicated_object(Oid class_id, Oid object_id)
{
	return paxos_object_id(class_id, object_id) != 0;
}

/* Whether two nodes agree on these depends on their libraries, and DDL can change what they do. */
static bool
uses_replicated_text_rules(const Node *node)
{
	const Const *c = (const Const *) node;
	ListCell *lc;

	if (IsA(node, Const) && !c->constisnull &&
		(c->consttype == REGCONFIGOID || c->consttype == REGDICTIONARYOID))
		return is_replicated_object(c->consttype == REGCONFIGOID ? TSConfigRelationId
																 : TSDictionaryRelationId,
									DatumGetObjectId(c->constvalue));
	foreach (lc, paxos_input_collations(node))
	{
		if (is_replicated_object(CollationRelationId, lfirst_oid(lc)) ||
			paxos_is_system_collation(lfirst_oid(lc)))
			return true;
	}
	return false;
}

/* The types whose domains the node can check.  A function in C can do that for a row that it is given, as populate_record() does. */
static List *
checked_types(Node *node)
{
	List *types = NIL;
	ListCell *lc;

	foreach (lc, IsA(node, RowExpr) ? ((RowExpr *) node)->args : NIL)
		types = lappend_oid(types, exprType(lfirst(lc)));
	if (IsA(node, RowExpr) || IsA(node, FuncExpr) || IsA(node, OpExpr)
			? exprType(node) >= FirstNormalObjectId && paxos_type_holds_rows(exprType(node))
			: IsA(node, CoerceToDomain) || IsA(node, CoerceViaIO) || IsA(node, Const))
		types = lappend_oid(types, exprType(node));
	return types;
}

static bool
add_checked_types(Node *node, List **types)
{
	if (node == NULL)
		return false;
	*types = list_concat_unique_oid(*types, checked_types(node));
	return expression_tree_walker(node, add_checked_types, types);
}

bool
paxos_is_replicated_operator(const Node *node)
{
	if (IsA(node, ScalarArrayOpExpr))
		return is_replicated_object(OperatorRelationId, ((const ScalarArrayOpExpr *) node)->opno);
	return IsA(node, OpExpr) &&
		   is_replicated_object(OperatorRelationId, ((const OpExpr *) node)->opno);
}

static bool
hides_replicated_cast(const Node *node)
{
	Oid source = paxos_hidden_cast_source(node);

	return OidIsValid(source) &&
		   is_replicated_object(CastRelationId, get_cast_oid(source, TEXTOID, true));
}

static bool
uses_replicated(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return check_functions_in_node(node, is_replicated, NULL) || uses_replicated_text_rules(node) ||
		   paxos_is_replicated_operator(node) || hides_replicated_cast(node) ||
		   expression_tree_walker(node, uses_replicated, context);
}

static bool
calls_replicated(Node *expr)
{
	return uses_replicated(expr, NULL) || paxos_converts_to_origin_only(expr);
}

/* ---- domains ---- */

static List *suspended = NIL; /* in TopTransactionContext */
static LocalTransactionId suspended_in = InvalidLocalTransactionId;

static List *
suspended_domains(void)
{
	return suspended_in == PaxosMyTransaction() ? suspended : NIL;
}

void
paxos_domain_stays_origin_only(Oid domain)
{
	MemoryContext caller;

	if (paxos_domain_origin_only(domain) == NIL)
		return;
	caller = MemoryContextSwitchTo(TopTransactionContext);
	suspended = lappend_oid(suspended_domains(), domain);
	suspended_in = PaxosMyTransaction();
	MemoryContextSwitchTo(caller);
}

void
paxos_domains_resumed(void)
{
	suspended = NIL;
}

static bool
is_not_built_in(Oid function, void *context)
{
	return function >= FirstNormalObjectId;
}

static bool
calls_not_built_in(Node *node, void *context)
{
	return node != NULL && (check_functions_in_node(node, is_not_built_in, NULL) ||
							expression_tree_walker(node, calls_not_built_in, context));
}

/* Of a domain's constraint, apart from the other domains that it checks. */
static bool
needs_origin_itself(Node *expr)
{
	return paxos_contains_mutable(expr) || calls_not_built_in(expr, NULL) ||
		   uses_replicated(expr, NULL);
}

List *
paxos_domain_origin_only(Oid domain)
{
	List *names = NIL;
	ListCell *lc;

	foreach (lc, paxos_domain_checks(domain))
	{
		const PaxosDomainCheck *check = lfirst(lc);

		if (needs_origin_itself(check->expr) || paxos_converts_to_origin_only(check->expr))
			names = lappend(names, makeString(check->name));
	}
	return names;
}

/* Users determine how many ways lead to a type, so each is visited once.  The list grows on the way. */
static bool
any_is_origin_only(List *types)
{
	for (int i = 0; i < list_length(types); i++)
	{
		Oid type = list_nth_oid(types, i);
		ListCell *lc;

		CHECK_FOR_INTERRUPTS();
		if (type < FirstNormalObjectId)
			continue;
		if (list_member_oid(suspended_domains(), type))
			return true;
		types = list_concat_unique_oid(types, paxos_inner_types(type));
		if (get_typtype(type) != TYPTYPE_DOMAIN || !is_replicated_object(TypeRelationId, type))
			continue;
		foreach (lc, paxos_domain_checks(type))
		{
			const PaxosDomainCheck *check = lfirst(lc);

			if (needs_origin_itself(check->expr))
				return true;
			(void) add_checked_types(check->expr, &types);
		}
	}
	return false;
}

bool
paxos_type_is_origin_only(Oid type)
{
	return type >= FirstNormalObjectId && any_is_origin_only(list_make1_oid(type));
}

bool
paxos_converts_to_origin_only(Node *expr)
{
	List *types = NIL;

	(void) add_checked_types(expr, &types);
	return any_is_origin_only(types);
}

/* PostgreSQL inlines those that cast to text.  So it can users' functions, which have their own rules (gate/index_code.c). */
static bool
stays_mutable(Oid function, void *context)
{
	return func_volatile(function) != PROVOLATILE_IMMUTABLE &&
		   !paxos_casts_argument_to_text(function) &&
		   (function < FirstNormalObjectId || paxos_function_is_compiled(function));
}

/* The conversion in the body of a function such as textanycat(), or NULL. */
static Node *
hidden_conversion(const Node *node)
{
	Node *operand = paxos_operand_cast_to_text(node);

	if (operand == NULL)
		return NULL;
	return coerce_to_target_type(NULL, (Node *) makeNullConst(exprType(operand), -1, InvalidOid),
								 exprType(operand), TEXTOID, -1, COERCION_EXPLICIT,
								 COERCE_EXPLICIT_CAST, -1);
}

static bool
has_mutable_part(Node *node, void *context)
{
	return node != NULL && (IsA(node, SQLValueFunction) || paxos_contrib_depends_on_session(node) ||
							OidIsValid(paxos_hidden_cast_source(node)) ||
							has_mutable_part(hidden_conversion(node), context) ||
							check_functions_in_node(node, stays_mutable, NULL) ||
							expression_tree_walker(node, has_mutable_part, context));
}

/* PostgreSQL accepts it if it is simplified away.  DDL on a domain or function can end that, and nothing checks it again. */
static void
check_no_mutable_part(Node *expr, const char *part)
{
	if (has_mutable_part(expr, NULL))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s of a consensus table contains an expression that is not immutable", part),
			 errdetail("Every node could come to evaluate it, even if it is simplified away now."),
			 errhint("Remove that expression.  Write out a user-defined cast before ||.")));
}

/* No dependency would make a snapshot create the cast before the table. */
static bool
refuse_hidden_cast(Node *node, void *column)
{
	if (node != NULL && hides_replicated_cast(node))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("generated column \"%s\" uses the cast from %s to text without spelling it out",
					(char *) column, format_type_be(paxos_hidden_cast_source(node))),
			 errhint("Write out a user-defined cast before ||.")));
	return expression_tree_walker(node, refuse_hidden_cast, column);
}

static void
refuse_domain(Relation rel, const char *part)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("every node would have to check a domain for %s of table \"%s\"", part,
					RelationGetRelationName(rel)),
			 errdetail("A constraint of the domain is not immutable, or calls a function that is "
					   "not built in.  Such a domain can only be the type of a column."),
			 errhint("Use the base type of the domain, and a CHECK constraint on the table.")));
}

/* PostgreSQL accepts any, such as pg_trgm's %, which depends on a setting. */
static void
check_exclusion_operators(Oid index_id, const char *part)
{
	Relation index = index_open(index_id, AccessShareLock);
	Oid *operators = NULL;
	Oid *functions = NULL;
	uint16 *strategies;

	if (index->rd_index->indisexclusion)
		RelationGetExclusionInfo(index, &operators, &functions, &strategies);
	for (int i = 0; functions != NULL && i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		if (paxos_function_is_compiled(functions[i]) &&
			func_volatile(functions[i]) != PROVOLATILE_IMMUTABLE)
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("operator %s in %s of a consensus table is not immutable",
						format_operator(operators[i]), part),
				 errdetail(
					 "Other nodes could find a conflict between rows that this session accepts."),
				 errhint("Use a trigger, which runs on one node.")));
	}
	index_close(index, AccessShareLock);
}

void
paxos_origin_only_check_domains(Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);
	TupleDesc desc = RelationGetDescr(rel);
	Node *expressions = paxos_partition_expressions(relid);
	PartitionKey key;
	ListCell *lc;

	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);

		if (!att->attisdropped && paxos_type_is_origin_only(getBaseType(att->atttypid)))
			refuse_domain(rel, psprintf("column \"%s\"", NameStr(att->attname)));
		if (!att->attisdropped && att->attgenerated != '\0')
			(void) refuse_hidden_cast(build_column_default(rel, att->attnum),
									  pstrdup(NameStr(att->attname)));
	}

	/* Before the relation cache evaluates the constant parts, and so hides them. */
	if (paxos_converts_to_origin_only(expressions))
		refuse_domain(rel, "the partition key");
	check_no_mutable_part(expressions, "the partition key");
	key = RelationGetPartitionKey(rel);
	for (int i = 0; key != NULL && i < key->partnatts; i++)
	{
		if (paxos_type_is_origin_only(key->parttypid[i]))
			refuse_domain(rel, "the partition key");
	}
	foreach (lc, RelationGetIndexList(rel))
	{
		Node *trees = (Node *) list_make2(paxos_index_expressions(lfirst_oid(lc)),
										  paxos_index_predicate(lfirst_oid(lc)));
		char *part = psprintf("index \"%s\"", get_rel_name(lfirst_oid(lc)));

		if (paxos_converts_to_origin_only(trees))
			refuse_domain(rel, part);
		check_no_mutable_part(trees, part);
		check_exclusion_operators(lfirst_oid(lc), part);
	}
	table_close(rel, AccessShareLock);
}

/* ---- tables ---- */

bool
paxos_check_needs_origin(const ConstrCheck *check, bool varying)
{
	Node *expr = stringToNode(check->ccbin);

	return (varying && paxos_portable_may_vary(expr)) || paxos_contains_mutable(expr) ||
		   calls_replicated(expr);
}

bool
paxos_check_is_origin_only(const ConstrCheck *check)
{
	return paxos_check_needs_origin(check, true);
}

bool
paxos_column_needs_origin(TupleDesc desc, AttrNumber attnum, bool varying)
{
	char generated = TupleDescAttr(desc, attnum - 1)->attgenerated;

	for (int i = 0; generated != '\0' && desc->constr != NULL && i < desc->constr->num_defval; i++)
	{
		Node *expr;

		if (desc->constr->defval[i].adnum != attnum)
			continue;
		expr = stringToNode(desc->constr->defval[i].adbin);
		return calls_replicated(expr) || (varying && generated == ATTRIBUTE_GENERATED_STORED &&
										  paxos_portable_may_vary(expr));
	}
	return false;
}

bool
paxos_column_is_origin_only(TupleDesc desc, AttrNumber attnum)
{
	return paxos_column_needs_origin(desc, attnum, true);
}

/*
 * The receiver would not normalize a value that it computes.  And PostgreSQL 15 stores any value that an update of a parent
 * gives to a column which is generated only in the child.  A virtual column has no values.
 */
bool
paxos_column_is_in_snapshot(TupleDesc desc, AttrNumber attnum)
{
	const FormData_pg_attribute *att = TupleDescAttr(desc, attnum - 1);

	return att->attgenerated == '\0' ||
		   (att->attgenerated == ATTRIBUTE_GENERATED_STORED && !att->attisdropped);
}

static bool
has_origin_only(Relation rel, bool varying)
{
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; desc->constr != NULL && i < desc->constr->num_check; i++)
	{
		if (paxos_check_needs_origin(&desc->constr->check[i], varying))
			return true;
	}
	for (int i = 0; i < desc->natts; i++)
	{
		if (paxos_column_needs_origin(desc, (AttrNumber) (i + 1), varying) ||
			paxos_type_is_origin_only(TupleDescAttr(desc, i)->atttypid))
			return true;
	}
	return false;
}

bool
paxos_has_origin_only(Relation rel)
{
	return has_origin_only(rel, true);
}

bool
paxos_has_origin_only_code(Relation rel)
{
	return has_origin_only(rel, false);
}

static bool
uses_column(const ConstrCheck *check, AttrNumber attnum)
{
	Bitmapset *columns = NULL;

	pull_varattnos(stringToNode(check->ccbin), 1, &columns);
	return bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, columns);
}

/* By its name, or else by a column. */
static bool
find_check(Oid relid, const char *name, AttrNumber attnum)
{
	Relation rel = table_open(relid, AccessShareLock);
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	bool found = false;

	for (int i = 0; constr != NULL && i < constr->num_check && !found; i++)
	{
		const ConstrCheck *check = &constr->check[i];

		found = (name != NULL ? strcmp(check->ccname, name) == 0 : uses_column(check, attnum)) &&
				paxos_check_is_origin_only(check);
	}
	table_close(rel, AccessShareLock);
	return found;
}

bool
paxos_origin_only_named(Oid relid, const char *constraint)
{
	return find_check(relid, constraint, InvalidAttrNumber);
}

bool
paxos_origin_only_uses(Oid relid, const char *column)
{
	return find_check(relid, NULL, get_attnum(relid, column));
}
