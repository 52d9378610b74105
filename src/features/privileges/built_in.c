/*
 * built_in.c
 *	  The privileges, owners and comments of what every node has by itself, as text.
 *
 * That is the objects of initdb and of our own script, parameters, and the database, of which only the comment counts here.  Like
 * the members of other extensions (extensions/member.c) they have no numbers, and commands and snapshots carry their *states*:
 *
 *	SELECT 'kind and name', comment, owner, whether it has an ACL, and grantee, grantor, privileges and options of each entry;
 *
 * A column has a state of its own, because its number differs between major versions.  A role is given by its name, or by a
 * number if that name can differ between nodes.
 *
 * A snapshot has only the objects whose rows have been written since their installation, so that a node of another major version
 * keeps its own defaults.  An object never leaves that set, so the receiver has nothing to undo, except for parameters.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_parameter_acl.h"
#include "catalog/pg_type.h"
#include "commands/comment.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/clusters.h"
#include "base/command_text.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "extensions/member.h"
#include "privileges/built_in.h"
#include "tables/acl.h"
#include "tables/object.h"

#define PARAMETER "PARAMETER "
#define DATABASE "DATABASE"

/* In place of a name, besides ACL_ID_PUBLIC and BOOTSTRAP_SUPERUSERID.  Any superuser can own our objects. */
#define ITS_OWNER 1

enum
{
	FIELD_NAME,
	FIELD_COMMENT,
	FIELD_OWNER,
	FIELD_HAS_ACL,
	FIELD_ACL
};

#define ACL_FIELDS 4

/* ---- finding ---- */

bool
paxos_is_built_in(const ObjectAddress *object)
{
	if (!OidIsValid(object->objectId) || IsSharedRelation(object->classId) ||
		object->classId == LargeObjectRelationId ||
		(object->classId == NamespaceRelationId && object->objectId == PG_PUBLIC_NAMESPACE))
		return false;
	return object->objectId < FirstNormalObjectId ||
		   (paxos_is_own_object(object->classId, object->objectId) &&
			paxos_object_place(object, &(int64){0}) == PAXOS_PLACE_LOCAL);
}

typedef struct Lookup
{
	ObjectType type;
	Node *name;
	ObjectAddress *object;
} Lookup;

static void
look_up(void *arg)
{
	const Lookup *l = arg;
	Relation none;

	*l->object = get_object_address(l->type, l->name, &none, AccessShareLock, true);
	if (OidIsValid(l->object->objectId)) /* there are more functions than locks */
		UnlockDatabaseObject(l->object->classId, l->object->objectId, 0, AccessShareLock);
}

/* PostgreSQL raises an error for a missing schema or type in the name, even where the object may be missing. */
static void
find_other(ObjectType type, Node *name, ObjectAddress *object)
{
	ErrorData *error = paxos_catch_error(look_up, &(Lookup){type, name, object});

	if (error != NULL && paxos_error_is_transient(error))
		ReThrowError(error);
}

static void
find_relation(RangeVar *name, const char *column, ObjectAddress *object)
{
	ObjectAddressSet(*object, RelationRelationId, RangeVarGetRelid(name, NoLock, true));
	if (column != NULL && (object->objectSubId = get_attnum(object->objectId, column)) == 0)
		object->objectId = InvalidOid;
}

bool
paxos_built_in_find(ObjectType type, Node *name, ObjectAddress *object)
{
	*object = InvalidObjectAddress;
	if (IsA(name, RangeVar))
		find_relation((RangeVar *) name, NULL, object);
	else if (type == OBJECT_TABLE || type == OBJECT_VIEW || type == OBJECT_SEQUENCE)
		find_relation(makeRangeVarFromNameList(castNode(List, name)), NULL, object);
	else if (type == OBJECT_COLUMN && list_length(castNode(List, name)) > 1)
		find_relation(makeRangeVarFromNameList(list_delete_last(list_copy((List *) name))),
					  strVal(llast((List *) name)), object);
	else if (type == OBJECT_LANGUAGE || type == OBJECT_ACCESS_METHOD || type == OBJECT_EXTENSION)
		find_other(type, name, object);
	else if (type != OBJECT_RULE && type != OBJECT_TRIGGER)
		(void) paxos_object_find(type, name, object);
	return paxos_is_built_in(object);
}

/* ---- describing ---- */

static bool
has_acl_column(const ObjectAddress *object)
{
	return object->classId != DatabaseRelationId &&
		   get_object_attnum_acl(object->classId) != InvalidAttrNumber;
}

/* A row type follows its relation, an array its element, and a multirange its range. */
static bool
has_own_owner(const ObjectAddress *object)
{
	Oid id = object->objectId;

	return id < FirstNormalObjectId && object->objectSubId == 0 &&
		   object->classId != DatabaseRelationId && paxos_object_has_owner(object) &&
		   object->classId != ExtensionRelationId &&
		   (object->classId != TypeRelationId ||
			!(OidIsValid(get_typ_typrelid(id)) || OidIsValid(get_element_type(id)) ||
			  type_is_multirange(id)));
}

static char *
role_text(Oid role, Oid owner)
{
	if (role == ACL_ID_PUBLIC || role == owner || role == BOOTSTRAP_SUPERUSERID)
		return psprintf("%u", role == ACL_ID_PUBLIC || role != owner ? role : ITS_OWNER);
	return quote_literal_cstr(GetUserNameFromId(role, false));
}

static char *
state_text(const char *name, const char *comment, const char *owner_text, const Acl *acl, Oid owner)
{
	StringInfoData state;

	initStringInfo(&state);
	appendStringInfo(&state, "SELECT %s, %s, %s, %d", quote_literal_cstr(name),
					 comment != NULL ? quote_literal_cstr(comment) : "NULL", owner_text,
					 acl != NULL);
	for (int i = 0; acl != NULL && i < ACL_NUM(acl); i++)
	{
		AclItem item = ACL_DAT(acl)[i];

		appendStringInfo(&state, ", %s, %s, %d, %d", role_text(item.ai_grantee, owner),
						 role_text(item.ai_grantor, owner), (int) ACLITEM_GET_PRIVS(item),
						 (int) ACLITEM_GET_GOPTIONS(item));
	}
	appendStringInfoString(&state, ";\n");
	return state.data;
}

static char *
comment_of(const ObjectAddress *object)
{
	List *comments;

	if (object->classId != DatabaseRelationId)
		return GetComment(object->objectId, object->classId, object->objectSubId);
	comments = paxos_ddl_texts_of("SELECT shobj_description($1, 'pg_database')", object->objectId);
	return comments != NIL ? linitial(comments) : NULL;
}

char *
paxos_built_in_state(const ObjectAddress *object)
{
	const char *name = object->classId == DatabaseRelationId ? DATABASE
					   : object->objectSubId != 0
						   ? psprintf("COLUMN %s", getObjectIdentity(object, false))
						   : paxos_kind_and_name(object);
	const Acl *acl = has_acl_column(object) ? paxos_acl_stored(object) : NULL;

	return state_text(name, comment_of(object),
					  has_own_owner(object) ? role_text(paxos_object_owner(object), InvalidOid)
											: "NULL",
					  acl, acl != NULL ? paxos_object_owner(object) : InvalidOid);
}

char *
paxos_parameter_state(const char *name)
{
	ObjectAddress row = {ParameterAclRelationId, ParameterAclLookup(name, true), 0};

	return state_text(psprintf(PARAMETER "%s", name), NULL, "NULL",
					  OidIsValid(row.objectId) ? paxos_acl_stored(&row) : NULL, InvalidOid);
}

List *
paxos_granted_parameters(void)
{
	return paxos_ddl_texts("SELECT parname FROM pg_parameter_acl ORDER BY 1", 0, NULL, NULL, NULL);
}

/*
 * Freezing keeps a row's xmin.  The last things that initdb writes are PL/pgSQL and the comment on template0.  Our objects
 * have been written by the script that has created them, or by the latest.
 */
/* clang-format off */
#define AND_ROWS_OF(catalog) " UNION ALL SELECT tableoid, oid, 0, xmin FROM " catalog
static const char *const changed_query =
	"WITH initdb(last) AS MATERIALIZED (SELECT min(x::text::int8) FROM ("
	"  SELECT xmin FROM pg_depend WHERE deptype = 'e' AND objid < " CppAsString2(FirstNormalObjectId)
	"  UNION ALL SELECT xmin FROM pg_shdescription WHERE objoid = " CppAsString2(Template0DbOid) ") r(x)),"
	" own AS MATERIALIZED (SELECT classid, objid, ARRAY[d.xmin, e.xmin] AS scripts FROM pg_depend d"
	"  JOIN pg_extension e ON e.oid = refobjid WHERE deptype = 'e' AND extname = '" PAXOS_EXTENSION "')"
	"SELECT concat_ws(' ', class, id, sub) FROM ("
	" SELECT classoid, objoid, objsubid, xmin FROM pg_description"
	" UNION ALL SELECT 'pg_class'::regclass, attrelid, attnum, xmin FROM pg_attribute"
	AND_ROWS_OF("pg_class") AND_ROWS_OF("pg_proc") AND_ROWS_OF("pg_type") AND_ROWS_OF("pg_namespace")
	AND_ROWS_OF("pg_language") AND_ROWS_OF("pg_extension") AND_ROWS_OF("pg_am") AND_ROWS_OF("pg_cast")
	AND_ROWS_OF("pg_collation") AND_ROWS_OF("pg_conversion") AND_ROWS_OF("pg_operator")
	AND_ROWS_OF("pg_opclass") AND_ROWS_OF("pg_opfamily") AND_ROWS_OF("pg_ts_config")
	AND_ROWS_OF("pg_ts_dict") AND_ROWS_OF("pg_ts_parser") AND_ROWS_OF("pg_ts_template")
	" ) r(class, id, sub, x) LEFT JOIN own ON (classid, objid) = (class, id)"
	" WHERE CASE WHEN id < " CppAsString2(FirstNormalObjectId) " THEN x::text::int8 > (TABLE initdb)"
	"  ELSE x <> ALL (scripts) END GROUP BY class, id, sub ORDER BY class, id, sub";
/* clang-format on */

/* The root of a replicated server carries them, like its roles. */
static List *
carried_parameters(void)
{
	return PaxosIsFurther(paxos_cluster) ? NIL : paxos_granted_parameters();
}

/* Maintenance also writes the rows of indexes and TOAST tables. */
static bool
has_state(const ObjectAddress *object)
{
	char kind = object->classId == RelationRelationId ? get_rel_relkind(object->objectId) : 0;

	return paxos_is_built_in(object) && kind != RELKIND_INDEX && kind != RELKIND_TOASTVALUE &&
		   kind != RELKIND_COMPOSITE_TYPE && paxos_kind_and_name(object) != NULL;
}

char *
paxos_built_ins_changed(void)
{
	int nest_level = paxos_deparse_begin();
	StringInfoData states;
	ListCell *lc;

	initStringInfo(&states);
	foreach (lc, paxos_ddl_texts(changed_query, 0, NULL, NULL, NULL))
	{
		ObjectAddress o;

		if (sscanf(lfirst(lc), "%u %u %d", &o.classId, &o.objectId, &o.objectSubId) == 3 &&
			has_state(&o))
			appendStringInfoString(&states, paxos_built_in_state(&o));
	}
	foreach (lc, carried_parameters())
		appendStringInfoString(&states, paxos_parameter_state(lfirst(lc)));
	appendStringInfoString(
		&states, paxos_built_in_state(&(ObjectAddress){DatabaseRelationId, MyDatabaseId, 0}));
	AtEOXact_GUC(true, nest_level);
	return states.data;
}

/* ---- applying ---- */

static const A_Const *
field(const List *state, int position)
{
	return castNode(A_Const, list_nth_node(ResTarget, state, position)->val);
}

static char *
text_at(const List *state, int position)
{
	return field(state, position)->isnull ? NULL : field(state, position)->val.sval.sval;
}

static int
number_at(const List *state, int position)
{
	return field(state, position)->val.ival.ival;
}

/* As a GRANT does, this leaves a placeholder for a local role that this node lacks. */
static Oid
role_at(const List *state, int position, Oid owner)
{
	if (IsA(&field(state, position)->val, Integer))
		return number_at(state, position) == ITS_OWNER ? owner : (Oid) number_at(state, position);
	if (paxos_applying)
		paxos_placeholder_role(text_at(state, position));
	return paxos_ddl_role_here(text_at(state, position));
}

static Acl *
acl_of(const List *state, Oid owner)
{
	Acl *acl = number_at(state, FIELD_HAS_ACL) != 0 ? make_empty_acl() : NULL;

	for (int i = FIELD_ACL; i + ACL_FIELDS <= list_length(state); i += ACL_FIELDS)
	{
		AclItem item = {role_at(state, i, owner), role_at(state, i + 1, owner)};

		ACLITEM_SET_PRIVS_GOPTIONS(item, number_at(state, i + 2), number_at(state, i + 3));
		acl = paxos_acl_with(acl, &item);
	}
	return acl;
}

static void
create_parameter(void *name)
{
	(void) ParameterAclCreate(name);
	CommandCounterIncrement();
}

/* As in PostgreSQL, a parameter without privileges has no row.  False if this server does not know it. */
static bool
set_parameter(char *name, Acl *acl)
{
	ObjectAddress row = {ParameterAclRelationId, ParameterAclLookup(name, true), 0};
	ErrorData *error;
	Relation catalog;

	if (!OidIsValid(row.objectId))
	{
		if (acl == NULL)
			return true;
		error = paxos_catch_error(create_parameter, name);
		if (error != NULL && paxos_error_is_transient(error))
			ReThrowError(error);
		return error == NULL && set_parameter(name, acl);
	}
	paxos_acl_replace(&row, acl);
	if (acl != NULL)
		return true;
	catalog = table_open(ParameterAclRelationId, RowExclusiveLock);
	CatalogTupleDelete(
		catalog, &SearchSysCacheCopy1(PARAMETERACLOID, ObjectIdGetDatum(row.objectId))->t_self);
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
	return true;
}

/* A deleted comment would leave nothing for changed_query to find. */
static void
rewrite_row(const ObjectAddress *object)
{
	Relation catalog = table_open(object->objectSubId != 0 ? AttributeRelationId : object->classId,
								  RowExclusiveLock);
	HeapTuple row = object->objectSubId != 0
						? SearchSysCacheCopyAttNum(object->objectId, (int16) object->objectSubId)
						: get_catalog_object_by_oid(catalog, get_object_attnum_oid(object->classId),
													object->objectId);

	CatalogTupleUpdate(catalog, &row->t_self, row);
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

static void
set_owner(const ObjectAddress *object, const char *name, Oid owner)
{
	char *sql;

	if (owner == paxos_object_owner(object))
		return;
	sql = psprintf("ALTER %s OWNER TO %s", name, quote_identifier(GetUserNameFromId(owner, false)));
	paxos_ddl_run_statement(linitial_node(RawStmt, paxos_parse_command_text(sql))->stmt, sql);
}

/* False if this node lacks the object. */
static bool
set_state(const List *state)
{
	char *name = text_at(state, FIELD_NAME);
	char *comment = text_at(state, FIELD_COMMENT);
	const CommentStmt *naming;
	ObjectAddress object;

	if (strncmp(name, PARAMETER, strlen(PARAMETER)) == 0)
		return set_parameter(name + strlen(PARAMETER), acl_of(state, BOOTSTRAP_SUPERUSERID));
	if (strcmp(name, DATABASE) == 0)
	{
		CreateSharedComments(MyDatabaseId, DatabaseRelationId, comment);
		return true;
	}
	naming =
		(CommentStmt *) paxos_ddl_parse_one(psprintf("COMMENT ON %s IS NULL", name), T_CommentStmt);
	if (!paxos_built_in_find(naming->objtype, naming->object, &object))
		return false;
	if (!field(state, FIELD_OWNER)->isnull)
		set_owner(&object, name, role_at(state, FIELD_OWNER, InvalidOid));
	if (comment == NULL && comment_of(&object) != NULL)
		rewrite_row(&object);
	CreateComments(object.objectId, object.classId, object.objectSubId, comment);
	if (has_acl_column(&object))
		paxos_acl_replace(&object, acl_of(state, paxos_object_owner(&object)));
	return true;
}

void
paxos_built_ins_apply(const char *states)
{
	int nest_level = NewGUCNestLevel();
	Oid user;
	int security;
	ListCell *lc;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	(void) set_config_option("allow_system_table_mods", "on", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	foreach (lc, paxos_parse_command_text(states))
	{
		const List *state = castNode(SelectStmt, lfirst_node(RawStmt, lc)->stmt)->targetList;

		CHECK_FOR_INTERRUPTS();
		if (!set_state(state))
			ereport(paxos_applying ? LOG : ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
												   errmsg("built-in %s does not exist on this node",
														  text_at(state, FIELD_NAME))));
		CommandCounterIncrement();
	}
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
}

void
paxos_built_ins_load(const char *states)
{
	ListCell *lc;

	foreach (lc, carried_parameters())
		(void) set_parameter(lfirst(lc), NULL);
	paxos_built_ins_apply(states);
}
