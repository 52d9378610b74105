/*
 * object.c
 *	  Objects that exist on every node (tables/object.c), made and changed where
 *	  the statement is issued: tried, written down, sent.
 *
 * Which statements those are is the business of ddl/origin/object_statement.c.  A statement is tried in a
 * subtransaction that is rolled back, so that every ordinary error comes up here.  It is written
 * down anew: what it makes from the catalogs (ddl/deparse/object.c), a change by name
 * (ddl/origin/object_clauses.c).  It is tried once more as the slot will carry it out, here and on every
 * member (ddl/apply/object.c), and sent with the numbers of what it speaks of and needs.   DROP is in
 * ddl/origin/drop.c.
 *
 * Privileges are checked here, and not at the slot.  PostgreSQL checks them in the trial, but looks up the name again for
 * that, and can find another object than the command's.  So what the trial has done is compared with the command's object.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_attrdef.h"
#include "utils/syscache.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "tcop/cmdtag.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/trial.h"
#include "base/utility.h"
#include "base/version.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "ddl/apply/adoption.h"
#include "ddl/apply/object.h"
#include "ddl/apply/origin_only.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/named_sequences.h"
#include "ddl/bindings/needed_extension.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/simplified.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/catalog.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/round_trip.h"
#include "ddl/deparse/suspect.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/attribute.h"
#include "ddl/origin/copied_statistics.h"
#include "ddl/origin/members.h"
#include "ddl/origin/not_null.h"
#include "ddl/origin/object.h"
#include "ddl/origin/object_clauses.h"
#include "ddl/origin/rebound.h"
#include "ddl/origin/restore.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "ddl/trial/effect.h"
#include "gate/domain_constant.h"
#include "gate/origin.h"
#include "privileges/defaults.h"
#include "privileges/kept_privileges.h"
#include "roles/catalog_read.h"
#include "sequences/alter.h"
#include "sequences/deparse.h"
#include "sequences/ordered_catalog.h"
#include "sequences/origin.h"
#include "sequences/owned_apply.h"
#include "session/wait.h"
#include "tables/matview.h"
#include "tables/object.h"
#include "tables/origin_only.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

static void
begin(PaxosUtility *u)
{
	paxos_ddl_begin_statement(
		u, psprintf("replicated %s", GetCommandTagName(CreateCommandTag(u->pstmt->utilityStmt))));
}

static bool
is_owned(const ObjectAddress *object)
{
	return has_privs_of_role(GetUserId(), paxos_object_owner(object));
}

/*
 * 'is_new': the first trial has found the name free, and has created the object.  A step of a transaction then needs no second
 * trial here, because it is executed before it is sent.
 */
static void
try_everywhere(PaxosDdlOp *op, bool is_new)
{
	char *lack = is_new && paxos_ddl_in_transaction ? NULL : paxos_object_try(op);

	if (lack != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the statement could not be executed: %s", lack),
						errdetail("It failed in a trial run of what every node would execute.  "
								  "Nothing has been sent.")));
	paxos_needed_extensions_send(op);
	paxos_named_sequences_send(op);
	paxos_not_null_send(op);
	paxos_ddl_ask_to_try(op);
}

static bool
send_object(PaxosUtility *u, PaxosDdlOp *op, bool is_new)
{
	try_everywhere(op, is_new);
	if (u->qc)
		SetQueryCompletion(u->qc, CreateCommandTag(u->pstmt->utilityStmt), 0);
	return paxos_ddl_submit(op);
}

bool
paxos_object_send(PaxosUtility *u, PaxosDdlOp *op)
{
	return send_object(u, op, false);
}

/* ------------------------------------------------------------------
 * Making one
 * ------------------------------------------------------------------
 */

/* In the trial of a statement that has created or altered the object. */
static void
check_loadable(PaxosDdlOp *op, const ObjectAddress *object, bool has_new_text)
{
	paxos_need_subdictionary(op, object);
	if (has_new_text)
		paxos_loadable_check_new(object);
	else
		paxos_loadable_check_altered(object);
	paxos_loadable_check(paxos_loadable_change(op, object));
}

/* Other nodes store its rows as those of a table. */
static void
check_matview(PaxosDdlOp *op, Oid relid)
{
	if (get_attname(relid, 1, true) == NULL)
		paxos_ddl_not_supported("a materialized view without columns", NULL);
	paxos_row_types_need(op, relid);
	paxos_origin_only_check_domains(relid);
	paxos_portable_check_table(relid, NIL);
}

/* A local function, view or schema that becomes replicated keeps its privileges.  It must not be more open elsewhere. */
static void
append_revoked_defaults(PaxosDdlOp *op, const ObjectAddress *object)
{
	bool is_local_view = object->classId == RelationRelationId &&
						 get_rel_relkind(object->objectId) == RELKIND_VIEW &&
						 paxos_object_id(object->classId, object->objectId) == 0;
	bool is_new_schema = object->classId == NamespaceRelationId &&
						 strcmp(paxos_schema_name(object->objectId), "public") != 0;
	char *revoke;

	if (object->classId != ProcedureRelationId && !is_new_schema && !is_local_view)
		return;
	revoke = paxos_revoked_defaults(object);
	if (revoke != NULL)
		op->sql = psprintf("%s; %s", op->sql, revoke);
}

/* In the trial of OWNED BY.  The table must be the command's first (sequences/owned_apply.c). */
static bool
need_owning_table(PaxosDdlOp *op, const ObjectAddress *object)
{
	Oid table;
	int32 column;

	if (!paxos_object_is_sequence(object) ||
		!sequenceIsOwned(object->objectId, DEPENDENCY_AUTO, &table, &column))
		return false;
	if (paxos_table_id(table) == 0 || column <= 0)
		paxos_object_refuse(object, "OWNED BY a system column, a view or a local table", NULL);
	paxos_ddl_refuse_own(table, "OWNED BY");
	paxos_object_need_table(op, paxos_table_id(table));
	return true;
}

static void
write_new(PaxosDdlOp *op, const ObjectAddress *object, Oid nsp)
{
	bool has_owner = paxos_object_has_owner(object);
	Oid relation = paxos_object_relation(object);

	/* The table that it is on must be the command's first (ddl/apply/object.c). */
	if (OidIsValid(relation) && paxos_table_id(relation) != 0)
		paxos_object_need_table(op, paxos_table_id(relation));
	op->owner = GetUserNameFromId(has_owner || object->classId == DefaultAclRelationId
									  ? paxos_object_owner(object)
									  : GetUserId(),
								  false);
	op->schema = OidIsValid(nsp) ? paxos_schema_name(nsp) : "";
	op->sql = paxos_object_exact_definition(object);
	if (!superuser())
		op->flags |= PAXOS_DDL_AS_OWNER;
	if (has_owner && object->classId != NamespaceRelationId) /* which says whose it is */
		op->sql = psprintf("%s; ALTER %s %s OWNER TO %s", op->sql, paxos_object_kind(object),
						   paxos_object_name(object), quote_identifier(op->owner));

	append_revoked_defaults(op, object);
	if (need_owning_table(op, object))
		op->sql = psprintf("%s; %s", op->sql, paxos_deparse_owned_by(object->objectId));
	if (OidIsValid(nsp))
	{
		ObjectAddress schema;
		int64 id;

		ObjectAddressSet(schema, NamespaceRelationId, nsp);
		id = paxos_object_id(schema.classId, schema.objectId);
		if (id != 0)
			paxos_object_need(op, id);
	}
	paxos_object_needs_new(op, object);
	check_loadable(op, object, true);
	if (object->classId == RelationRelationId && paxos_is_matview(object->objectId))
		check_matview(op, object->objectId);
}

bool
paxos_object_adopt(PaxosUtility *u, const ObjectAddress *object)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_CREATE_OBJECT, .flags = PAXOS_DDL_IF_NOT_EXISTS};

	begin(u);
	write_new(&op, object, paxos_object_schema(object));
	return paxos_object_send(u, &op);
}

bool
paxos_object_adopt_function(Oid function, bool must_exist)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_CREATE_OBJECT, .flags = PAXOS_DDL_IF_NOT_EXISTS};
	ObjectAddress object = {ProcedureRelationId, function, 0};

	/* This keeps local changes away (ddl/apply/adoption.c). */
	LockDatabaseObject(ProcedureRelationId, function, 0, ShareLock);
	if (get_func_name(function) == NULL)
		return false;
	if (paxos_object_id(ProcedureRelationId, function) != 0)
		return true;
	write_new(&op, &object, paxos_object_schema(&object));
	paxos_privileges_send(&op, &object);
	if (superuser_arg(paxos_object_owner(&object)))
		op.flags &= ~PAXOS_DDL_AS_OWNER;
	if (must_exist && paxos_version_reached(PAXOS_VERSION_1_5))
		paxos_ddl_add_option(&op, PAXOS_OPTION_MUST_EXIST, "");
	try_everywhere(&op, false);

	/* A member that could not object to another definition must not be stuck on it. */
	if (is_owned(&object) && !must_exist)
		op.flags |= PAXOS_DDL_REPLACE;
	return paxos_ddl_submit(&op);
}

/* The family of a new operator class, which must be replicated; InvalidOid for other statements. */
static Oid
family_of_new(Node *stmt)
{
	CreateOpClassStmt *s = (CreateOpClassStmt *) stmt;
	ObjectAddress family = {OperatorFamilyRelationId, InvalidOid, 0};

	if (!IsA(stmt, CreateOpClassStmt))
		return InvalidOid;
	family.objectId = get_opfamily_oid(get_index_am_oid(s->amname, false), s->opfamilyname, false);
	if (paxos_object_id(family.classId, family.objectId) == 0)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot add a replicated operator class to %s",
							   getObjectDescription(&family, false)),
						errdetail("The family is not replicated."),
						errhint("Create a family for the class.")));
	return family.objectId;
}

/* The access method decides which members of a new class belong to the family instead. */
static void
write_loose_members(PaxosDdlOp *op, Oid family, List *before)
{
	ObjectAddress object = {OperatorFamilyRelationId, family, 0};
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfoString(&sql, op->sql);
	paxos_deparse_difference(&sql, before, paxos_deparse_loose_members(family));
	op->sql = sql.data;
	paxos_object_needs_new(op, &object);
}

/*
 * Another schema can have become the first of the search path, and a relation's name can have passed to another.  An
 * event trigger can have given a new object away.
 */
static bool
is_other_than_meant(const ObjectAddress *object, Oid nsp, Oid relation, const PaxosEffect *effect)
{
	return paxos_object_relation(object) != relation ||
		   ((OidIsValid(nsp) || object->classId == NamespaceRelationId) &&
			paxos_object_has_owner(object) && !is_owned(object) &&
			!paxos_effect_created(effect, object->classId, object->objectId, 0));
}

/* LIKE can have copied them.  Returns their statements, or NULL. */
static char *
column_comments(Oid relid)
{
	List *sql = paxos_ddl_texts_of(
		"SELECT string_agg(format('COMMENT ON COLUMN %s.%I IS %L', $1, attname, col_description($1, attnum)), '; ')"
		" FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND col_description($1, attnum) IS NOT NULL",
		relid);

	return sql != NIL ? linitial(sql) : NULL;
}

bool
paxos_object_create(PaxosUtility *u, ObjectType type, Node *name, Oid relation, bool replace)
{
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	ObjectAddress object;
	Oid nsp;
	Oid family;
	volatile bool is_new = false;
	volatile bool redirected = false;
	List *volatile statistics = NIL;
	char *volatile comments = NULL;

	begin(u);
	op.kind = PAXOS_DDL_CREATE_OBJECT;
	nsp = paxos_object_creation_schema(type, name);
	name = paxos_object_rename(type, name, nsp, NULL);
	family = family_of_new(u->pstmt->utilityStmt);
	(void) paxos_utility_copy(&trial_u);
	if (IsA(u->pstmt->utilityStmt, CreateSchemaStmt) &&
		((CreateSchemaStmt *) u->pstmt->utilityStmt)->if_not_exists)
		op.flags |= PAXOS_DDL_IF_NOT_EXISTS;
	if (IsA(u->pstmt->utilityStmt, CreateSeqStmt) &&
		((CreateSeqStmt *) u->pstmt->utilityStmt)->if_not_exists)
		op.flags |= PAXOS_DDL_IF_NOT_EXISTS;
	if (replace)
		op.flags |= PAXOS_DDL_REPLACE;
	if (replace && type == OBJECT_VIEW && paxos_object_find(type, name, &object) &&
		paxos_object_id(object.classId, object.objectId) != 0)
		paxos_object_need(&op, paxos_object_id(object.classId, object.objectId));
	PAXOS_TRIAL();
	{
		List *members = OidIsValid(family) ? paxos_deparse_loose_members(family) : NIL;
		const PaxosEffect *effect = paxos_effect_of(&trial_u);

		if (!paxos_object_find(type, name, &object))
		{
			if (type != OBJECT_DEFACL) /* which need no row while they are the built-in ones */
				elog(ERROR, "nothing was made");
		}
		else if (is_other_than_meant(&object, nsp, relation, effect))
			redirected = true;
		else
		{
			if (type == OBJECT_FOREIGN_TABLE)
			{
				int nest_level = paxos_deparse_begin();

				statistics = paxos_copied_statistics_postpone(object.objectId);
				comments = column_comments(object.objectId);
				AtEOXact_GUC(true, nest_level);
			}
			is_new = paxos_effect_created(effect, object.classId, object.objectId, 0);
			write_new(&op, &object, nsp);
			paxos_privileges_send(&op, &object);
		}
		if (OidIsValid(family) && !redirected)
			write_loose_members(&op, family, members);
	}
	PAXOS_END_TRIAL();
	if (is_new && replace)
		is_new = !paxos_object_find(type, name, &object);
	if (statistics != NIL || comments != NULL)
		paxos_ddl_continue_as_transaction();
	if (redirected || (op.sql != NULL && !send_object(u, &op, is_new)))
		return false;
	if (statistics != NIL)
		paxos_copied_statistics_create(statistics);
	if (comments != NULL)
		paxos_ddl_run_text(comments);
	return true;
}

/* ------------------------------------------------------------------
 * Changing one
 * ------------------------------------------------------------------
 */

static bool
renames_within_type(const Node *stmt)
{
	return (IsA(stmt, AlterEnumStmt) && ((const AlterEnumStmt *) stmt)->oldVal != NULL) ||
		   PaxosRenamesColumn(stmt);
}

/* Does it take the meaning from text that is on its way in write sets? */
static bool
changes_values(Node *stmt, const ObjectAddress *object)
{
	if (object->classId != TypeRelationId)
		return false;
	return renames_within_type(stmt) || IsA(stmt, AlterTableStmt) ||
		   (IsA(stmt, AlterDomainStmt) && strchr("COV", ((AlterDomainStmt *) stmt)->subtype));
}

static bool
changes_definition(Node *stmt)
{
	return !IsA(stmt, CommentStmt);
}

/* The body of a routine has its name before each parameter.  One whose text is wrong already can be renamed. */
static bool
rewrites_query(const Node *stmt, const ObjectAddress *object)
{
	if (IsA(stmt, RenameStmt))
		return object->classId == ProcedureRelationId && paxos_round_trip_problem(object) == NULL;
	if (IsA(stmt, AlterPolicyStmt))
		return ((const AlterPolicyStmt *) stmt)->qual != NULL ||
			   ((const AlterPolicyStmt *) stmt)->with_check != NULL;
	return IsA(stmt, CreateFunctionStmt) || IsA(stmt, RuleStmt) || IsA(stmt, ViewStmt);
}

/* The exceptions are written down from the catalogs, so they send nothing that the trial has not done. */
static bool
may_change(const Node *stmt, const ObjectAddress *object)
{
	return IsA(stmt, AlterDefaultPrivilegesStmt) || IsA(stmt, CreateTrigStmt) ||
		   IsA(stmt, AlterUserMappingStmt) || is_owned(object);
}

/* The subject has been found.  A trial that skipped it would check nothing. */
static void
remove_if_exists(Node *stmt)
{
	if (IsA(stmt, AlterTableStmt))
		((AlterTableStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, AlterSeqStmt))
		((AlterSeqStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, AlterStatsStmt))
		((AlterStatsStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, RenameStmt))
		((RenameStmt *) stmt)->missing_ok = false;
	else if (IsA(stmt, AlterObjectSchemaStmt))
		((AlterObjectSchemaStmt *) stmt)->missing_ok = false;
}

/* Attributes and the constraints of a domain stand for their type. */
static ObjectAddress
whole_of(ObjectAddress part)
{
	HeapTuple constraint = part.classId == ConstraintRelationId
							   ? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(part.objectId))
							   : NULL;
	Oid type = InvalidOid;

	if (part.classId == AttrDefaultRelationId && part.objectSubId != 0)
		part.classId = RelationRelationId; /* a new one has the address of its column */
	if (HeapTupleIsValid(constraint))
		type = ((Form_pg_constraint) GETSTRUCT(constraint))->contypid;
	else if (part.classId == RelationRelationId &&
			 get_rel_relkind(part.objectId) == RELKIND_COMPOSITE_TYPE)
		type = get_rel_type_id(part.objectId);
	return OidIsValid(type) ? (ObjectAddress){TypeRelationId, type, 0} : part;
}

/*
 * Has the trial left the object alone, and changed another one of its catalog?  COMMENT, GRANT and some statements that change
 * nothing have no effect to look at, so privileges must still be checked by OID.
 */
static bool
has_missed(const PaxosEffect *effect, const ObjectAddress *subject)
{
	bool missed = false;
	ListCell *lc;

	foreach (lc, list_concat(list_concat_copy(effect->created, effect->altered), effect->dropped))
	{
		const ObjectAddress *part = lfirst(lc);
		ObjectAddress changed = whole_of(*part);

		/* Default privileges have no name, and are not reported with their own OID. */
		if (changed.classId != subject->classId || changed.classId == DefaultAclRelationId)
			continue;
		if (changed.objectId == subject->objectId)
			return false;

		/* An event trigger may well create a table or type, whatever the statement does. */
		missed |= foreach_current_index(lc) >= list_length(effect->created) ||
				  part->objectSubId != 0 ||
				  (part->classId != RelationRelationId && part->classId != TypeRelationId);
	}
	return missed;
}

static bool
has_name(const ObjectAddress *object, const char *name)
{
	Relation catalog = table_open(object->classId, AccessShareLock);
	HeapTuple row = get_catalog_object_by_oid(catalog, get_object_attnum_oid(object->classId),
											  object->objectId);
	bool isnull;
	bool same = row != NULL &&
				namestrcmp(DatumGetName(heap_getattr(row, get_object_attnum_name(object->classId),
													 RelationGetDescr(catalog), &isnull)),
						   name) == 0;

	table_close(catalog, AccessShareLock);
	return same;
}

/* The last one that the statement sets; NULL if none. */
static const RoleSpec *
new_owner(const Node *stmt)
{
	const RoleSpec *owner =
		IsA(stmt, AlterOwnerStmt) ? ((const AlterOwnerStmt *) stmt)->newowner : NULL;
	ListCell *lc;

	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		if (lfirst_node(AlterTableCmd, lc)->subtype == AT_ChangeOwner)
			owner = lfirst_node(AlterTableCmd, lc)->newowner;
	}
	return owner;
}

/* DROP ATTRIBUTE IF EXISTS can have been tried on a type without the attribute, where it has changed nothing. */
static bool
has_dropped_attributes(const AlterTableStmt *stmt, Oid type)
{
	bool all_gone = true;
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype != AT_DropColumn)
			return true;
		all_gone &= get_attnum(get_typ_typrelid(type), cmd->name) == InvalidAttrNumber;
	}
	return all_gone;
}

/*
 * A new owner, schema or name needs more privileges than ownership.  Has the trial given it to this object?  This also covers
 * the statements that can succeed on another object without changing it.
 */
static bool
has_taken_effect(const Node *stmt, const ObjectAddress *object)
{
	const RenameStmt *rename = (const RenameStmt *) stmt;

	if (new_owner(stmt) != NULL)
		return paxos_object_owner(object) == get_rolespec_oid(new_owner(stmt), false);
	if (IsA(stmt, AlterObjectSchemaStmt))
		return paxos_object_schema(object) ==
			   get_namespace_oid(((const AlterObjectSchemaStmt *) stmt)->newschema, false);
	if (IsA(stmt, RenameStmt) && rename->renameType != OBJECT_COLUMN &&
		rename->renameType != OBJECT_ATTRIBUTE && rename->renameType != OBJECT_DOMCONSTRAINT &&
		rename->renameType != OBJECT_TABCONSTRAINT)
		return has_name(object, rename->newname);
	if (IsA(stmt, AlterDomainStmt) && ((const AlterDomainStmt *) stmt)->subtype == 'V')
		return OidIsValid(get_domain_constraint_oid(object->objectId,
													((const AlterDomainStmt *) stmt)->name, true));
	if (IsA(stmt, AlterTableStmt) && object->classId == TypeRelationId)
		return has_dropped_attributes((const AlterTableStmt *) stmt, object->objectId);
	return true;
}

/*
 * For a role that may not change the object, so that PostgreSQL says why.  It accepts the owner or schema that the object
 * has already.  If it accepts anything else, the name has passed to another object, and false is returned.
 */
static bool
try_without_privilege(PaxosUtility *u, const ObjectAddress *object)
{
	Node *stmt = u->pstmt->utilityStmt;
	PaxosUtility trial_u = *u;

	(void) paxos_utility_copy(&trial_u);
	PAXOS_TRIAL();
	{
		paxos_utility_next(&trial_u);
	}
	PAXOS_END_TRIAL();
	return (IsA(stmt, AlterOwnerStmt) || IsA(stmt, AlterObjectSchemaStmt)) &&
		   has_taken_effect(stmt, object);
}

/* REASSIGN OWNED reaches replicated objects before the members of extensions that they use. */
static bool
changes_only_owner(const Node *stmt)
{
	const List *cmds = IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL;

	return IsA(stmt, AlterOwnerStmt) ||
		   (list_length(cmds) == 1 &&
			linitial_node(AlterTableCmd, cmds)->subtype == AT_ChangeOwner);
}

bool
paxos_object_change(PaxosUtility *u, const ObjectAddress *object)
{
	Node *stmt = u->pstmt->utilityStmt;
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	StringInfoData sql;
	int64 id = paxos_object_id(object->classId, object->objectId);
	PaxosObjectBefore before;
	Oid relation;
	char *volatile validated = NULL;
	List *volatile outdated = NIL;
	ListCell *lc;

	begin(u);
	if (id == 0 || !paxos_ddl_lock_before_trial(object))
		return false;
	before.kind = paxos_object_kind(object);
	before.name = paxos_object_name(object);
	before.properties = paxos_deparse_properties(object);
	before.owner = paxos_object_owner(object);
	relation = paxos_object_relation(object);
	initStringInfo(&sql);
	op.kind = changes_definition(stmt) ? PAXOS_DDL_ALTER_OBJECT : PAXOS_DDL_NOTE_OBJECT;
	op.schema = before.name;
	op.owner = GetUserNameFromId(paxos_object_owner(object), false);
	if ((IsA(stmt, CreateFunctionStmt) || IsA(stmt, AlterFunctionStmt)) && !superuser())
		op.flags |= PAXOS_DDL_AS_OWNER;
	paxos_object_need(&op, id);
	if (OidIsValid(relation) && paxos_table_id(relation) != 0)
		paxos_object_need_table(&op, paxos_table_id(relation));

	/* From here on, a new owner makes the command fail. */
	if (!may_change(stmt, object))
		return try_without_privilege(u, object);

	/* The command also names the tables and schemas that it removes. */
	if (IsA(stmt, AlterPublicationStmt))
		paxos_object_needs(&op, object);
	if (changes_values(stmt, object))
	{
		op.flags |= PAXOS_DDL_VALUES;
		foreach (lc, paxos_object_tables(object))
			paxos_object_need_table(&op, *(int64 *) lfirst(lc));
	}

	remove_if_exists(paxos_utility_copy(&trial_u));
	PAXOS_TRIAL();
	{
		int nest_level;
		PaxosDdlOp needs = {0};
		bool has_new_text = rewrites_query(stmt, object);
		const PaxosEffect *effect;

		if (IsA(stmt, AlterTableStmt) && (op.flags & PAXOS_DDL_VALUES) != 0)
			paxos_attributes_check_users(object->objectId, (AlterTableStmt *) stmt);
		effect = paxos_effect_of(&trial_u);
		if ((has_missed(effect, object) && !IsA(stmt, CommentStmt)) ||
			!has_taken_effect(stmt, object))
			paxos_effect_report_missed(before.name);

		/* The constraints of a foreign table are sent as the trial has left them. */
		if (paxos_rebound_of(effect).drop != NIL && !paxos_object_is_foreign_table(object))
			paxos_object_refuse(object, "a change of the functions or operators of an expression",
								"Drop the expressions that use the attribute first.");
		if (paxos_owned_by_statement(stmt) != NIL)
			(void) need_owning_table(&op, object);
		nest_level = paxos_deparse_begin();
		paxos_deparse_object_change(&sql, stmt, object, &before);
		AtEOXact_GUC(true, nest_level);

		/* Default privileges that are the built-in ones again have no row. */
		if (getObjectIdentity(object, true) == NULL)
			op.kind = PAXOS_DDL_DROP_OBJECT;
		if (op.kind == PAXOS_DDL_ALTER_OBJECT)
		{
			paxos_domain_forget_simplified();
			(void) paxos_object_definition(object); /* for what is refused */
			foreach (lc, lcons((void *) object, list_copy(paxos_object_relatives(object))))
			{
				if (changes_only_owner(stmt))
					paxos_object_needs(&needs, lfirst(lc));
				else
					paxos_object_needs_new(&needs, lfirst(lc));
			}
			for (int i = 0; i < needs.n_objects; i++)
				paxos_object_need(&op, needs.object_ids[i]);
			op.object_extensions = needs.object_extensions;
			op.sequences = needs.sequences;

			/* types that have tables for fields are nobody's column (tables/object.c) */
			for (int i = 0; i < needs.n_tables && (op.flags & PAXOS_DDL_VALUES) == 0; i++)
				paxos_object_need_table(&op, needs.table_ids[i]);
			check_loadable(&op, object, has_new_text);
		}
		for (int i = 0; (op.flags & PAXOS_DDL_VALUES) != 0 && i < op.n_tables; i++)
		{
			Oid table = paxos_table_relid(op.table_ids[i]);

			paxos_origin_only_check_domains(table);
			if (IsA(stmt, AlterTableStmt))
				outdated =
					list_concat(outdated, paxos_attributes_check_table(table, object->objectId,
																	   (AlterTableStmt *) stmt));
			else if (renames_within_type(stmt))
				outdated = list_concat(outdated, paxos_names_check_table(table, object->objectId));
			else if (IsA(stmt, AlterDomainStmt) && ((AlterDomainStmt *) stmt)->subtype != 'V')
				outdated =
					list_concat(outdated, paxos_domain_outdated_indexes(table, object->objectId));
		}
		if (IsA(stmt, AlterDomainStmt))
		{
			if (strchr("CXON", ((AlterDomainStmt *) stmt)->subtype))
				paxos_simplified_check_domain(object);
			if (((AlterDomainStmt *) stmt)->subtype == 'C' && paxos_object_tables(object) != NIL)
				paxos_portable_check_domain(object->objectId);
			validated = paxos_domain_validated_by_origin((AlterDomainStmt *) stmt, object);
			paxos_not_null_tried(&op);
		}
		if (IsA(stmt, AlterObjectSchemaStmt))
		{
			int64 schema = paxos_object_id(NamespaceRelationId, paxos_object_schema(object));

			if (schema != 0)
				paxos_object_need(&op, schema);
		}
	}
	PAXOS_END_TRIAL();
	if (IsA(stmt, AlterSeqStmt) && !paxos_ddl_in_transaction)
		paxos_sequence_unlock(object);
	op.sql = sql.data;

	/* ALTER has found its properties as it sets them. */
	if (sql.len == 0 && paxos_deparse_is_catalog_object(object))
		return true;

	/* Rows can have come since the trial.  As a step of a transaction, the command leaves the tables locked. */
	op.runs_code = validated != NULL && op.n_tables > 0;
	if (outdated != NIL)
		paxos_ddl_continue_as_transaction();
	if (!paxos_object_send(u, &op))
		return false;
	foreach (lc, outdated)
		paxos_ddl_rebuild_index(lfirst_oid(lc));
	if (op.runs_code)
		paxos_origin_only_check_rows(object->objectId, validated);
	return true;
}

/* A dump has OWNED BY for the serial columns of local tables, too, but creates their sequences like any other. */
static bool
skips_owned_by(const ObjectAddress *sequence, const List *names)
{
	Oid table = paxos_owned_by_table(names);

	if (OidIsValid(paxos_sequence_object_table(sequence->objectId)))
		return false;
	if (!OidIsValid(table) || paxos_table_id(table) != 0 || !paxos_restoring())
		return equal(names, list_make1(makeString("none")));
	ereport(WARNING, (errmsg("OWNED BY is ignored for replicated sequence \"%s\"",
							 paxos_relation_name(sequence->objectId)),
					  errdetail("\"%s\" is not a consensus table.", paxos_relation_name(table))));
	return true;
}

bool
paxos_object_alter_sequence(PaxosUtility *u, const ObjectAddress *object)
{
	PaxosUtility others = *u;
	AlterSeqStmt *stmt = (AlterSeqStmt *) paxos_utility_copy(&others);
	bool has_owned_by = false;
	ListCell *lc;

	if (!PaxosOwnsRelation(object->objectId, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_SEQUENCE, paxos_relation_name(object->objectId));
	stmt->options = paxos_sequence_others(object->objectId, stmt->options);
	foreach (lc, stmt->options)
	{
		const List *names = paxos_owned_by(list_make1(lfirst(lc)));

		if (names == NIL)
			continue;
		if (has_owned_by)
			ereport(ERROR,
					(errcode(ERRCODE_SYNTAX_ERROR), errmsg("conflicting or redundant options")));
		has_owned_by = true;
		if (skips_owned_by(object, names))
			stmt->options = foreach_delete_current (stmt->options, lc);
	}
	if (stmt->options == NIL)
	{
		if (u->qc)
			SetQueryCompletion(u->qc, CMDTAG_ALTER_SEQUENCE, 0);
		return true;
	}

	/* Only the trial compares the position with the new bounds, so it needs the current range. */
	if (paxos_is_ordered(object->objectId))
	{
		(void) paxos_wait_read_index();
		AcceptInvalidationMessages();
	}
	return paxos_object_change(&others, object);
}

/* ------------------------------------------------------------------
 * On this node alone
 * ------------------------------------------------------------------
 */

/* InvalidOid if it belongs to a table.  The caches do not see a constraint that the current command has created. */
static Oid
domain_of_constraint(Oid constraint)
{
	HeapTuple row =
		paxos_catalog_row(paxos_key_of_object(ConstraintRelationId, constraint), SnapshotSelf);

	return row != NULL ? ((Form_pg_constraint) GETSTRUCT(row))->contypid : InvalidOid;
}

void
paxos_object_refuse_change(Oid class_id, Oid object_id, bool dropped)
{
	ObjectAddress object = {class_id, object_id, 0};
	ObjectAddress whole;

	if (class_id == ConstraintRelationId)
	{
		ObjectAddressSet(object, TypeRelationId, domain_of_constraint(object_id));
		dropped = false;
	}
	if (paxos_object_type(object.classId) < 0 || !OidIsValid(object.objectId))
		return;

	/* Commands name a multirange type, although it is no object of its own. */
	whole = object;
	if (class_id == TypeRelationId && !dropped && type_is_multirange(object_id))
		whole.objectId = get_multirange_range(object_id);
	if (!dropped)
		paxos_adoption_exclude(&whole);
	if (paxos_object_id(whole.classId, whole.objectId) == 0)
		return;
	if (dropped)
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot drop %s this way: it exists on every node",
					getObjectDescription(&object, false)),
			 class_id == DefaultAclRelationId
				 ? errhint(
					   "Revoke them, or replicate their schema first: run CREATE SCHEMA IF NOT EXISTS with paxos.ddl = 'all'.")
				 : errhint("Drop it in a separate statement.")));
	paxos_object_refuse(&object, "a change on this node alone", NULL);
}
