/*
 * object.c
 *	  Statements about objects that exist on every node (tables/object.c), at their slot; and
 *	  tried beforehand, on the node that issues one and on every other that can be reached.
 *
 * The trial carries out what the slot will, and takes it back: so roles, privileges,
 * languages, names in the way, local users of what is to go are all asked with the same code
 * that will need them.  It is a courtesy (ddl/origin/members.c): what the log itself decides, and
 * what a member that is behind cannot know yet, is no answer.
 *
 * At the slot every object the statement speaks of, and every one it needs, is as it was
 * when it was tried.  So an error is caused by rows, which are the same everywhere; or by what
 * was made meanwhile through the log (a name is taken, a user has come), which is said by
 * paxos_err_decided(); or it is trouble of this node.
 *
 * A new object that is here already, word for word, becomes it; of functions, with OR
 * REPLACE, any that the owner may replace, and that is not a third role's (ddl/bindings/binding.c).
 *
 * Who may do what has been found out where the statement was issued.  Here it is carried out by
 * the learner, in a security-restricted operation, and given to its owner: a privilege that is
 * revoked through the log meanwhile would hold up every node, with no way to grant it again.
 * No code of the issuer's runs but the built-in functions of domain constraints (tables/origin_only.c);
 * the bodies of functions are not looked at.
 *
 * No state; what a crash interrupts is rolled back with the slot's transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_type.h"
#include "commands/tablecmds.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/regproc.h"
#include "utils/resowner.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "acceptor/caller.h"
#include "apply/execution.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/version.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "convert/access_method.h"
#include "ddl/apply/adoption.h"
#include "ddl/apply/dropped.h"
#include "ddl/apply/names.h"
#include "ddl/apply/not_null.h"
#include "ddl/apply/object.h"
#include "ddl/apply/origin_only.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/temporary.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/named_sequences.h"
#include "ddl/bindings/needed_extension.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/object.h"
#include "extensions/apply.h"
#include "gate/domain_constant.h"
#include "privileges/defaults.h"
#include "sequences/catalog.h"
#include "sequences/ordered_apply.h"
#include "sequences/owned_apply.h"
#include "session/yield.h"
#include "tables/object.h"
#include "tables/own_triggers.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_try_statement);

/* ------------------------------------------------------------------
 * Names
 * ------------------------------------------------------------------
 */

static void
name_taken(const ObjectAddress *object, bool decided)
{
	char *what = getObjectDescription(object, false);

	if (decided)
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT), errmsg("%s already exists", what),
						paxos_err_decided()));
	paxos_becoming_blocks(object);
	ereport(ERROR,
			(errcode(ERRCODE_DUPLICATE_OBJECT), errmsg("local %s blocks replication", what),
			 object->classId == TypeRelationId && type_is_rowtype(object->objectId)
				 ? errdetail("The definition of a composite type includes its dropped attributes.")
				 : 0,
			 errhint("Rename or drop it, or give it the same definition and owner on every "
					 "node.")));
}

/* What has the name is not what is to be made: is that so everywhere? */
static void
check_taken(const ObjectAddress *object)
{
	int64 id;

	name_taken(object, paxos_object_place(object, &id) != PAXOS_PLACE_LOCAL);
}

static void
check_relation_name(Oid nsp, const char *name, bool checking)
{
	Oid relid = checking ? get_relname_relid(name, nsp) : paxos_ddl_holder_of_name(name, nsp);
	ObjectAddress object;

	if (OidIsValid(relid))
	{
		ObjectAddressSet(object, RelationRelationId, relid);
		check_taken(&object);
	}
}

static bool
is_generated_array(Oid type)
{
	return OidIsValid(get_element_type(type)) && get_array_type(get_element_type(type)) == type;
}

/* The object that has the name of a new one.  PostgreSQL renames an array type, which version 1.1 did not allow. */
static bool
find_existing(ObjectType type, Node *name, ObjectAddress *object, bool checking)
{
	if (paxos_object_find(type, name, object) && object->classId == TypeRelationId &&
		is_generated_array(object->objectId) && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
		object->objectId = InvalidOid;
	return OidIsValid(object->objectId) && (checking || paxos_adoption_find(type, name, object));
}

/*
 * The name must be free among types, and (of a composite) among relations.  An array type
 * would move away.
 */
static void
check_type_name(Oid nsp, const char *name, bool relation, bool checking)
{
	ObjectAddress object;
	Oid type;

	if (relation)
		check_relation_name(nsp, name, checking); /* a table can give way, with its row type */
	type = GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid, CStringGetDatum(name),
						   ObjectIdGetDatum(nsp));
	if (OidIsValid(type) && !is_generated_array(type))
	{
		ObjectAddressSet(object, TypeRelationId, type);
		check_taken(&object);
	}
}

/* What RENAME or SET SCHEMA is about to give a name that is taken. */
static void
check_new_name(const ObjectAddress *object, Node *stmt, bool checking)
{
	const char *name = NULL;
	Oid nsp = InvalidOid;

	if (IsA(stmt, RenameStmt))
	{
		ObjectType type = ((RenameStmt *) stmt)->renameType;

		if (type == OBJECT_DOMCONSTRAINT || type == OBJECT_TABCONSTRAINT ||
			type == OBJECT_ATTRIBUTE || type == OBJECT_COLUMN)
			return;
		name = ((RenameStmt *) stmt)->newname;
		nsp = paxos_object_schema(object);
	}
	else if (IsA(stmt, AlterObjectSchemaStmt))
	{
		nsp = paxos_ddl_schema_here(((AlterObjectSchemaStmt *) stmt)->newschema);
		if (nsp == paxos_object_schema(object))
			return;
	}
	else
		return;

	if (name != NULL && !checking &&
		(object->classId == NamespaceRelationId || object->classId == RelationRelationId ||
		 object->classId == TypeRelationId || object->classId == ProcedureRelationId))
		paxos_ddl_clear_name(object->classId, name, nsp);
	if (object->classId == NamespaceRelationId)
	{
		ObjectAddress other;

		ObjectAddressSet(other, NamespaceRelationId, get_namespace_oid(name, true));
		if (OidIsValid(other.objectId))
			check_taken(&other);
	}
	else if (paxos_object_is_sequence(object))
		check_relation_name(nsp, name != NULL ? name : paxos_relation_name(object->objectId),
							checking);
	else if (object->classId == RelationRelationId)
		check_type_name(nsp, name != NULL ? name : paxos_relation_name(object->objectId), true,
						checking);
	else if (object->classId == TypeRelationId)
	{
		if (name == NULL)
			name =
				strVal(llast(PaxosQualifiedNameList(format_type_be_qualified(object->objectId))));
		check_type_name(nsp, name, get_typtype(object->objectId) == TYPTYPE_COMPOSITE, checking);
	}
	else if (object->classId == ProcedureRelationId)
	{
		HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(object->objectId));
		Form_pg_proc form;
		ObjectAddress other;

		if (!HeapTupleIsValid(tuple))
			elog(ERROR, "cache lookup failed for function %u", object->objectId);
		form = (Form_pg_proc) GETSTRUCT(tuple);
		ObjectAddressSet(
			other, ProcedureRelationId,
			GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid,
							CStringGetDatum(name != NULL ? name : NameStr(form->proname)),
							PointerGetDatum(&form->proargtypes), ObjectIdGetDatum(nsp)));
		ReleaseSysCache(tuple);
		if (OidIsValid(other.objectId))
			check_taken(&other);
	}
	else
	{
		ObjectAddress other;
		ObjectType type;
		Node *old;

		if (paxos_object_changed_by(stmt, &type, &old) &&
			paxos_object_find(type, paxos_object_rename(type, old, nsp, name), &other))
			check_taken(&other);
	}
}

/* From now on the name means the same object, whatever the owners of the schemas in it do. */
static void
keep_names(ObjectType type, Node *name)
{
	ListCell *lc;

	foreach (lc, paxos_object_qualifiers(type, name))
		(void) paxos_ddl_schema_here(lfirst(lc));
}

/*
 * A superuser executes the statement, so it must reach no other object than the command's.  Schemas can have been
 * renamed here, or on the origin while it wrote the command.
 */
static void
check_subject(const ObjectAddress *object, Node *stmt)
{
	ObjectAddress named;
	ObjectType type = OBJECT_ROUTINE;
	Node *name;

	if (IsA(stmt, GrantStmt))
		name = linitial(((GrantStmt *) stmt)->objects);
	else if (!paxos_object_made_by(stmt, &type, &name) &&
			 !paxos_object_changed_by(stmt, &type, &name))
		return;
	if (paxos_object_class(type) != object->classId || type == OBJECT_DEFACL)
		return;
	keep_names(type, name);
	if (!paxos_object_find(type, name, &named) || named.objectId != object->objectId)
		paxos_ddl_name_differs(getObjectTypeDescription(object, false), paxos_object_name(object));
}

/* ------------------------------------------------------------------
 * Users
 * ------------------------------------------------------------------
 */

/* What of this node alone stands in the way of a statement that looks at an object's users. */
void
paxos_object_check_users(List *parts)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(parts))
	{
		PaxosUse *use = lfirst(lc);
		int64 id;

		if (paxos_object_is_sequence(&use->used) && paxos_temporary_gives_way(&use->user))
			continue;
		if (paxos_object_place(&use->user, &id) != PAXOS_PLACE_LOCAL)
			continue;
		paxos_becoming_blocks(&use->user);
		ereport(
			ERROR,
			(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
			 errmsg("%s of this node uses %s", getObjectDescription(&use->user, false),
					getObjectDescription(&use->used, false)),
			 errhint("Drop it, or the part of it that has the dependency, on that node first.")));
	}
}

/* A superuser executes the statement here, and the origin has checked privileges only on its own local tables. */
static void
check_owner_of_typed_table(const ObjectAddress *type, Oid relid)
{
	ObjectAddress table = {RelationRelationId, relid, 0};

	if (has_privs_of_role(paxos_object_owner(type), paxos_object_owner(&table)))
		return;
	paxos_becoming_blocks(&table);
	ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					errmsg("%s of this node uses %s", getObjectDescription(&table, false),
						   getObjectDescription(type, false)),
					errdetail("The table belongs to another role than the type."),
					errhint("Use ALTER TABLE ... NOT OF on that node first.")));
}

static List *
typed_tables(const ObjectAddress *type)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, paxos_object_uses(list_make1((ObjectAddress *) type)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;

		if (user->classId == RelationRelationId && user->objectSubId == 0)
			tables = lappend_oid(tables, user->objectId);
	}
	return tables;
}

/* The lock keeps a table's owner and children as they are.  The check before it spares the users of another role's table. */
static void
lock_typed_tables(const ObjectAddress *type)
{
	List *tables = typed_tables(type);

	for (int i = 0; i < list_length(tables); i++)
	{
		Oid table = list_nth_oid(tables, i);

		if (!SearchSysCacheExists1(RELOID, ObjectIdGetDatum(table)))
			continue;
		check_owner_of_typed_table(type, table);
		if (!paxos_lock_for_apply(table, AccessExclusiveLock))
			continue;
		check_owner_of_typed_table(type, table);
		tables = list_concat_unique_oid(tables, find_inheritance_children(table, NoLock));
	}
}

static bool
changes_attributes(const ObjectAddress *type, const Node *stmt)
{
	return type->classId == TypeRelationId &&
		   (IsA(stmt, AlterTableStmt) ||
			(IsA(stmt, RenameStmt) && ((const RenameStmt *) stmt)->renameType == OBJECT_ATTRIBUTE));
}

/* PostgreSQL would alter them along with the type, which no command about the type accounts for. */
static void
check_no_typed_tables(const ObjectAddress *type, const Node *stmt)
{
	ListCell *lc;

	if (!changes_attributes(type, stmt))
		return;
	foreach (lc, typed_tables(type))
	{
		if (paxos_is_consensus_table(lfirst_oid(lc)))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot alter the attributes of the type of a consensus table"),
							errhint("Use ALTER TABLE ... NOT OF, alter the type and the table, and "
									"then use ALTER TABLE ... OF."),
							paxos_err_decided()));
	}
}

static bool
looks_at_users(Node *stmt)
{
	ListCell *lc;

	if (IsA(stmt, AlterDomainStmt))
		return strchr("COV", ((AlterDomainStmt *) stmt)->subtype) != NULL;
	if (!IsA(stmt, AlterTableStmt))
		return false;
	foreach (lc, ((AlterTableStmt *) stmt)->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_AlterColumnType || cmd->behavior == DROP_CASCADE ||
			(cmd->subtype == AT_DropColumn &&
			 ((AlterTableStmt *) stmt)->objtype == OBJECT_FOREIGN_TABLE))
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------
 * Carrying out
 * ------------------------------------------------------------------
 */

static void
retry(void)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("an object that the statement refers to was changed concurrently"),
					errhint("The statement might succeed if retried."), paxos_err_decided()));
}

static bool
unchanged(const PaxosDdlOp *op)
{
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(op->object_ids[i], &object, &altered) ||
			altered != op->objects_altered[i])
			return false;
	}
	return true;
}

/*
 * A transaction of this node that has dropped one of them is ended: its COMMIT would drop what is in
 * use on all nodes by then.  PostgreSQL looks for such a lock only since its minor releases of 2026.
 */
static void
lock_referred(const PaxosDdlOp *op)
{
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(op->object_ids[i], &object, &altered))
			paxos_lock_object_for_apply(object.classId, object.objectId, AccessShareLock);
	}
}

void
paxos_objects_check(const PaxosDdlOp *op)
{
	if (paxos_applying)
		lock_referred(op);
	if (!unchanged(op) || paxos_resolution_has_changed(op))
		retry();
}

/* Before version 6, ADD CONSTRAINT ... NOT NULL counts as a check. */
static bool
rejects_nulls(const AlterDomainStmt *stmt)
{
	return stmt->subtype == 'O' ||
		   (stmt->subtype == 'C' && castNode(Constraint, stmt->def)->contype == CONSTR_NOTNULL &&
			paxos_version_of_statement() >= PAXOS_VERSION_1_4);
}

/* The one SQLSTATE that every node answers, whichever row it meets first. */
static void
refuse_rows(Node *stmt, ErrorData *error)
{
	int state = rejects_nulls((AlterDomainStmt *) stmt) ? ERRCODE_NOT_NULL_VIOLATION
														: ERRCODE_CHECK_VIOLATION;

	if (error->sqlerrcode == state)
	{
		error->detail = NULL;
		ReThrowError(error);
	}
	ereport(ERROR,
			(errcode(state), errmsg("the rows of tables do not allow the change of the domain"),
			 errdetail("%s.", error->message)));
}

/* PostgreSQL would wait for a VACUUM of the table. */
static void
lock_published(const AlterPublicationStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->pubobjects)
	{
		const PublicationTable *table = lfirst_node(PublicationObjSpec, lc)->pubtable;

		if (table != NULL)
			(void) paxos_lock_for_apply(RangeVarGetRelid(table->relation, NoLock, false),
										ShareUpdateExclusiveLock);
	}
}

static void
run(const PaxosDdlOp *op, Node *stmt)
{
	MemoryContext caller = CurrentMemoryContext;
	Oid user;
	int security;

	if (paxos_applying && IsA(stmt, AlterPublicationStmt))
		lock_published((AlterPublicationStmt *) stmt);

	/* A grant has a grantor; all else has been allowed where it was issued. */
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(IsA(stmt, GrantStmt) ? paxos_ddl_role_here(op->owner) : user,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	PG_TRY();
	{
		paxos_ddl_run_statement(stmt, op->sql);
	}
	PG_CATCH();
	{
		ErrorData *error;

		/* columns of its values: local ones have been looked for */
		if (geterrcode() == ERRCODE_FEATURE_NOT_SUPPORTED && looks_at_users(stmt))
			(void) paxos_err_decided();
		if (geterrcode() == ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST && looks_at_users(stmt) &&
			IsA(stmt, AlterTableStmt) && ((AlterTableStmt *) stmt)->objtype == OBJECT_FOREIGN_TABLE)
			(void) paxos_err_decided();
		if (!IsA(stmt, AlterDomainStmt) || !paxos_ddl_is_data_error())
			PG_RE_THROW();
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		SetUserIdAndSecContext(user, security);
		refuse_rows(stmt, error);
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, security);
}

/* The object of this node alone that has the name: is it what is to be made, word for word? */
static bool
same_here(const PaxosDdlOp *op, const ObjectAddress *here)
{
	const char *definition = paxos_version_of_statement() >= PAXOS_VERSION_1_2
								 ? paxos_object_exact_definition(here)
								 : paxos_object_definition(here);
	const char *to_owner =
		psprintf("; ALTER %s %s OWNER TO ", paxos_object_kind(here), paxos_object_name(here));
	Size len = strlen(definition);

	if (paxos_adoption_extras(here) != NIL)
		return false;
	if (!paxos_object_has_owner(here))
		return strcmp(op->sql, definition) == 0;

	/* Other statements may follow, of which the first sets the owner. */
	return strncmp(op->sql, definition, len) == 0 &&
		   (op->sql[len] == '\0' || strncmp(op->sql + len, to_owner, strlen(to_owner)) == 0) &&
		   strcmp(GetUserNameFromId(paxos_object_owner(here), false), op->owner) == 0;
}

/*
 * Who issued the statement was no superuser.  What he makes must not become a superuser's
 * (a function SECURITY DEFINER, say) where his namesake is one, nor take the place of another's.
 * Privileges that go through the log must not hold up a slot, so CREATE on the schema is checked here only
 * beforehand.  For a local schema, see ddl/apply/target_schema.c.
 */
static void
check_issuer(const char *name, Oid nsp, const ObjectAddress *replaces, bool checking)
{
	Oid role = paxos_ddl_role_here(name);

	if (checking && OidIsValid(nsp) && PaxosSchemaAclCheck(nsp, role, ACL_CREATE) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, get_namespace_name(nsp));
	if (replaces != NULL && paxos_object_owner(replaces) != role)
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("must be owner of %s", getObjectDescription(replaces, false))));
	if (superuser_arg(role))
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("role \"%s\" is a superuser on this node, but not on the node "
							   "where the statement was issued",
							   name)));
}

/* No session keeps us waiting in a catalog's unique index.  A column's sequence, which each node names itself, gives way. */
static void
clear_name(ObjectType type, const char *schema, Node *name)
{
	if (type == OBJECT_SCHEMA)
		paxos_ddl_clear_name(NamespaceRelationId, strVal(name), InvalidOid);
	else if (type == OBJECT_SEQUENCE && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
		(void) paxos_ddl_holder_of_name(strVal(llast(castNode(List, name))),
										paxos_ddl_schema_here(schema));
	else if (type == OBJECT_SEQUENCE)
		paxos_ddl_clear_name(RelationRelationId, strVal(llast(castNode(List, name))),
							 paxos_ddl_schema_here(schema));
	else if (type == OBJECT_TYPE || type == OBJECT_VIEW || type == OBJECT_MATVIEW ||
			 type == OBJECT_FOREIGN_TABLE)
		paxos_ddl_clear_name(TypeRelationId, strVal(llast(castNode(List, name))),
							 paxos_ddl_schema_here(schema));
	else if (type == OBJECT_ROUTINE)
		paxos_ddl_clear_name(ProcedureRelationId,
							 strVal(llast(castNode(ObjectWithArgs, name)->objname)),
							 paxos_ddl_schema_here(schema));
}

/* Was it the object of that number that the statement was tried on? */
static bool
list_member_id(const PaxosDdlOp *op, int64 id)
{
	for (int i = 0; i < op->n_objects; i++)
	{
		if (op->object_ids[i] == id)
			return true;
	}
	return false;
}

/* The origin has checked who owns the relation of a new rule, trigger, policy or statistics object. */
static Oid
relation_of_new(const PaxosDdlOp *op, const RangeVar *name)
{
	Oid relid;

	(void) paxos_ddl_schema_here(name->schemaname);
	relid = RangeVarGetRelid(name, NoLock, false);
	if (!list_member_id(op, paxos_object_id(RelationRelationId, relid)) &&
		(op->n_tables == 0 || relid != paxos_table_relid(op->table_ids[0])))
		paxos_ddl_name_differs("relation",
							   quote_qualified_identifier(name->schemaname, name->relname));
	return relid;
}

static bool
is_among_types(int64 id, List *names)
{
	ListCell *lc;

	foreach (lc, names)
	{
		ObjectAddress type = {TypeRelationId, typenameTypeId(NULL, lfirst_node(TypeName, lc)), 0};
		int64 whole;

		if (paxos_object_place(&type, &whole) != PAXOS_PLACE_LOCAL && whole == id)
			return true;
	}
	return false;
}

/* The issuer owns one of the types of a new cast.  The command lists those, or their tables, and no others. */
static void
check_types_of_cast(const PaxosDdlOp *op, List *names)
{
	bool same = true;

	for (int i = 0; i < op->n_tables; i++)
		same &= is_among_types(op->table_ids[i], names);
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(op->object_ids[i], &object, &altered) &&
			object.classId == TypeRelationId)
			same &= is_among_types(op->object_ids[i], names);
	}
	if (!same)
		paxos_ddl_name_differs("cast", psprintf("%s AS %s", TypeNameToString(linitial(names)),
												TypeNameToString(lsecond(names))));
}

/* As PostgreSQL locks the relation of a rule, trigger or statistics object. */
static void
lock_relation(Oid relid, Oid class_id)
{
	if (OidIsValid(relid))
		(void) paxos_lock_for_apply(relid, class_id == StatisticExtRelationId
											   ? ShareUpdateExclusiveLock
											   : AccessExclusiveLock);
}

/* Who reads a view, or a table with a rule, is not waited for either. */
static void
lock_view(const ObjectAddress *object, bool checking)
{
	if (!checking)
		lock_relation(object->classId == RelationRelationId ? object->objectId
															: paxos_object_relation(object),
					  object->classId);
}

/* Commands on a table's other policies rely on its number to tell whether their names are as they were. */
static void
note_table_changed(Oid table, int64 number)
{
	paxos_ddl_note_altered(paxos_table_id(table), table, number);
}

static void
note_relatives_changed(const ObjectAddress *object, int64 number)
{
	ListCell *lc;

	if (object->classId == PolicyRelationId)
		note_table_changed(paxos_object_relation(object), number);
	foreach (lc, paxos_object_relatives(object))
	{
		ObjectAddress *relative = lfirst(lc);

		paxos_object_changed(paxos_object_id(relative->classId, relative->objectId), number);
	}
}

/*
 * One in which there is nothing becomes it, whosever it is: as after DROP SCHEMA on one node.  If it is a third
 * role's it is created anew, so that what this role has granted does not remain.
 */
static bool
take_empty_schema(const PaxosDdlOp *op, Node *plain_name, ObjectAddress *here)
{
	char *name;
	char *sql;
	ListCell *lc;

	if (here->classId != NamespaceRelationId || (op->flags & PAXOS_DDL_AS_OWNER) != 0 ||
		paxos_object_uses(paxos_object_parts(here)) != NIL)
		return false;
	name = paxos_object_name(here);
	if (paxos_binding_objection(here, op->owner) == NULL)
		sql = psprintf("ALTER SCHEMA %s OWNER TO %s", name, quote_identifier(op->owner));
	else
		sql = psprintf("DROP SCHEMA %s; %s", name, op->sql);
	foreach (lc, raw_parser(sql, RAW_PARSE_DEFAULT))
		run(op, lfirst_node(RawStmt, lc)->stmt);
	return paxos_object_find(OBJECT_SCHEMA, plain_name, here);
}

int
paxos_version_of_statement(void)
{
	return paxos_execution.working != NULL ? paxos_execution.version : paxos_version_in_use();
}

static void
check_order(int64 id, bool checking)
{
	if (!checking && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
		paxos_object_check_order(id);
}

static void
check_loadable(const PaxosDdlOp *op, const PaxosChange *change)
{
	if (!paxos_loadable_applied(op, change))
		retry();
}

/* A change of columns, or of the name of a view, can affect the definitions that use them. */
static void
run_change(const PaxosDdlOp *op, Node *stmt, const ObjectAddress *object, bool checking)
{
	bool affects_users =
		!checking &&
		(object->classId == RelationRelationId
			 ? IsA(stmt, ViewStmt) || IsA(stmt, RenameStmt) || paxos_changes_columns(stmt)
			 : changes_attributes(object, stmt) || PaxosRenamesColumn(stmt));
	List *faulty = affects_users ? paxos_loadable_faulty(object) : NIL;
	List *statistics =
		!checking && paxos_object_is_foreign_table(object) ? paxos_statistics_remember() : NIL;

	run(op, stmt);
	paxos_statistics_find_again(statistics);
	if (affects_users)
		paxos_loadable_check_columns(op, object, faulty);
}

/* The sequence of a serial column becomes an object, with the name that it has on the origin (sequences/serial.c). */
static void
adopt_serial(const PaxosDdlOp *op, const CreateSeqStmt *stmt, int64 number, bool checking)
{
	Oid table = paxos_table_relid(op->table_ids[0]);
	const char *name = stmt->sequence->relname;
	ObjectAddress sequence = {RelationRelationId, InvalidOid, 0};

	if (!OidIsValid(table) || paxos_table_altered(op->table_ids[0]) != op->altered[0])
		retry();
	sequence.objectId =
		paxos_sequence_of_column(table, strVal(linitial(paxos_owned_by(stmt->options))), false);
	if (!OidIsValid(sequence.objectId))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("sequence \"%s\" is missing on this node", name)));
	if (strcmp(paxos_relation_name(sequence.objectId), name) != 0)
	{
		check_relation_name(get_rel_namespace(table), name, checking);
		if (!checking && paxos_lock_for_apply(sequence.objectId, AccessExclusiveLock))
			RenameRelationInternal(sequence.objectId, name, true, false);
	}
	if (checking)
		return;
	paxos_object_record(number, &sequence, 0);
	CacheInvalidateRelcacheByRelid(sequence.objectId);
	note_table_changed(table, number);
}

static void
create(const PaxosDdlOp *op, List *statements, int64 number, bool checking)
{
	Node *stmt = linitial_node(RawStmt, statements)->stmt;
	ObjectType type;
	Node *name;
	ObjectAddress object;
	RangeVar *relation = paxos_object_created_on(stmt);
	Oid nsp = op->schema[0] != '\0' ? paxos_ddl_schema_here(op->schema) : InvalidOid;
	List *owned_by = paxos_owned_by_statement(llast_node(RawStmt, statements)->stmt);
	bool is_here = false;
	bool adopts_function = false;
	ListCell *lc;

	if (IsA(stmt, CreateSeqStmt) && paxos_owned_by(((CreateSeqStmt *) stmt)->options) != NIL)
	{
		adopt_serial(op, (CreateSeqStmt *) stmt, number, checking);
		return;
	}
	if (owned_by != NIL)
		statements = list_delete_last(list_copy(statements));
	if (!paxos_object_made_by(stmt, &type, &name))
		elog(ERROR, "not a statement that makes an object: %s", op->sql);

	keep_names(type, name);
	(void) paxos_ddl_role_here(op->owner);
	paxos_placeholders_for(stmt);
	if ((op->flags & PAXOS_DDL_AS_OWNER) != 0)
		check_issuer(op->owner, nsp, NULL, checking);
	if (!checking)
		clear_name(type, op->schema, name);
	if (type == OBJECT_CAST)
		check_types_of_cast(op, castNode(List, name));
	if (type == OBJECT_OPERATOR)
		paxos_binding_check_shell(castNode(ObjectWithArgs, name), op->owner);
	if (relation != NULL)
	{
		Oid relid = relation_of_new(op, relation);

		if (!checking)
			lock_relation(relid, paxos_object_class(type));
	}
	if (find_existing(type, name, &object, checking))
	{
		int64 id;
		PaxosPlace place = paxos_object_place(&object, &id);
		bool adopts_policy = type == OBJECT_POLICY && place == PAXOS_PLACE_TABLE &&
							 (op->flags & PAXOS_DDL_IF_NOT_EXISTS) != 0;

		if (type == OBJECT_MATVIEW) /* a local one has other rows */
			check_taken(&object);
		if (place != PAXOS_PLACE_LOCAL && !adopts_policy)
		{
			if ((op->flags & PAXOS_DDL_IF_NOT_EXISTS) != 0)
				return;
			if (type == OBJECT_VIEW && (op->flags & PAXOS_DDL_REPLACE) != 0 &&
				list_member_id(op, id))
			{
				lock_view(&object, checking);
				foreach (lc, statements)
					run_change(op, lfirst_node(RawStmt, lc)->stmt, &object, checking);
				if (!checking)
					paxos_object_changed(id, number);
				check_order(id, checking);
				return;
			}
			name_taken(&object, true);
		}
		is_here = adopts_policy ||
				  (same_here(op, &object) && !paxos_loadable_is_outdated(&object)) ||
				  take_empty_schema(op, name, &object);
		if (!is_here &&
			((op->flags & PAXOS_DDL_REPLACE) == 0 || paxos_adoption_extras(&object) != NIL))
			name_taken(&object, false);
		if (!is_here && (op->flags & PAXOS_DDL_AS_OWNER) != 0)
			check_issuer(op->owner, InvalidOid, &object, checking);
		if (!is_here)
			paxos_binding_check(&object, op->owner); /* its privileges would remain */
		paxos_adoption_check_view(&object);
		adopts_function = object.classId == ProcedureRelationId &&
						  paxos_version_of_statement() >= PAXOS_VERSION_1_5;
	}
	else if (paxos_ddl_option(op, PAXOS_OPTION_MUST_EXIST) != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("function %s() does not exist on this node",
							   NameListToQuotedString(castNode(ObjectWithArgs, name)->objname)),
						errhint("Create it as on the node where the statement was issued.")));
	else if (type == OBJECT_SEQUENCE)
		check_relation_name(nsp, strVal(llast(castNode(List, name))), checking);
	else if (type == OBJECT_TYPE || type == OBJECT_VIEW || type == OBJECT_MATVIEW ||
			 type == OBJECT_FOREIGN_TABLE)
		check_type_name(nsp, strVal(llast(castNode(List, name))),
						!IsA(stmt, CreateEnumStmt) && !IsA(stmt, CreateRangeStmt) &&
							!IsA(stmt, CreateDomainStmt),
						checking);
	if (!is_here)
	{
		Oid replaced = object.objectId;
		bool replaces = OidIsValid(replaced);
		Node *revoke = llast_node(RawStmt, statements)->stmt;

		if (IsA(revoke, GrantStmt))
			statements = list_truncate(list_copy(statements), list_length(statements) - 1);
		if (replaces)
			lock_view(&object, checking);
		else
			paxos_ddl_only_create(stmt);
		if (replaces && (paxos_applying || paxos_binding_in_step))
			paxos_binding_note_defined(object.classId, object.objectId);
		foreach (lc, statements)
		{
			if (foreach_current_index(lc) > 0 && paxos_object_find(type, name, &object))
				check_subject(&object, lfirst_node(RawStmt, lc)->stmt);
			run(op, lfirst_node(RawStmt, lc)->stmt);
		}
		if (!paxos_object_find(type, name, &object))
			elog(ERROR, "nothing was made by \"%s\"", op->sql);
		if (replaces && object.objectId != replaced)
			paxos_object_is_gone();
		paxos_binding_check_partners(&object, op->owner);
		if (!replaces && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
		{
			if (!paxos_privileges_apply(op, PAXOS_OPTION_PRIVILEGES, &object))
				paxos_default_privileges_of_owner(&object);
			if (type == OBJECT_SEQUENCE && !checking)
				paxos_sequence_created(object.objectId);
		}

		/* Not as the owner, who may lack USAGE on the schema of this node. */
		if (IsA(revoke, GrantStmt))
		{
			check_subject(&object, revoke);
			paxos_ddl_run_statement(revoke, op->sql);
		}
	}
	if (adopts_function)
		(void) paxos_privileges_apply(op, PAXOS_OPTION_PRIVILEGES, &object);
	if (owned_by != NIL)
		paxos_owned_by_apply(op, owned_by, object.objectId, checking);
	if (checking)
		return;
	check_loadable(op, paxos_loadable_change(op, &object));
	if (type == OBJECT_MATVIEW)
	{
		paxos_backstop_create(object.objectId);
		paxos_ddl_record_table(number, object.objectId, 0);
		CommandCounterIncrement();
		return;
	}
	paxos_object_record(number, &object, 0);
	note_relatives_changed(&object, number);
	check_order(number, checking);
}

/*
 * Whoever makes something in a schema open just now has it locked; so has who makes a table of
 * a composite type.  Both may stay as long as they like.
 */
static void
lock(const ObjectAddress *object)
{
	Oid relid = object->classId == TypeRelationId ? get_typ_typrelid(object->objectId) : InvalidOid;

	paxos_lock_object_for_apply(object->classId, object->objectId, AccessExclusiveLock);
	if (OidIsValid(relid))
		(void) paxos_lock_for_apply(relid, AccessExclusiveLock);
}

static void
check_users(const ObjectAddress *object, Node *stmt)
{
	check_no_typed_tables(object, stmt);
	if (looks_at_users(stmt))
		paxos_object_check_users(object->classId == TypeRelationId
									 ? paxos_object_containers(object->objectId)
									 : paxos_object_parts(object));
}

static void
change(const PaxosDdlOp *op, List *statements, int64 number, bool checking)
{
	ObjectAddress object;
	int64 altered;
	ListCell *lc;

	if (!paxos_object_of_id(op->object_ids[0], &object, &altered))
		retry();
	if (strcmp(paxos_object_name(&object), op->schema) != 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("%s of other nodes is %s here", op->schema,
							   getObjectDescription(&object, false)),
						errhint("Rename it or its schema.")));

	/* Those that have values of it: rows of them may become wrong, or what is on its way. */
	if ((op->flags & PAXOS_DDL_VALUES) != 0)
	{
		List *ids = paxos_object_tables(&object);
		bool same = list_length(ids) == op->n_tables;

		for (int i = 0; same && i < op->n_tables; i++)
			same = *(int64 *) list_nth(ids, i) == op->table_ids[i];
		if (!same)
			retry();
	}
	foreach (lc, statements)
	{
		Node *stmt = lfirst_node(RawStmt, lc)->stmt;

		/* A GRANT can be about several objects, and is executed as its grantor. */
		if (!IsA(stmt, GrantStmt))
			check_subject(&object, stmt);
		check_users(&object, stmt);

		/* rows are read at the slot alone */
		if (checking && op->n_tables > 0 && looks_at_users(stmt))
			continue;
		if (IsA(stmt, CreateFunctionStmt) && (op->flags & PAXOS_DDL_AS_OWNER) != 0)
			check_issuer(op->owner, InvalidOid, NULL, checking);
		check_new_name(&object, stmt, checking);
		if (op->kind == PAXOS_DDL_ALTER_OBJECT)
			lock_view(&object, checking);
		if (!checking && (IsA(stmt, AlterTableStmt) || (object.classId == NamespaceRelationId &&
														op->kind == PAXOS_DDL_ALTER_OBJECT)))
			lock(&object);

		/*
		 * A superuser executes the statement.  It would evaluate defaults and constraints in a typed table whose creation
		 * commits while it waits for this lock.
		 */
		if (changes_attributes(&object, stmt))
		{
			(void) paxos_lock_for_apply(get_typ_typrelid(object.objectId), AccessExclusiveLock);
			check_users(&object, stmt);
			if (IsA(stmt, RenameStmt) && ((RenameStmt *) stmt)->behavior == DROP_CASCADE)
				lock_typed_tables(&object);
		}
		if ((!checking && paxos_ordered_apply(stmt, object.objectId)) ||
			paxos_origin_only_validate_domain(stmt, object.objectId))
			continue;

		if (paxos_owned_by_statement(stmt) != NIL)
		{
			paxos_owned_by_apply(op, paxos_owned_by_statement(stmt), object.objectId, checking);
			continue;
		}

		/* each node of its own, in numbers of its own */
		if (IsA(stmt, CreateSeqStmt) || IsA(stmt, AlterSeqStmt))
		{
			if (!checking)
				paxos_sequence_change(&object, stmt);
			continue;
		}
		run_change(op, stmt, &object, checking);
	}

	if (op->kind == PAXOS_DDL_ALTER_OBJECT)
		paxos_domain_forget_simplified();
	if (!checking && paxos_object_is_foreign_table(&object))
		paxos_dropped_purge(); /* the statistics objects of a dropped column */
	if (!checking)
		check_loadable(op, paxos_loadable_change(op, &object));
	/* Whether a table takes keyed operations depends on the constraints of its domains. */
	if (op->kind == PAXOS_DDL_ALTER_OBJECT && object.classId == TypeRelationId &&
		get_typtype(object.objectId) == TYPTYPE_DOMAIN)
	{
		foreach (lc, paxos_object_tables(&object))
			CacheInvalidateRelcacheByRelid(paxos_table_relid(*(int64 *) lfirst(lc)));
	}

	/* Of a note (COMMENT, GRANT) all, of an alteration the first, which may need others. */
	for (int i = 0; !checking && i < op->n_objects; i++)
	{
		if (i == 0 || op->kind == PAXOS_DDL_NOTE_OBJECT)
			paxos_object_changed(op->object_ids[i], number);
	}
	if (!checking && (op->kind == PAXOS_DDL_ALTER_OBJECT || object.classId != PolicyRelationId))
		note_relatives_changed(&object, number);
	if (op->kind == PAXOS_DDL_ALTER_OBJECT)
		check_order(op->object_ids[0], checking);
}

/*
 * All or none, and nothing else: what else uses one of them, and goes through the log,
 * has come meanwhile.
 */
static void
drop(const PaxosDdlOp *op, bool checking)
{
	ObjectAddresses *targets = new_object_addresses();
	List *parts = NIL;
	List *changes = NIL;
	bool decides;
	ListCell *lc;

	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(op->object_ids[i], &object, &altered))
			retry();
		lock_view(&object, checking);

		/* before its users are looked for: one that comes behind would be taken for an answer */
		if (!checking)
		{
			lock(&object);
			if (paxos_applying || paxos_object_is_sequence(&object))
				paxos_drop_temporary_views(&object);
			changes = lappend(changes, paxos_loadable_change(op, &object));
		}
		add_exact_object_address(&object, targets);
		parts = list_concat(parts, paxos_object_parts(&object));
	}
	paxos_object_check_users(parts);

	/* The tables are locked at the slot alone. */
	if (checking && op->n_tables > 0)
		return;
	for (int i = 0; i < op->n_tables; i++)
	{
		ObjectAddress table;

		ObjectAddressSet(table, RelationRelationId, paxos_table_relid(op->table_ids[i]));
		paxos_drop_temporary_users(table.objectId);
		add_exact_object_address(&table, targets);
	}

	decides = checking || !paxos_uses_may_be_local(paxos_object_uses(parts));
	PG_TRY();
	{
		/* Any of them can have been added to an extension on this node only. */
		performMultipleDeletions(targets, DROP_RESTRICT,
								 PERFORM_DELETION_QUIETLY | PERFORM_DELETION_SKIP_EXTENSIONS);
	}
	PG_CATCH();
	{
		if (decides && geterrcode() == ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST)
			(void) paxos_err_decided();
		PG_RE_THROW();
	}
	PG_END_TRY();
	free_object_addresses(targets);
	CommandCounterIncrement();
	for (int i = 0; !checking && i < op->n_objects; i++)
		paxos_object_forget(op->object_ids[i]);
	if (!checking)
		paxos_dropped_purge(); /* a rule, say, that has come meanwhile and needs no CASCADE */
	foreach (lc, changes)
		check_loadable(op, lfirst(lc));
}

void
paxos_object_apply(const PaxosDdlOp *op, int64 number, bool checking)
{
	List *statements = raw_parser(op->sql, RAW_PARSE_DEFAULT);

	/* Bodies of functions may name what this node has not yet; nothing calls them here. */
	(void) set_config_option("check_function_bodies", "off", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	paxos_named_sequences_check(op);
	switch (op->kind)
	{
		case PAXOS_DDL_CREATE_OBJECT:
			create(op, statements, number, checking);
			break;
		case PAXOS_DDL_ALTER_OBJECT:
		case PAXOS_DDL_NOTE_OBJECT:
			change(op, statements, number, checking);
			break;
		case PAXOS_DDL_DROP_OBJECT:
			drop(op, checking);
			break;
		case PAXOS_DDL_EXTENSION:
			paxos_extension_apply(op, linitial_node(RawStmt, statements)->stmt, number, checking);
			break;
		default:
			elog(ERROR, "statement of an unknown kind %d", (int) op->kind);
	}
}

/* ------------------------------------------------------------------
 * Statistics objects, which ALTER COLUMN TYPE drops and creates again
 * ------------------------------------------------------------------
 */

typedef struct Statistics
{
	int64 id;
	int64 altered;
	Oid nsp; /* its name would have to be kept, and that lock would conflict with ALTER SCHEMA */
	NameData name;
} Statistics;

List *
paxos_statistics_remember(void)
{
	List *remembered = NIL;
	ListCell *lc;

	foreach (lc, paxos_objects_of_class(StatisticExtRelationId))
	{
		Statistics s = {paxos_object_id(StatisticExtRelationId, lfirst_oid(lc))};
		ObjectAddress object;
		HeapTuple tuple;

		if (!paxos_object_of_id(s.id, &object, &s.altered))
			continue;
		tuple = SearchSysCache1(STATEXTOID, ObjectIdGetDatum(object.objectId));
		if (!HeapTupleIsValid(tuple))
			continue;
		s.nsp = ((Form_pg_statistic_ext) GETSTRUCT(tuple))->stxnamespace;
		s.name = ((Form_pg_statistic_ext) GETSTRUCT(tuple))->stxname;
		ReleaseSysCache(tuple);
		remembered = lappend(remembered, memcpy(palloc(sizeof(s)), &s, sizeof(s)));
	}
	return remembered;
}

void
paxos_statistics_find_again(List *remembered)
{
	ListCell *lc;

	foreach (lc, remembered)
	{
		const Statistics *s = lfirst(lc);
		ObjectAddress object = {StatisticExtRelationId,
								GetSysCacheOid2(STATEXTNAMENSP, Anum_pg_statistic_ext_oid,
												NameGetDatum(&s->name), ObjectIdGetDatum(s->nsp)),
								0};

		if (OidIsValid(object.objectId) && paxos_object_id(object.classId, object.objectId) == 0)
		{
			paxos_object_forget(s->id);
			paxos_object_record(s->id, &object, s->altered);
		}
	}
}

/* ------------------------------------------------------------------
 * Beforehand
 * ------------------------------------------------------------------
 */

/* Returns the error that this node would have at the slot, or NULL. */
static ErrorData *
try_once(const PaxosDdlOp *op)
{
	PaxosTrial trial;
	ErrorData *volatile lack = NULL;
	Oid user;
	int security;

	/* Who is behind, or ahead, has another answer than it will have at the slot. */
	if (!unchanged(op))
		return NULL;
	paxos_trial_begin(&trial);
	GetUserIdAndSecContext(&user, &security);
	PG_TRY();
	{
		paxos_err_forget();
		(void) paxos_take_powers(); /* until the subtransaction is rolled back */
		(void) paxos_ddl_begin_apply();
		(void) set_config_option("client_min_messages", "error", PGC_USERSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
		paxos_needed_extensions_check(op, true);
		paxos_not_null_before(op);
		paxos_object_apply(op, 0, true);
		SetUserIdAndSecContext(user, security);
		paxos_trial_end(&trial);
	}
	PG_CATCH();
	{
		ErrorData *error;

		MemoryContextSwitchTo(trial.context);
		error = CopyErrorData();
		FlushErrorState();
		paxos_end_trying(trial.nested);
		RollbackAndReleaseCurrentSubTransaction();
		MemoryContextSwitchTo(trial.context);
		CurrentResourceOwner = trial.owner;
		SetUserIdAndSecContext(user, security);
		if (ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_OPERATOR_INTERVENTION ||
			error->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED)
			ReThrowError(error);

		/* Who has a lock here, or a row of the catalogs, will have ended, at the slot. */
		if (!paxos_err_was_decided() && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE &&
			!paxos_error_of_catalogs(error) && !paxos_trial_met(error))
			lack = error;
	}
	PG_END_TRY();
	return lack;
}

/* An internal error, such as a failed cache lookup, can be due to DDL that the learner has applied meanwhile. */
char *
paxos_object_try(const PaxosDdlOp *op)
{
	ErrorData *error = try_once(op);

	if (error != NULL && error->sqlerrcode == ERRCODE_INTERNAL_ERROR)
	{
		AcceptInvalidationMessages();
		error = try_once(op);
	}
	return error != NULL ? error->message : NULL;
}

/* paxos.try_statement(cluster, version, sender, command) */
Datum
paxos_sql_try_statement(PG_FUNCTION_ARGS)
{
	PaxosCommand command;
	bytea *bytes;
	char *lack;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("command must not be null")));
	bytes = PG_GETARG_BYTEA_PP(3);
	if (!paxos_command_decode(VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes), &command) ||
		command.kind != PAXOS_COMMAND_DDL || command.u.ddl.kind < PAXOS_DDL_CREATE_OBJECT ||
		(command.u.ddl.kind > PAXOS_DDL_DROP_OBJECT && command.u.ddl.kind != PAXOS_DDL_EXTENSION))
		ereport(ERROR, (errcode(ERRCODE_PROTOCOL_VIOLATION),
						errmsg("the command is not DDL on replicated objects")));

	/* The trial assigns a transaction ID and writes WAL, but leaves nothing to make durable. */
	(void) set_config_option("synchronous_commit", "off", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_LOCAL, true, ERROR, false);
	lack = paxos_object_try(&command.u.ddl);
	if (lack == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(lack));
}
