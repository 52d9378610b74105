/*
 * object_statement.c
 *	  Which statements are about objects that exist on every node, or will make one: what they name
 *	  is looked up, and ddl/origin/object.c carries them out.
 *
 * With paxos.ddl = all, every statement that makes a schema, type, domain, function, procedure, view or
 * sequence goes through the log.  In a replicated database so does one that makes any other kind (tables/object.c).
 * Statements about an object that exists on every node always do: ALTER, COMMENT, GRANT and DROP.  Statements about
 * other objects are let pass, unless they name objects of both kinds, or would change one of all nodes here alone.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "ddl/origin/foreign_data.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/analyze.h"
#include "parser/parse_coerce.h"
#include "parser/parse_type.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/trial.h"
#include "base/utility.h"
#include "ddl/apply/object.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/copied_functions.h"
#include "ddl/origin/drop.h"
#include "ddl/origin/object.h"
#include "ddl/origin/object_clauses.h"
#include "ddl/origin/object_statement.h"
#include "ddl/origin/restore.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/split_table.h"
#include "ddl/origin/statement.h"
#include "extensions/record.h"
#include "privileges/grant.h"
#include "replicated/database.h"
#include "sequences/ordered_catalog.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"
#include "writeset/capture.h"

bool
paxos_replicates_all_ddl(void)
{
	return paxos_ddl_scope >= PAXOS_DDL_ALL && !creating_extension && paxos_database_replicated();
}

bool
paxos_replicates_recent_ddl(void)
{
	return paxos_replicates_all_ddl() && paxos_database_replicates_all_kinds();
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
			if (!paxos_has_address(result, object->classId, object->objectId))
				result = lappend(result, object);
		}
		else
			*others = true;
	}
	return result;
}

/* It must not become replicated by itself: a node that joins would get it both from the snapshot and from a script, or initdb. */
static bool
is_made_by_script(ObjectType type, Node *name)
{
	ObjectAddress object;

	return paxos_object_find(type, name, &object) && !is_shared(&object) &&
		   ((object.objectId < FirstNormalObjectId && type != OBJECT_SCHEMA) ||
			OidIsValid(paxos_replicated_extension_of(&object)));
}

/* A view, sequence or foreign table. */
static bool
is_shared_view(Oid relid, ObjectAddress *object)
{
	if (get_rel_relkind(relid) != RELKIND_VIEW && get_rel_relkind(relid) != RELKIND_SEQUENCE &&
		get_rel_relkind(relid) != RELKIND_FOREIGN_TABLE)
		return false;
	ObjectAddressSet(*object, RelationRelationId, relid);
	return is_shared(object);
}

static bool
find_view(RangeVar *rv, ObjectAddress *object)
{
	return rv != NULL && is_shared_view(RangeVarGetRelid(rv, NoLock, true), object);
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

static bool
names_consensus_table(const List *options)
{
	return paxos_table_id(paxos_owned_by_table(paxos_owned_by(options))) != 0;
}

/* A column of a consensus table takes an interleaved sequence as a part, as in version 1.1 (sequences/origin.c). */
static bool
becomes_part(Oid sequence, const List *options)
{
	return names_consensus_table(options) && !paxos_is_ordered(sequence) &&
		   !OidIsValid(paxos_sequence_object_table(sequence));
}

/* The one object that the statement is about, if it is ours. */
static bool
find_subject(Node *stmt, ObjectAddress *object)
{
	ObjectType type;
	Node *name;

	if (paxos_object_changed_by(stmt, &type, &name))
		return find_shared(type, name, object);
	switch (nodeTag(stmt))
	{
		case T_RenameStmt:
			return find_view(((RenameStmt *) stmt)->relation, object) ||
				   (PaxosRenamesColumn(stmt) &&
					find_composite(((RenameStmt *) stmt)->relation, object));
		case T_AlterObjectSchemaStmt:
			return find_view(((AlterObjectSchemaStmt *) stmt)->relation, object);
		case T_AlterSeqStmt:
			return find_view(((AlterSeqStmt *) stmt)->sequence, object) &&
				   !becomes_part(object->objectId, ((AlterSeqStmt *) stmt)->options);
		case T_AlterTableStmt:
			if (find_view(((AlterTableStmt *) stmt)->relation, object))
				return true;
			return ((AlterTableStmt *) stmt)->objtype == OBJECT_TYPE &&
				   find_composite(((AlterTableStmt *) stmt)->relation, object);
		case T_CommentStmt:
		{
			List *names;

			if (((CommentStmt *) stmt)->objtype != OBJECT_COLUMN &&
				((CommentStmt *) stmt)->objtype != OBJECT_TABCONSTRAINT)
				return false;
			names = list_copy(castNode(List, ((CommentStmt *) stmt)->object));
			names = list_truncate(names, list_length(names) - 1);
			return names != NIL && (find_composite(makeRangeVarFromNameList(names), object) ||
									find_view(makeRangeVarFromNameList(names), object));
		}
		default:
			return false;
	}
}

/* This waits for the transactions that are putting objects into it. */
static Oid
lock_schema_for_rename(const char *name)
{
	Oid nsp;

	do
	{
		nsp = get_namespace_oid(name, false);
		if (!PaxosOwnsSchema(nsp, GetUserId()))
			aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_SCHEMA, name);
		LockDatabaseObject(NamespaceRelationId, nsp, 0, AccessExclusiveLock);
	} while (get_namespace_oid(name, true) != nsp);
	return nsp;
}

/* The owner of a schema need not own its tables, and could make a name in replicated DDL lead to another one. */
static void
refuse_rename_of_tables(Oid nsp, const char *name)
{
	ListCell *lc;

	foreach (lc, superuser() ? NIL : paxos_objects_in_schema(nsp))
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId == RelationRelationId && paxos_is_consensus_table(object->objectId))
			ereport(
				ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to rename schema \"%s\" on this node alone", name),
				 errdetail(
					 "Only superusers can rename a local schema that contains consensus tables."),
				 errhint(
					 "Replicate the schema first: run CREATE SCHEMA IF NOT EXISTS with paxos.ddl = 'all'.")));
	}
}

/* Default privileges are in no schema, but depend on theirs. */
static bool
is_named_with(const ObjectAddress *object, Oid nsp, const List *uses)
{
	ListCell *lc;

	if (object->classId == NamespaceRelationId)
		return object->objectId == nsp;
	foreach (lc, object->classId == DefaultAclRelationId ? uses : NIL)
	{
		const ObjectAddress *user = &((const PaxosUse *) lfirst(lc))->user;

		if (user->classId == object->classId && user->objectId == object->objectId)
			return true;
	}
	return list_member_oid(paxos_object_schemas(object), nsp);
}

/* A schema of this node alone: what goes through the log in it is known by its name. */
static void
refuse_rename_of_schema(RenameStmt *stmt)
{
	Oid nsp = lock_schema_for_rename(stmt->subname);
	ObjectAddress schema = {NamespaceRelationId, nsp, 0};
	List *uses = paxos_object_uses(list_make1(&schema));
	ListCell *lc;

	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			is_named_with(&object, nsp, uses))
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot rename schema \"%s\" on this node alone: %s exists on "
						"every node",
						stmt->subname, getObjectDescription(&object, false)),
				 errhint(
					 "Replicate the schema first: run CREATE SCHEMA IF NOT EXISTS with paxos.ddl = 'all'.")));
	}
	refuse_rename_of_tables(nsp, stmt->subname);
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
 * both is refused (hooks/dispatch.c).
 */
static bool
view_is_shared(PaxosUtility *u, ViewStmt *stmt, Node *name)
{
	Relations r = {false};
	ObjectAddress existing;
	RawStmt *raw = makeNode(RawStmt);

	if (stmt->view->relpersistence == RELPERSISTENCE_TEMP ||
		isAnyTempNamespace(RangeVarGetCreationNamespace(stmt->view)))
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
	if (r.temporary)
		return false;
	name = paxos_object_rename(OBJECT_VIEW, name, RangeVarGetCreationNamespace(stmt->view), NULL);
	if (stmt->replace && find_shared(OBJECT_VIEW, name, &existing))
		return true;
	if (stmt->replace && is_made_by_script(OBJECT_VIEW, name))
		return false;
	if (r.everywhere && r.local)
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
	if (u->context == PROCESS_UTILITY_SUBCOMMAND ||
		stmt->sequence->relpersistence == RELPERSISTENCE_TEMP ||
		(stmt->if_not_exists &&
		 OidIsValid(get_relname_relid(stmt->sequence->relname,
									  RangeVarGetCreationNamespace(stmt->sequence)))))
		return false;
	if (paxos_sequences == PAXOS_SEQUENCES_ORDERED)
		return list_length(paxos_owned_by(stmt->options)) < 2 ||
			   names_consensus_table(stmt->options);

	/* Otherwise UNLOGGED and OWNED BY NONE make a local sequence, too. */
	return paxos_owned_by(stmt->options) == NIL &&
		   stmt->sequence->relpersistence == RELPERSISTENCE_PERMANENT;
}

/* OR REPLACE, or what amounts to it. */
static bool
replaces(const Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_CreateFunctionStmt:
			return ((const CreateFunctionStmt *) stmt)->replace;
		case T_ViewStmt:
			return ((const ViewStmt *) stmt)->replace;
		case T_DefineStmt:
			return ((const DefineStmt *) stmt)->replace;
		case T_RuleStmt:
			return ((const RuleStmt *) stmt)->replace;
		case T_CreateTrigStmt:
			return ((const CreateTrigStmt *) stmt)->replace;
		default:
			return IsA(stmt, AlterDefaultPrivilegesStmt);
	}
}

/* A rule, trigger, policy or statistics object is replicated if its relation is, whatever paxos.ddl says. */
static bool
is_on_shared_relation(Node *stmt, Oid relid)
{
	bool on_select = IsA(stmt, RuleStmt) && ((RuleStmt *) stmt)->event == CMD_SELECT;
	ObjectAddress view;

	if (!OidIsValid(relid) || (IsA(stmt, CreatePolicyStmt) && paxos_table_id(relid) == 0))
		return false;
	if (is_shared_view(relid, &view))
	{
		if (!paxos_database_replicated() && !IsA(stmt, CreateStatsStmt))
			paxos_object_refuse(&view, CreateCommandName(stmt), NULL);
		if (on_select)
			paxos_object_refuse(&view, "a rule ON SELECT", "Use CREATE OR REPLACE VIEW.");
		return true;
	}
	if (IsA(stmt, CreateTrigStmt) || paxos_table_id(relid) == 0 || !paxos_database_replicated())
		return false;
	paxos_ddl_check_owner(relid); /* PostgreSQL would lock the table first */
	paxos_ddl_refuse_own(relid, CreateCommandName(stmt));
	if (on_select)
		paxos_refuse(relid, "a rule ON SELECT", "Use CREATE VIEW.");
	if (IsA(stmt, CreateStatsStmt) && ((CreateStatsStmt *) stmt)->defnames == NIL)
		paxos_refuse(relid, "CREATE STATISTICS without a name", "Give it a name.");
	return true;
}

static bool
is_temporary_type(const TypeName *name)
{
	ObjectAddress type = {TypeRelationId, InvalidOid, 0};

	if (name != NULL && !name->pct_type)
		type.objectId = LookupTypeNameOid(NULL, name, true);
	return OidIsValid(type.objectId) && isAnyTempNamespace(paxos_object_schema(&type));
}

/* PostgreSQL drops such a function at the end of the session, so it is as temporary as the type. */
static bool
has_temporary_type(const CreateFunctionStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->parameters)
	{
		if (is_temporary_type(lfirst_node(FunctionParameter, lc)->argType))
			return true;
	}
	return is_temporary_type(stmt->returnType);
}

/* Is the object that this statement creates to be replicated?  Views have their own rule. */
static bool
is_to_be_shared(Node *stmt, ObjectType type)
{
	if (IsA(stmt, CreateFunctionStmt) && has_temporary_type((CreateFunctionStmt *) stmt))
		return false;
	if (type == OBJECT_SCHEMA || type == OBJECT_TYPE || type == OBJECT_SEQUENCE ||
		IsA(stmt, CreateFunctionStmt))
		return paxos_ddl_scope >= PAXOS_DDL_ALL;
	return paxos_object_type_is_recent(type) ? paxos_replicates_recent_ddl()
											 : paxos_replicates_all_ddl();
}

static bool
has_if_not_exists(const Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_DefineStmt:
			return ((const DefineStmt *) stmt)->if_not_exists;
		case T_CreateStatsStmt:
			return ((const CreateStatsStmt *) stmt)->if_not_exists;
		case T_CreateForeignServerStmt:
			return ((const CreateForeignServerStmt *) stmt)->if_not_exists;
		case T_CreateUserMappingStmt:
			return ((const CreateUserMappingStmt *) stmt)->if_not_exists;
		case T_CreateForeignTableStmt:
			return ((const CreateForeignTableStmt *) stmt)->base.if_not_exists;
		default:
			return false;
	}
}

/* IF NOT EXISTS with a name that is taken: PostgreSQL's notice, and nothing else. */
static bool
skips(PaxosUtility *u, ObjectType type, Node *name)
{
	Node *stmt = u->pstmt->utilityStmt;
	ObjectAddress object;

	if (!has_if_not_exists(stmt))
		return false;
	if (type == OBJECT_FOREIGN_TABLE
			? !OidIsValid(get_relname_relid(strVal(llast(castNode(List, name))),
											paxos_object_creation_schema(type, name)))
			: !paxos_object_find(type, name, &object))
		return false;
	paxos_utility_try(u);
	return true;
}

/*
 * Stored expressions may convert between the two types without a cast, as from an enum to text.  A node that creates
 * them from a snapshot would use the new cast instead, and so call its function as whoever reads the view, for example.
 */
static void
check_cast_replaces_nothing(Oid source, Oid target)
{
	/* Not left to the trial, because the cast can have been dropped by then. */
	if (OidIsValid(get_cast_oid(source, target, true)))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("cast from type %s to type %s already exists",
							   format_type_be(source), format_type_be(target))));
	if (can_coerce_type(1, &source, &target, COERCION_EXPLICIT))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("must be superuser to replace the conversion from %s to %s in a replicated "
						"database",
						format_type_be(source), format_type_be(target)),
				 errdetail(
					 "On a node that joins the cluster, existing definitions would use the cast."),
				 errhint("Call a function instead, or have a superuser create the cast.")));
}

static bool
converts_through_text(Oid source, Oid target)
{
	Oid function;

	return find_coercion_pathway(target, source, COERCION_EXPLICIT, &function) ==
			   COERCION_PATH_COERCEVIAIO &&
		   !OidIsValid(get_cast_oid(source, target, true));
}

/* The types are looked up once, so that the trial and the command have those that were checked. */
static bool
create_cast(PaxosUtility *u)
{
	PaxosUtility resolved = *u;
	CreateCastStmt *stmt = (CreateCastStmt *) paxos_utility_copy(&resolved);
	Oid source = typenameTypeId(NULL, stmt->sourcetype);
	Oid target = typenameTypeId(NULL, stmt->targettype);

	if (!superuser() &&
		(stmt->func != NULL || (stmt->inout && !converts_through_text(source, target))))
		check_cast_replaces_nothing(source, target);
	stmt->sourcetype = makeTypeNameFromOid(source, -1);
	stmt->targettype = makeTypeNameFromOid(target, -1);
	return paxos_object_create(&resolved, OBJECT_CAST,
							   (Node *) list_make2(stmt->sourcetype, stmt->targettype), InvalidOid,
							   false);
}

/* A dump has such a sequence for each serial column of an unlogged table. */
static bool
create_logged_sequence(PaxosUtility *u, Node *name)
{
	PaxosUtility logged = *u;
	RangeVar *sequence = ((CreateSeqStmt *) paxos_utility_copy(&logged))->sequence;

	sequence->relpersistence = RELPERSISTENCE_PERMANENT;
	if (!paxos_object_create(&logged, OBJECT_SEQUENCE, name, InvalidOid, false))
		return false;
	ereport(NOTICE,
			(errmsg("UNLOGGED is ignored for replicated sequence \"%s\"", sequence->relname)));
	return true;
}

static bool
creates(PaxosUtility *u, bool *done)
{
	Node *stmt = u->pstmt->utilityStmt;
	ObjectType type;
	Node *name;
	ObjectAddress object;
	bool replace = replaces(stmt);
	RangeVar *on = paxos_object_created_on(stmt);
	Oid relation = InvalidOid;
	Oid nsp;

	if (IsA(stmt, CreateSchemaStmt))
	{
		CreateSchemaStmt *s = (CreateSchemaStmt *) stmt;

		if (paxos_ddl_scope < PAXOS_DDL_ALL)
			return false;
		if (s->schemaname == NULL)
		{
			s = copyObject(s);
			s->schemaname = GetUserNameFromId(get_rolespec_oid(s->authrole, false), false);
			stmt = (Node *) s;
		}
		if (s->schemaElts != NIL)
		{
			paxos_split_create_schema(u, s);
			return true;
		}
		if (s->if_not_exists &&
			(find_shared(OBJECT_SCHEMA, (Node *) makeString(s->schemaname), &object) ||
			 is_made_by_script(OBJECT_SCHEMA, (Node *) makeString(s->schemaname))))
			return false; /* says NOTICE and does nothing */
		if (s->if_not_exists &&
			paxos_object_find(OBJECT_SCHEMA, (Node *) makeString(s->schemaname), &object) &&
			!PaxosOwnsSchema(object.objectId, GetUserId()))
			return false; /* as PostgreSQL has it; but nobody shares what is another's */
	}
	/* A materialized view is replicated if its access method says so (hooks/statement.c). */
	if (!paxos_object_made_by(stmt, &type, &name) || type == OBJECT_MATVIEW)
		return false;
	if (IsA(stmt, CreateSeqStmt) && !stands_by_itself(u, (CreateSeqStmt *) stmt))
		return false;
	if (IsA(stmt, ViewStmt))
	{
		if (!view_is_shared(u, (ViewStmt *) stmt, name))
			return false;
		*done = paxos_object_create(u, type, name, InvalidOid, replace);
		return true;
	}

	nsp = paxos_object_creation_schema(type, name);
	if (isAnyTempNamespace(nsp))
		return false;

	/* The search path could find another object than the one in that schema. */
	if (replace || IsA(stmt, DefineStmt) || IsA(stmt, CreateStatsStmt))
		name = paxos_object_rename(type, name, nsp, NULL);
	if (replace && find_shared(type, name, &object))
	{
		*done = paxos_object_change(u, &object);
		return true;
	}
	if (replace && is_made_by_script(type, name))
		return false;
	if (on != NULL)
		relation = RangeVarGetRelid(on, NoLock, true);
	if (on != NULL
			? !is_on_shared_relation(stmt, relation)
			: !is_to_be_shared(stmt, type) && !(replace && paxos_object_find(type, name, &object) &&
												paxos_is_copied_function(&object)))
		return false;
	if (skips(u, type, name))
		return true;
	if (IsA(stmt, CreateCastStmt))
	{
		*done = create_cast(u);
		return true;
	}
	if (IsA(stmt, CreateSeqStmt) &&
		((CreateSeqStmt *) stmt)->sequence->relpersistence == RELPERSISTENCE_UNLOGGED)
	{
		*done = create_logged_sequence(u, name);
		return true;
	}
	*done = paxos_object_create(u, type, name, relation, replace);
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

			objects = shared_of(s->removeType, s->objects, &others);
			if (objects == NIL)
			{
				bool ours = false;

				if (s->removeType == OBJECT_SCHEMA)
					*done = paxos_drop_local_schemas(u, &ours);
				return ours;
			}
			if (others)
				ereport(
					ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot drop replicated objects and local objects in one statement"),
					 errhint("Drop them one by one.")));
			*done = paxos_drop_objects(u, objects);
			return true;
		}
		case T_DropUserMappingStmt:
		{
			DropUserMappingStmt *s = (DropUserMappingStmt *) stmt;

			if (!find_shared(OBJECT_USER_MAPPING, paxos_mapping_name(s->user, s->servername),
							 &object))
				return false;
			*done = paxos_drop_objects(u, list_make1(&object));
			return true;
		}
		case T_GrantStmt:
		{
			GrantStmt *s = (GrantStmt *) stmt;

			if (s->targtype != ACL_TARGET_OBJECT)
				return false;
			if (s->objtype == OBJECT_TABLE || s->objtype == OBJECT_SEQUENCE)
				objects = shared_views(s->objects, &others);
			else
				objects = shared_of(s->objtype, s->objects, &others);
			if (objects == NIL)
				return false;
			if (others)
				ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
								errmsg("cannot change privileges on replicated objects and local "
									   "objects in one statement"),
								errhint("Name them one by one.")));
			*done = paxos_grant_on_objects(u, objects);
			return true;
		}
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
	if (IsA(stmt, AlterTableStmt) && paxos_object_is_foreign_table(&object))
		paxos_foreign_table_check_alter((AlterTableStmt *) stmt, &object);
	if (paxos_split_alter_type(u, &object))
		return true;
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

static bool
names_public(ObjectType type, List *names)
{
	return type == OBJECT_SCHEMA && list_member(names, makeString("public"));
}

/*
 * Schema public is there from the start, and default privileges may have been set on each node.  They become
 * replicated with the first statement about them that the user may execute.  An older policy becomes an object of
 * its own when it is altered.
 */
static bool
find_adopted(Node *stmt, ObjectAddress *object)
{
	ObjectType type;
	Node *name;
	bool about_public;

	if (IsA(stmt, AlterDefaultPrivilegesStmt))
		return paxos_object_find(OBJECT_DEFACL, stmt, object) && !is_shared(object) &&
			   has_privs_of_role(GetUserId(), paxos_object_owner(object));
	if (IsA(stmt, AlterPolicyStmt))
		return paxos_object_changed_by(stmt, &type, &name) &&
			   paxos_object_find(type, name, object) && !is_shared(object) &&
			   paxos_table_id(paxos_object_relation(object)) != 0 &&
			   has_privs_of_role(GetUserId(), paxos_object_owner(object));
	if (IsA(stmt, GrantStmt))
		about_public = names_public(((GrantStmt *) stmt)->objtype, ((GrantStmt *) stmt)->objects);
	else if (IsA(stmt, DropStmt))
		about_public = names_public(((DropStmt *) stmt)->removeType, ((DropStmt *) stmt)->objects);
	else
		about_public =
			paxos_object_changed_by(stmt, &type, &name) && names_public(type, list_make1(name));
	return about_public &&
		   paxos_object_find(OBJECT_SCHEMA, (Node *) makeString("public"), object) &&
		   !is_shared(object) &&
		   PaxosSchemaAclCheck(object->objectId, GetUserId(),
							   ACL_GRANT_OPTION_FOR(ACL_ALL_RIGHTS_SCHEMA)) == ACLCHECK_OK;
}

static bool
adopt(PaxosUtility *u, void *arg)
{
	ObjectAddress object;

	return !find_adopted(u->pstmt->utilityStmt, &object) || paxos_object_adopt(u, &object);
}

/* PostgreSQL deletes them on one node when it cleans the schema, so they cannot be replicated. */
static bool
sets_temporary_default_privileges(Node *stmt)
{
	List *schemas;

	if (!IsA(stmt, AlterDefaultPrivilegesStmt))
		return false;
	schemas = (List *) paxos_option_of(((AlterDefaultPrivilegesStmt *) stmt)->options, "schemas");
	return list_length(schemas) == 1 &&
		   isAnyTempNamespace(get_namespace_oid(strVal(linitial(schemas)), true));
}

/* Without a look at the catalogs. */
static bool
may_be_about_object(Node *stmt)
{
	ObjectType type;
	Node *name;

	switch (nodeTag(stmt))
	{
		case T_DropStmt:
		case T_DropUserMappingStmt:
		case T_GrantStmt:
		case T_RenameStmt:
		case T_AlterObjectSchemaStmt:
		case T_AlterSeqStmt:
		case T_AlterTableStmt:
		case T_CommentStmt:
			return true;
		default:
			return paxos_object_made_by(stmt, &type, &name) ||
				   paxos_object_changed_by(stmt, &type, &name);
	}
}

bool
paxos_object_statement(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	ObjectAddress object;
	bool ours = false;

	/* what an extension brings is its own */
	if (creating_extension || !may_be_about_object(stmt) || sets_temporary_default_privileges(stmt))
		return false;
	if (paxos_replicates_all_ddl() && find_adopted(stmt, &object))
		paxos_ddl_until_done(u, adopt, NULL);
	paxos_ddl_until_done(u, attempt, &ours);
	return ours;
}
