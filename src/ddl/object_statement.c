/*
 * object_statement.c
 *	  Which statements are about objects that exist on every node, or will make one: what they name
 *	  is looked up, and ddl/object.c carries them out.
 *
 * They are CREATE SCHEMA, TYPE, DOMAIN, FUNCTION, PROCEDURE, VIEW and SEQUENCE; ALTER, COMMENT, GRANT
 * and DROP.  With paxos.ddl = all, every statement that makes such an object goes through the log.
 * Statements about an object that exists on every node always do.  Statements about other objects
 * are let pass, unless they name objects of both kinds, or would change one of all nodes here alone.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/analyze.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"

#include "apply/object.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/trial.h"
#include "base/utility.h"
#include "ddl/object.h"
#include "ddl/object_clauses.h"
#include "ddl/object_statement.h"
#include "ddl/restore.h"
#include "ddl/retry.h"
#include "tables/object.h"
#include "tables/object_use.h"
#include "writeset/capture.h"

/* Is it something that lasts, and of this database? */
static bool
lasts(ObjectType type, Node *name)
{
	List *names = IsA(name, ObjectWithArgs) ? ((ObjectWithArgs *) name)->objname : (List *) name;
	char *last;

	return type == OBJECT_SCHEMA ||
		   !isAnyTempNamespace(QualifiedNameGetCreationNamespace(names, &last));
}

static bool
is_shared(const ObjectAddress *object)
{
	return paxos_object_id(object->classId, object->objectId) != 0;
}

static bool
find_shared(ObjectType type, Node *name, ObjectAddress *object)
{
	return paxos_object_find(type, name, object) && is_shared(object);
}

/* Objects of a list that are ours; '*others': some are not. */
static List *
shared_of(ObjectType type, List *names, bool *others)
{
	List *result = NIL;
	ListCell *lc;

	*others = false;
	foreach (lc, names)
	{
		ObjectAddress *object = palloc(sizeof(ObjectAddress));

		if (find_shared(type, lfirst(lc), object))
		{
			if (!paxos_object_listed(result, object))
				result = lappend(result, object);
		}
		else
			*others = true;
	}
	return result;
}

static bool
is_kind(ObjectType type)
{
	return type == OBJECT_SCHEMA || type == OBJECT_TYPE || type == OBJECT_DOMAIN ||
		   type == OBJECT_FUNCTION || type == OBJECT_PROCEDURE || type == OBJECT_ROUTINE ||
		   type == OBJECT_VIEW || type == OBJECT_SEQUENCE;
}

/* A view or a sequence. */
static bool
find_view(RangeVar *rv, ObjectAddress *object)
{
	Oid relid = rv != NULL ? RangeVarGetRelid(rv, NoLock, true) : InvalidOid;

	if (!OidIsValid(relid) ||
		(get_rel_relkind(relid) != RELKIND_VIEW && get_rel_relkind(relid) != RELKIND_SEQUENCE))
		return false;
	ObjectAddressSet(*object, RelationRelationId, relid);
	return is_shared(object);
}

/* A composite type by its name as a relation. */
static bool
find_composite(RangeVar *rv, ObjectAddress *object)
{
	Oid relid = rv != NULL ? RangeVarGetRelid(rv, NoLock, true) : InvalidOid;

	if (!OidIsValid(relid) || get_rel_relkind(relid) != RELKIND_COMPOSITE_TYPE)
		return false;
	ObjectAddressSet(*object, TypeRelationId, get_rel_type_id(relid));
	return is_shared(object);
}

static List *
shared_views(List *names, bool *others)
{
	List *result = NIL;
	ListCell *lc;

	*others = false;
	foreach (lc, names)
	{
		ObjectAddress *object = palloc(sizeof(ObjectAddress));

		if (find_view(lfirst_node(RangeVar, lc), object))
			result = lappend(result, object);
		else
			*others = true;
	}
	return result;
}

/* OWNED BY a column: that of a consensus table takes it (ddl/sequence.c). */
static bool
gives_to_column(const List *options)
{
	ListCell *lc;

	foreach (lc, options)
	{
		DefElem *e = lfirst_node(DefElem, lc);

		if (strcmp(e->defname, "owned_by") == 0 && list_length(castNode(List, e->arg)) > 1)
			return true;
	}
	return false;
}

/* The one object that the statement is about, if it is ours. */
static bool
find_subject(Node *stmt, ObjectAddress *object)
{
	switch (nodeTag(stmt))
	{
		case T_RenameStmt:
		{
			RenameStmt *s = (RenameStmt *) stmt;

			if (s->relation != NULL && find_view(s->relation, object))
				return true;
			if (s->renameType == OBJECT_VIEW || s->renameType == OBJECT_SEQUENCE)
				return false;
			if (s->renameType == OBJECT_SCHEMA)
				return find_shared(OBJECT_SCHEMA, (Node *) makeString(s->subname), object);
			if (s->renameType == OBJECT_ATTRIBUTE)
				return find_composite(s->relation, object);
			if (s->renameType == OBJECT_DOMCONSTRAINT)
				return find_shared(OBJECT_DOMAIN, s->object, object);
			return is_kind(s->renameType) && find_shared(s->renameType, s->object, object);
		}
		case T_AlterOwnerStmt:
			return is_kind(((AlterOwnerStmt *) stmt)->objectType) &&
				   find_shared(((AlterOwnerStmt *) stmt)->objectType,
							   ((AlterOwnerStmt *) stmt)->object, object);
		case T_AlterObjectSchemaStmt:
			if (((AlterObjectSchemaStmt *) stmt)->relation != NULL)
				return find_view(((AlterObjectSchemaStmt *) stmt)->relation, object);
			return is_kind(((AlterObjectSchemaStmt *) stmt)->objectType) &&
				   find_shared(((AlterObjectSchemaStmt *) stmt)->objectType,
							   ((AlterObjectSchemaStmt *) stmt)->object, object);
		case T_AlterObjectDependsStmt:
			return is_kind(((AlterObjectDependsStmt *) stmt)->objectType) &&
				   find_shared(((AlterObjectDependsStmt *) stmt)->objectType,
							   ((AlterObjectDependsStmt *) stmt)->object, object);
		case T_AlterSeqStmt:
			return !gives_to_column(((AlterSeqStmt *) stmt)->options) &&
				   find_view(((AlterSeqStmt *) stmt)->sequence, object);
		case T_AlterEnumStmt:
			return find_shared(OBJECT_TYPE, (Node *) ((AlterEnumStmt *) stmt)->typeName, object);
		case T_AlterDomainStmt:
			return find_shared(OBJECT_DOMAIN, (Node *) ((AlterDomainStmt *) stmt)->typeName,
							   object);
		case T_AlterFunctionStmt:
			return find_shared(((AlterFunctionStmt *) stmt)->objtype,
							   (Node *) ((AlterFunctionStmt *) stmt)->func, object);
		case T_AlterTableStmt:
			if (find_view(((AlterTableStmt *) stmt)->relation, object))
				return true;
			return ((AlterTableStmt *) stmt)->objtype == OBJECT_TYPE &&
				   find_composite(((AlterTableStmt *) stmt)->relation, object);
		case T_CommentStmt:
		{
			CommentStmt *s = (CommentStmt *) stmt;

			if (s->objtype == OBJECT_DOMCONSTRAINT)
				return find_shared(OBJECT_DOMAIN, linitial(castNode(List, s->object)), object);
			if (s->objtype == OBJECT_COLUMN)
			{
				List *names = list_copy(castNode(List, s->object));

				names = list_truncate(names, list_length(names) - 1);
				return names != NIL && (find_composite(makeRangeVarFromNameList(names), object) ||
										find_view(makeRangeVarFromNameList(names), object));
			}
			return is_kind(s->objtype) && find_shared(s->objtype, s->object, object);
		}
		default:
			return false;
	}
}

/* ON ALL FUNCTIONS IN SCHEMA: which those are is each node's own. */
static void
refuse_all_in_schema(GrantStmt *stmt)
{
	List *nsps = NIL;
	ListCell *lc;
	Oid class_id = stmt->objtype == OBJECT_TABLE ? RelationRelationId : ProcedureRelationId;

	if (stmt->objtype != OBJECT_FUNCTION && stmt->objtype != OBJECT_PROCEDURE &&
		stmt->objtype != OBJECT_ROUTINE && stmt->objtype != OBJECT_TABLE)
		return;
	foreach (lc, stmt->objects)
		nsps = lappend_oid(nsps, LookupExplicitNamespace(strVal(lfirst(lc)), false));
	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			object.classId == class_id && list_member_oid(nsps, paxos_object_schema(&object)))
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change privileges on all %s of the schema: %s exists on "
						"every node",
						class_id == RelationRelationId ? "tables" : "functions",
						getObjectDescription(&object, false)),
				 errdetail("It would change them on this node only."),
				 errhint(
					 "Name replicated objects in one statement, and local objects in another.")));
	}
}

/* A schema of this node alone: what goes through the log in it is known by its name. */
static void
refuse_rename_of_schema(RenameStmt *stmt)
{
	Oid nsp = get_namespace_oid(stmt->subname, true);
	ListCell *lc;

	if (!OidIsValid(nsp))
		return;
	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			object.classId != NamespaceRelationId && paxos_object_schema(&object) == nsp)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot rename schema \"%s\" on this node alone: %s exists on "
								   "every node",
								   stmt->subname, getObjectDescription(&object, false))));
	}
}

typedef struct Relations
{
	bool temporary;
	bool local;
	bool everywhere;
} Relations;

static bool
look_at_relations(Node *node, void *context)
{
	Relations *r = context;

	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
	{
		RangeTblEntry *rte = (RangeTblEntry *) node;
		ObjectAddress relation;
		int64 id;

		if (rte->rtekind != RTE_RELATION || rte->relid < FirstNormalObjectId)
			return false;
		ObjectAddressSet(relation, RelationRelationId, rte->relid);
		if (get_rel_persistence(rte->relid) == RELPERSISTENCE_TEMP)
			r->temporary = true;
		else if (paxos_object_place(&relation, &id) != PAXOS_PLACE_LOCAL)
			r->everywhere = true;
		else if (!OidIsValid(getExtensionOfObject(RelationRelationId, rte->relid)))
			r->local = true;
		return false;
	}
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, look_at_relations, context,
								 QTW_EXAMINE_RTES_BEFORE);
	return expression_tree_walker(node, look_at_relations, context);
}

/*
 * A view goes through the log under paxos.ddl = all; and always if what it reads exists on every
 * node: on one node alone it would be in the way of statements about that.  One that reads
 * both is refused (hooks/guard.c).
 */
static bool
view_is_shared(PaxosUtility *u, ViewStmt *stmt)
{
	Relations r = {false};
	RawStmt *raw = makeNode(RawStmt);

	if (stmt->view->relpersistence == RELPERSISTENCE_TEMP)
		return false;
	raw->stmt = copyObject(stmt->query);
	raw->stmt_location = u->pstmt->stmt_location;
	raw->stmt_len = u->pstmt->stmt_len;
	PAXOS_TRIAL(); /* for the locks */
	{
		(void) look_at_relations(
			(Node *) parse_analyze_fixedparams(raw, u->query_string, NULL, 0, NULL), &r);
	}
	PAXOS_END_TRIAL();
	if (r.temporary || (r.everywhere && r.local))
		return false;

	/*
	 * For a view that depends on a key, a dump first makes a placeholder that reads nothing.  In a
	 * transaction that changes consensus tables it cannot stand for a local view.
	 */
	if (!r.local && paxos_restoring() && paxos_writeset_active())
		return true;
	return r.everywhere || paxos_ddl_scope >= PAXOS_DDL_ALL;
}

/*
 * That of a serial column comes with its table.  IF NOT EXISTS where there is one says so and
 * does nothing.
 */
static bool
stands_by_itself(PaxosUtility *u, const CreateSeqStmt *stmt)
{
	ListCell *lc;

	if (u->context == PROCESS_UTILITY_SUBCOMMAND ||
		stmt->sequence->relpersistence == RELPERSISTENCE_TEMP ||
		(stmt->if_not_exists && OidIsValid(RangeVarGetRelid(stmt->sequence, NoLock, true))))
		return false;
	if (paxos_sequences == PAXOS_SEQUENCES_ORDERED)
		return !gives_to_column(stmt->options);

	/* Otherwise UNLOGGED and OWNED BY NONE make a local sequence, too. */
	foreach (lc, stmt->options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "owned_by") == 0)
			return false;
	}
	return stmt->sequence->relpersistence == RELPERSISTENCE_PERMANENT;
}

static bool
creates(PaxosUtility *u, bool *done)
{
	Node *stmt = u->pstmt->utilityStmt;
	ObjectType type;
	Node *name;
	ObjectAddress object;
	bool replace = (IsA(stmt, CreateFunctionStmt) && ((CreateFunctionStmt *) stmt)->replace) ||
				   (IsA(stmt, ViewStmt) && ((ViewStmt *) stmt)->replace);

	if (IsA(stmt, CreateSchemaStmt))
	{
		CreateSchemaStmt *s = (CreateSchemaStmt *) stmt;

		if (paxos_ddl_scope < PAXOS_DDL_ALL)
			return false;
		if (s->schemaElts != NIL)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("CREATE SCHEMA with subcommands cannot be replicated"),
							errhint("Create the schema first, and its objects in separate "
									"statements.")));
		if (s->schemaname == NULL)
		{
			s = copyObject(s);
			s->schemaname = GetUserNameFromId(get_rolespec_oid(s->authrole, false), false);
			stmt = (Node *) s;
		}
		if (s->if_not_exists &&
			find_shared(OBJECT_SCHEMA, (Node *) makeString(s->schemaname), &object))
			return false; /* says NOTICE and does nothing */
		if (s->if_not_exists &&
			paxos_object_find(OBJECT_SCHEMA, (Node *) makeString(s->schemaname), &object) &&
			!PaxosOwnsSchema(object.objectId, GetUserId()))
			return false; /* as PostgreSQL has it; but nobody shares what is another's */
	}
	if (!paxos_object_made_by(stmt, &type, &name))
		return false;
	if (IsA(stmt, CreateSeqStmt) && !stands_by_itself(u, (CreateSeqStmt *) stmt))
		return false;
	if (IsA(stmt, ViewStmt))
	{
		bool known = find_shared(type, name, &object);

		if ((!known || !replace) && !view_is_shared(u, (ViewStmt *) stmt))
			return false;
		*done = paxos_object_create(u, type, name, replace);
		return true;
	}

	/* of this session alone */
	if (!lasts(type, name))
		return false;
	if (replace && find_shared(type, name, &object))
	{
		*done = paxos_object_change(u, &object);
		return true;
	}
	if (paxos_ddl_scope < PAXOS_DDL_ALL)
		return false;
	if (IsA(stmt, CreateSeqStmt) &&
		((CreateSeqStmt *) stmt)->sequence->relpersistence == RELPERSISTENCE_UNLOGGED)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("unlogged sequences cannot be replicated"),
						errhint("Omit UNLOGGED, or SET paxos.ddl = tables to create the sequence "
								"on this node only.")));
	*done = paxos_object_create(u, type, name, replace);
	return true;
}

/* True: it is one, and '*done' says whether it has come to its end. */
static bool
statement(PaxosUtility *u, bool *done)
{
	Node *stmt = u->pstmt->utilityStmt;
	ObjectAddress object;
	List *objects;
	bool others;

	if (creates(u, done))
		return true;
	switch (nodeTag(stmt))
	{
		case T_DropStmt:
		{
			DropStmt *s = (DropStmt *) stmt;

			if (!is_kind(s->removeType))
				return false;
			objects = shared_of(s->removeType, s->objects, &others);
			if (objects == NIL)
			{
				if (s->removeType == OBJECT_SCHEMA && s->behavior == DROP_CASCADE)
					*done = paxos_object_empty_schemas(u, s);
				return false;
			}
			if (others)
				ereport(
					ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot drop replicated objects and local objects in one statement"),
					 errhint("Drop them one by one.")));
			*done = paxos_object_drop(u, s, objects, NIL);
			return true;
		}
		case T_GrantStmt:
		{
			GrantStmt *s = (GrantStmt *) stmt;

			if (s->targtype == ACL_TARGET_ALL_IN_SCHEMA)
				refuse_all_in_schema(s);
			if (s->targtype != ACL_TARGET_OBJECT)
				return false;
			if (s->objtype == OBJECT_TABLE || s->objtype == OBJECT_SEQUENCE)
				objects = shared_views(s->objects, &others);
			else if (is_kind(s->objtype))
				objects = shared_of(s->objtype, s->objects, &others);
			else
				return false;
			if (objects == NIL)
				return false;
			if (others)
				ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
								errmsg("cannot change privileges on replicated objects and local "
									   "objects in one statement"),
								errhint("Name them one by one.")));
			*done = paxos_object_grant(u, s, objects);
			return true;
		}
		case T_RuleStmt:
			if (find_view(((RuleStmt *) stmt)->relation, &object))
				paxos_object_refuse(&object, "CREATE RULE", NULL);
			return false;
		case T_CreateTrigStmt:
			if (find_view(((CreateTrigStmt *) stmt)->relation, &object))
				paxos_object_refuse(&object, "CREATE TRIGGER", NULL);
			return false;
		case T_RenameStmt:
			if (((RenameStmt *) stmt)->renameType == OBJECT_SCHEMA && !find_subject(stmt, &object))
				refuse_rename_of_schema((RenameStmt *) stmt);
			break;
		default:
			break;
	}
	if (!find_subject(stmt, &object))
		return false;
	if (IsA(stmt, AlterObjectDependsStmt))
		paxos_object_refuse(&object, "DEPENDS ON EXTENSION", NULL);
	*done = IsA(stmt, AlterSeqStmt) ? paxos_object_alter_sequence(u, &object)
									: paxos_object_change(u, &object);
	return true;
}

static bool
attempt(PaxosUtility *u, void *arg)
{
	bool *ours = arg;
	bool done = true;

	*ours = statement(u, &done);
	return done;
}

bool
paxos_object_statement(PaxosUtility *u)
{
	bool ours = false;

	/* what an extension brings is its own */
	if (creating_extension)
		return false;
	switch (nodeTag(u->pstmt->utilityStmt))
	{
		case T_CreateSchemaStmt:
		case T_CreateSeqStmt:
		case T_AlterSeqStmt:
		case T_CreateEnumStmt:
		case T_CreateRangeStmt:
		case T_CreateDomainStmt:
		case T_CompositeTypeStmt:
		case T_ViewStmt:
		case T_CreateFunctionStmt:
		case T_DropStmt:
		case T_GrantStmt:
		case T_RuleStmt:
		case T_CreateTrigStmt:
		case T_RenameStmt:
		case T_AlterOwnerStmt:
		case T_AlterObjectSchemaStmt:
		case T_AlterObjectDependsStmt:
		case T_AlterEnumStmt:
		case T_AlterDomainStmt:
		case T_AlterFunctionStmt:
		case T_AlterTableStmt:
		case T_CommentStmt:
			paxos_ddl_until_done(u, attempt, &ours);
			return ours;
		default:
			return false;
	}
}
