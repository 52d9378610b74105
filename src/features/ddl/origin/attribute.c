/*
 * attribute.c
 *	  ALTER TYPE and ALTER DOMAIN of a type that consensus tables use.
 *
 * ALTER TYPE changes every stored value of the type, and PostgreSQL checks nothing again.  Other nodes do, when they
 * apply a change of the row or load a snapshot, and would stop at a row that has become invalid.  So an index that
 * uses such a value as a whole is rebuilt, and any other rule about the rows that does so makes the statement fail.
 * Selecting a field is safe, and so is a partition key or a range if attributes are only added: these are null in all
 * values, which therefore keep their order.  They do grow, so they may no longer fit into an index.
 *
 * Renaming an attribute or an enum label changes only the text of a value.  An expression that is immutable for PostgreSQL
 * can use that text nevertheless, as xmlelement() and hstore() do.  The same rules then apply to it.
 *
 * All this also holds for the columns of a table, if another table has a column of its row type.
 *
 * Nor is a new constraint of a domain checked for the expressions that convert to the domain.  In an index, such an
 * expression could then fail on other nodes alone, because the origin does not evaluate it for a HOT update.  So that
 * index is rebuilt, too.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "base/compat.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/attribute.h"
#include "tables/cascade.h"
#include "tables/composite.h"
#include "tables/function_catalog.h"
#include "tables/origin_only.h"
#include "tables/pending_index.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"

typedef struct Change
{
	Oid type;
	bool only_adds;
} Change;

static void
refuse(const Change *change, const ObjectAddress *user)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot alter type %s because %s uses its values as a whole",
						   format_type_be(change->type), getObjectDescription(user, false)),
					errdetail("Rows of consensus tables could become invalid."),
					errhint("Drop that object first, and create it again afterwards.")));
}

static bool
is_changed(const Change *change, Oid type)
{
	return list_member_oid(paxos_types_within(type), change->type);
}

static bool
keeps_order(const Change *change, Oid type)
{
	return !is_changed(change, type) ||
		   (change->only_adds && !OidIsValid(paxos_type_without(type, TYPECACHE_CMP_PROC)));
}

/* The expressions that a conversion to a domain evaluates.  NIL for any other node. */
static Node *
checks_of_conversion(Node *node)
{
	List *checks = NIL;
	ListCell *lt;
	ListCell *lc;

	CHECK_FOR_INTERRUPTS();
	foreach (lt, IsA(node, CoerceToDomain) ? paxos_types_within(exprType(node)) : NIL)
	{
		ObjectAddress type = {TypeRelationId, lfirst_oid(lt), 0};

		if (get_typtype(type.objectId) != TYPTYPE_DOMAIN)
			break;
		foreach (lc, paxos_object_parts(&type))
		{
			if (((ObjectAddress *) lfirst(lc))->classId == ConstraintRelationId)
				checks = list_concat(checks, paxos_stored_trees(lfirst(lc)));
		}
	}
	return (Node *) checks;
}

static bool
uses_whole_value(Node *node, void *change)
{
	if (node == NULL)
		return false;
	if (!IsA(node, List) && !IsA(node, CaseWhen) && is_changed(change, exprType(node)))
		return true;
	while (IsA(node, FieldSelect))
		node = (Node *) ((FieldSelect *) node)->arg;
	return uses_whole_value(checks_of_conversion(node), change) ||
		   expression_tree_walker(node, uses_whole_value, change);
}

static void
check_expressions(const Change *change, const ObjectAddress *part)
{
	if (uses_whole_value((Node *) paxos_stored_trees(part), (Change *) change))
		refuse(change, part);
}

static bool
needs_rebuild(const Change *change, const ObjectAddress *index)
{
	bool needs = uses_whole_value((Node *) paxos_stored_trees(index), (Change *) change);
	ListCell *lc;

	foreach (lc, paxos_index_column_types(index->objectId))
		needs |= is_changed(change, lfirst_oid(lc));
	return needs;
}

/* Hash partitioning by a composite type is not possible. */
static void
check_partition_key(const Change *change, Relation rel)
{
	ObjectAddress table = {RelationRelationId, RelationGetRelid(rel), 0};
	PartitionKey key = RelationGetPartitionKey(rel);

	for (int i = 0; key != NULL && i < key->partnatts; i++)
	{
		if (!keeps_order(change, key->parttypid[i]))
			refuse(change, &table);
	}
	check_expressions(change, &table);
}

/* The constraints of domains, and the bounds of ranges, are checked whenever a value is read from text. */
static void
check_column_types(const Change *change, Oid row_type)
{
	ListCell *lt;
	ListCell *lc;

	foreach (lt, paxos_types_within(row_type))
	{
		ObjectAddress type = {TypeRelationId, lfirst_oid(lt), 0};

		if (get_typtype(type.objectId) == TYPTYPE_RANGE && !keeps_order(change, type.objectId))
			refuse(change, &type);
		foreach (lc, get_typtype(type.objectId) == TYPTYPE_DOMAIN ? paxos_object_parts(&type) : NIL)
		{
			if (((ObjectAddress *) lfirst(lc))->classId == ConstraintRelationId)
				check_expressions(change, lfirst(lc));
		}
	}
}

List *
paxos_attributes_check_table(Oid relid, Oid type, const AlterTableStmt *stmt)
{
	Change change = {type, true};
	Relation rel = table_open(relid, AccessShareLock);
	List *outdated = NIL;
	ListCell *lc;

	foreach (lc, stmt->cmds)
		change.only_adds &= lfirst_node(AlterTableCmd, lc)->subtype == AT_AddColumn;
	(void) paxos_deparse_consensus_table(relid, false); /* rejects types that no column may have */
	check_column_types(&change, rel->rd_rel->reltype);
	check_partition_key(&change, rel);
	foreach (lc, paxos_table_parts(relid))
	{
		const ObjectAddress *part = lfirst(lc);
		char kind = part->classId == RelationRelationId ? get_rel_relkind(part->objectId) : '\0';

		if (kind == RELKIND_INDEX || kind == RELKIND_PARTITIONED_INDEX)
		{
			if (paxos_index_is_pending(part->objectId) || !needs_rebuild(&change, part))
				continue;
			paxos_check_key_types(part->objectId);
			if (kind == RELKIND_INDEX)
				outdated = lappend_oid(outdated, part->objectId);
		}
		else if (paxos_is_generation_expression(part) ||
				 (part->classId == ConstraintRelationId &&
				  !paxos_origin_only_named(relid, get_constraint_name(part->objectId))))
			check_expressions(&change, part);
	}
	table_close(rel, NoLock);
	return outdated;
}

/* The command about the type does not account for changes of the tables' definitions. */
void
paxos_attributes_check_users(Oid type, const AlterTableStmt *stmt)
{
	ObjectAddress attributes = {RelationRelationId, get_typ_typrelid(type), 0};
	ListCell *lc;
	ListCell *lu;

	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype != AT_DropColumn && cmd->subtype != AT_AlterColumnType)
			continue;
		foreach (lu, paxos_object_uses(list_make1(&attributes)))
		{
			const PaxosUse *use = lfirst(lu);
			int64 id;

			if (use->used.objectSubId == get_attnum(attributes.objectId, cmd->name) &&
				paxos_object_place(&use->user, &id) == PAXOS_PLACE_TABLE)
				ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
								errmsg("cannot change %s because %s depends on it",
									   getObjectDescription(&use->used, false),
									   getObjectDescription(&use->user, false)),
								errhint("Drop that object first.")));
		}
	}
}

/* ---- names of attributes and enum labels ---- */

static bool
is_loaded_code(Oid function, void *context)
{
	return function >= FirstNormalObjectId && paxos_function_is_compiled(function);
}

/* Functions in other languages are left to gate/index_code.c. */
static bool
may_use_text(Node *node)
{
#if PG_VERSION_NUM >= 160000
	if (IsA(node, JsonConstructorExpr) || IsA(node, JsonValueExpr))
		return true;
#endif
	return IsA(node, XmlExpr) || check_functions_in_node(node, is_loaded_code, NULL);
}

static bool
has_changed_type(Node *node, void *change)
{
	if (node == NULL)
		return false;
	if (IsA(node, List))
		return expression_tree_walker(node, has_changed_type, change);
	if (exprType(node) == RECORDOID || exprType(node) == RECORDARRAYOID)
		return uses_whole_value(node, change);
	return is_changed(change, exprType(node));
}

static bool
uses_names(Node *node, void *change)
{
	if (node == NULL)
		return false;
	if (may_use_text(node) &&
		(has_changed_type(node, change) || expression_tree_walker(node, has_changed_type, change)))
		return true;
	return expression_tree_walker(node, uses_names, change);
}

static bool
part_uses_names(const Change *change, const ObjectAddress *part)
{
	return uses_names((Node *) paxos_stored_trees(part), (Change *) change);
}

static void
refuse_rename(const Change *change, const ObjectAddress *part)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot alter type %s because %s can use the text of its values",
						   format_type_be(change->type), getObjectDescription(part, false)),
					errdetail("A node that joins the cluster would compute other results."),
					errhint("Drop that object first, and create it again afterwards.")));
}

/* The list grows on the way. */
static void
check_domains_for_names(const Change *change, List *types)
{
	ListCell *lc;

	for (int i = 0; i < list_length(types); i++)
	{
		ObjectAddress type = {TypeRelationId, list_nth_oid(types, i), 0};

		if (get_typtype(type.objectId) != TYPTYPE_DOMAIN)
			continue;
		foreach (lc, paxos_domain_checks(type.objectId))
		{
			const PaxosDomainCheck *check = lfirst(lc);

			if (list_member(paxos_domain_origin_only(type.objectId), makeString(check->name)))
				continue;
			if (uses_names(check->expr, (Change *) change))
				refuse_rename(change, &type);
			types = paxos_add_checked_types(types, check->expr);
		}
	}
}

/* Does every node evaluate this part of a table, other than an index? */
static bool
is_evaluated_everywhere(Relation rel, const ObjectAddress *part)
{
	if (paxos_is_generation_expression(part))
		return !paxos_column_is_origin_only(
			RelationGetDescr(rel),
			(AttrNumber) GetAttrDefaultColumnAddress(part->objectId).objectSubId);
	if (part->classId == ConstraintRelationId)
		return !paxos_origin_only_named(RelationGetRelid(rel), get_constraint_name(part->objectId));
	return part->classId == RelationRelationId && part->objectId == RelationGetRelid(rel);
}

List *
paxos_names_check_table(Oid relid, Oid type)
{
	Change change = {type, false};
	Relation rel = table_open(relid, AccessShareLock);
	List *types = paxos_types_within(rel->rd_rel->reltype);
	List *outdated = NIL;
	ListCell *lc;

	foreach (lc, paxos_table_parts(relid))
	{
		const ObjectAddress *part = lfirst(lc);
		bool is_index = part->classId == RelationRelationId &&
						get_rel_relkind(part->objectId) == RELKIND_INDEX &&
						!paxos_index_is_pending(part->objectId);

		if (!is_index && !is_evaluated_everywhere(rel, part))
			continue;
		types = paxos_add_checked_types(types, (Node *) paxos_stored_trees(part));
		if (!part_uses_names(&change, part))
			continue;
		if (!is_index)
			refuse_rename(&change, part);
		outdated = lappend_oid(outdated, part->objectId);
	}
	check_domains_for_names(&change, types);
	table_close(rel, NoLock);
	return outdated;
}

/* ---- row types of tables ---- */

List *
paxos_columns_check_users(Oid table, const Node *stmt, List **outdated)
{
	bool renames = IsA(stmt, RenameStmt);
	List *users = NIL;
	ListCell *lt;
	ListCell *lu;

	if (!paxos_changes_columns(stmt) ||
		(renames && ((const RenameStmt *) stmt)->renameType != OBJECT_COLUMN))
		return NIL;
	foreach (lt, find_all_inheritors(table, NoLock, NULL))
	{
		Oid type = get_rel_type_id(lfirst_oid(lt));

		foreach (lu, paxos_row_type_users(lfirst_oid(lt)))
		{
			Oid user = lfirst_oid(lu);

			*outdated = list_concat_unique_oid(
				*outdated,
				renames ? paxos_names_check_table(user, type)
						: paxos_attributes_check_table(user, type, (const AlterTableStmt *) stmt));
			users = list_append_unique_oid(users, user);
		}
	}
	return users;
}

/* ---- domains ---- */

static bool
converts_to(Node *node, void *domain)
{
	if (node == NULL)
		return false;
	if (IsA(node, CoerceToDomain) &&
		list_member_oid(paxos_types_within(exprType(node)), *(Oid *) domain))
		return true;
	return converts_to(checks_of_conversion(node), domain) ||
		   expression_tree_walker(node, converts_to, domain);
}

List *
paxos_domain_outdated_indexes(Oid relid, Oid domain)
{
	List *outdated = NIL;
	ListCell *lc;

	foreach (lc, paxos_table_parts(relid))
	{
		const ObjectAddress *part = lfirst(lc);

		if (part->classId == RelationRelationId &&
			get_rel_relkind(part->objectId) == RELKIND_INDEX &&
			!paxos_index_is_pending(part->objectId) &&
			converts_to((Node *) paxos_stored_trees(part), &domain))
			outdated = lappend_oid(outdated, part->objectId);
	}
	return outdated;
}
